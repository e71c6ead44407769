package config

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"godwit/cluster"
	"godwit/internal/network"
	"godwit/internal/panics"
	"godwit/internal/subprocess"
	"godwit/node/secret"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Config holds the settings of `godwit serve`. If a setting has a flag, its YAML key is the flag's name.
type Config struct {
	// Name is the node's stable name. By default it is derived from the host name.
	Name string `yaml:"name"`
	// DataDir holds the data that belongs only to this node; see [DefaultDataDir].
	DataDir string `yaml:"data-dir"`
	// APIAddr is host:port of the API, 127.0.0.1:7480 by default.
	APIAddr string `yaml:"api-addr"`
	// RemoteAddr and GossipAddr are the host:port addresses on which the node listens for other
	// nodes, by default 127.0.0.1:7481 and 127.0.0.1:7482. Advertise is the host at which other
	// nodes reach this node, if it differs from the listening host. Join holds the gossip addresses
	// of some other nodes.
	RemoteAddr string   `yaml:"remote-addr"`
	GossipAddr string   `yaml:"gossip-addr"`
	Advertise  string   `yaml:"advertise"`
	Join       []string `yaml:"join"`
	// StateStore is the URL of the state store (see [ParseStateStore]); by default a folder in DataDir.
	StateStore string `yaml:"state-store"`
	// Slots is how many transfers run at a time, 32 by default.
	Slots int `yaml:"slots"`
	// LimitRate limits the total rate of all transfers of this node. It is one rate for both
	// directions, UP:DOWN, or a schedule of rates; see [link.ParseTimetable].
	LimitRate string `yaml:"limit-rate"`
	// HostConnections and RequestRate (per second) limit the requests of all nodes to each server and bucket,
	// unless Hosts has another value. 0 selects the default.
	HostConnections int     `yaml:"host-connections"`
	RequestRate     float64 `yaml:"request-rate"`
	// Transfers wait while the disk of their destination has less than MinFreeDisk free, or the
	// machine has less than MinFreeMemory free. 0 means no limit.
	MinFreeDisk   ByteSize `yaml:"min-free-disk"`
	MinFreeMemory ByteSize `yaml:"min-free-memory"`
	// Retention is how long finished transfers are kept: 7 days by default, and at least a minute.
	Retention time.Duration `yaml:"retention"`
	// RetryFor is the default retry duration for transfers and syncs that specify neither a duration nor a retry count.
	RetryFor time.Duration `yaml:"retry-for"`
	// MemoryBudget limits the memory used to buffer file parts in transit. The default is 256M. See also
	// [Config.Buffers].
	MemoryBudget ByteSize `yaml:"memory-budget"`
	// FileRoots are the folders in which file:// URLs are allowed. Without roots, all file:// URLs are rejected.
	FileRoots []string `yaml:"file-root"`
	// EgressAllow lists non-public networks, in CIDR form, in which sources are allowed.
	EgressAllow []string `yaml:"egress-allow"`
	// Proxy is the URL of an http, https or socks5 proxy, whose address must be public or in
	// EgressAllow. NoProxy lists the hosts, domains and networks that bypass the proxy, or "*".
	Proxy   string   `yaml:"proxy"`
	NoProxy []string `yaml:"no-proxy"`
	// KnownHosts is the file with the host keys of SFTP servers, [SystemKnownHosts] by
	// default.
	KnownHosts string `yaml:"known-hosts"`
	// KeysDir is a folder created by `godwit certs node`. It provides the default token file, certificates and keys.
	// With Advertise, it also makes the node accept connections from other machines.
	KeysDir string `yaml:"keys-dir"`
	// APITokenFile has the bearer tokens of the API, one per line. Without the file no token is
	// needed.
	APITokenFile string `yaml:"api-token-file"`
	// AuditLog is the file to which changes, content reads and denied requests are appended; "-" is standard output.
	AuditLog string `yaml:"audit-log"`
	// TLSCert and TLSKey are the PEM files of the API. TLSCA, if set, is the CA that must have
	// issued the clients' certificates.
	TLSCert string `yaml:"tls-cert"`
	TLSKey  string `yaml:"tls-key"`
	TLSCA   string `yaml:"tls-ca"`
	// ClientCerts is "required" or "optional". With "optional", API clients need only a token. The default is
	// "required" if TLSCA is set.
	ClientCerts string `yaml:"client-certs"`
	// GossipKeyFile holds the 32-byte key that all nodes encrypt gossip with. By default, the key is derived from the
	// secrets key.
	GossipKeyFile string `yaml:"gossip-key-file"`
	// Gossip probes a member every GossipProbeInterval (default 1 s), suspects the member if it
	// does not respond within GossipProbeTimeout (default 250 ms), and declares it dead after
	// GossipSuspicion intervals (default 1). Zero selects the default.
	GossipProbeInterval time.Duration `yaml:"gossip-probe-interval"`
	GossipProbeTimeout  time.Duration `yaml:"gossip-probe-timeout"`
	GossipSuspicion     int           `yaml:"gossip-suspicion"`
	// SecretsKeyFile holds the 32-byte key that encrypts the secrets in records. By default a key is created in
	// DataDir.
	SecretsKeyFile string `yaml:"secrets-key-file"`
	// Insecure allows non-loopback addresses without a token, TLS or gossip encryption. Ports without a token or
	// certificates then serve every user, and gossip is encrypted only with GossipKeyFile.
	Insecure bool `yaml:"insecure"`
	// NoUI disables the web UI.
	NoUI bool `yaml:"no-ui"`
	// LogLevel is debug, info, warn or error; info by default. It is used by the caller that creates the Logger.
	LogLevel string `yaml:"log-level"`

	// Commands are the commands that EXEC tasks may run. Channels are the destinations for
	// notifications besides the log. Both are keyed by name, and can be set only in the file.
	Commands map[string]subprocess.Config `yaml:"commands"`
	Channels map[string]Channel           `yaml:"channels"`
	// Links are network links whose limits transfers share, by name.
	Links map[string]Link `yaml:"links"`
	// Hosts has the limits of servers and buckets, by pattern; see [hostlimit.NewRules].
	Hosts map[string]HostLimits `yaml:"hosts"`
	// Issuers are the OpenID Connect providers whose tokens are accepted, by name.
	Issuers map[string]Issuer `yaml:"issuers"`

	// File is the path of the configuration file, or "" if there is none. Reload reads the file
	// again, to get the settings that may change while the node runs. Reload is nil if there is no
	// file.
	File   string                 `yaml:"-"`
	Reload func() (Config, error) `yaml:"-"`
	// StoreProbed skips the state store probe, for a store that another node in this process already probed.
	StoreProbed bool `yaml:"-"`
	// Version is the version string shown to users. Logger is optional.
	Version string       `yaml:"-"`
	Logger  *slog.Logger `yaml:"-"`
	// Memory is the result of [OwnMemory], or zero to ignore memory limits.
	Memory Memory `yaml:"-"`
	// Host replaces the machine's network and disk in simulation tests. It is nil otherwise.
	Host Host `yaml:"-"`
}

// The defaults of Config.
const (
	DefaultAPIAddr                      = "127.0.0.1:7480"
	DefaultRemoteAddr                   = "127.0.0.1:7481"
	DefaultGossipAddr                   = "127.0.0.1:7482"
	DefaultGossipProbeInterval          = cluster.DefaultProbeInterval
	DefaultGossipProbeTimeout           = cluster.DefaultProbeTimeout
	DefaultGossipSuspicion              = cluster.DefaultSuspicionMult
	DefaultSlots                        = 32
	DefaultRetention                    = 7 * 24 * time.Hour
	minRetention                        = time.Minute
	DefaultMemoryBudget        ByteSize = 256 << 20
	MinMemoryBudget            ByteSize = 16 << 20
	maxSlots                            = 4096
	fallbackName                        = "local"
	maxName                             = 63
	minProbe                            = 50 * time.Millisecond
	maxSuspicion                        = 100
)

// SystemKnownHosts is OpenSSH's system-wide known hosts file.
const SystemKnownHosts = "/etc/ssh/ssh_known_hosts"

// Error reports an invalid configuration key. It never includes the content of a secret file.
type Error struct {
	// Key is the name of the flag or YAML key, or "" for the file as a whole.
	Key, Message string
	Err          error
}

func (e *Error) Error() string {
	s := "configuration"
	if e.Key != "" {
		s += ": " + e.Key
	}
	s += ": " + e.Message
	if e.Err != nil {
		s += ": " + e.Err.Error()
	}
	return s
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an *[Error] for a key.
func Errorf(key, format string, args ...any) error {
	return &Error{Key: key, Message: fmt.Sprintf(format, args...)}
}

// ShownDataDir is [DefaultDataDir] as shown in flag help.
const ShownDataDir = "~/.local/share/godwit"

// HomeFolder returns $HOME or, if that is unset as in systemd services, the user's home folder. It
// returns "" if there is none.
func HomeFolder(lookup func(string) (string, bool)) string {
	if home, _ := lookup("HOME"); home != "" {
		return home
	}
	u, err := user.LookupId(strconv.Itoa(os.Getuid()))
	if err != nil {
		return ""
	}
	return u.HomeDir
}

// DefaultDataDir returns the default data folder of a node: $XDG_DATA_HOME/godwit, or
// ~/.local/share/godwit.
func DefaultDataDir(lookup func(string) (string, bool)) (string, error) {
	if base, _ := lookup("XDG_DATA_HOME"); filepath.IsAbs(base) {
		return filepath.Join(base, "godwit"), nil
	}
	home := HomeFolder(lookup)
	if home == "" {
		return "", Errorf("data-dir", "cannot determine home folder: specify a folder with --data-dir")
	}
	return filepath.Join(home, ".local", "share", "godwit"), nil
}

// MachineFolder returns a per-machine data folder inside a folder shared by several machines. Its name includes both
// the host name and a hash of the machine ID, because machines cloned from an image often have one of them in common.
func MachineFolder(shared string) string {
	host, _ := os.Hostname()
	id, _ := os.ReadFile("/etc/machine-id") // the system may have no such file
	sum := sha256.Sum256(id)
	return filepath.Join(shared, "machines", fmt.Sprintf("%s-%x", nodeName(host), sum[:4]))
}

// Validate returns the configuration with its defaults filled in, or a *[Error] that names the
// invalid setting. It reads no files, but checks the permissions of secret files and programs.
func (c Config) Validate() (Config, error) {
	for _, step := range []func(*Config) error{
		(*Config).fillDefaults,
		(*Config).checkRoots, (*Config).checkEgress, (*Config).checkCommands, (*Config).checkChannels, (*Config).checkLinks,
		(*Config).checkHosts, (*Config).checkSecrets, (*Config).checkExposure, (*Config).checkMemory,
	} {
		if err := step(&c); err != nil {
			return Config{}, err
		}
	}
	return c, nil
}

// fillDefaults runs the steps of Validate that change the configuration.
func (c *Config) fillDefaults() error {
	c.fillKeys()
	return cmp.Or(c.fillNames(), c.fillLimits(), c.checkAddresses(), c.checkIssuers())
}

// fillKeys sets the unset key and certificate paths to the files in KeysDir.
func (c *Config) fillKeys() {
	if c.KeysDir == "" {
		return
	}
	c.TLSCA = cmp.Or(c.TLSCA, filepath.Join(c.KeysDir, secret.AuthorityCert))
	c.TLSCert = cmp.Or(c.TLSCert, filepath.Join(c.KeysDir, secret.NodeCert))
	c.TLSKey = cmp.Or(c.TLSKey, filepath.Join(c.KeysDir, secret.NodeKey))
	c.GossipKeyFile = cmp.Or(c.GossipKeyFile, filepath.Join(c.KeysDir, secret.GossipKey))
	c.SecretsKeyFile = cmp.Or(c.SecretsKeyFile, filepath.Join(c.KeysDir, secret.SecretsKey))
	c.APITokenFile = cmp.Or(c.APITokenFile, filepath.Join(c.KeysDir, secret.TokenFile))
}

func (c *Config) fillNames() error {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	c.Version = cmp.Or(c.Version, "unknown")
	if c.Name == "" {
		host, _ := os.Hostname() // without one, the node gets fallbackName
		c.Name = nodeName(host)
	}
	if c.Name != nodeName(c.Name) {
		return Errorf("name", "must be 1 to %d letters, digits, dots, hyphens or underscores and start with a letter or digit", maxName)
	}
	if c.DataDir == "" {
		dir, err := DefaultDataDir(os.LookupEnv)
		if err != nil {
			return err
		}
		c.DataDir = dir
	}
	dir, err := filepath.Abs(c.DataDir)
	if err != nil {
		return &Error{Key: "data-dir", Message: "cannot resolve absolute path", Err: err}
	}
	c.DataDir = dir
	c.StateStore = cmp.Or(c.StateStore, StateStore{Dir: filepath.Join(dir, StateFolder)}.Redacted())
	_, err = ParseStateStore(c.StateStore)
	return err
}

// nodeName converts a host name to a valid node name.
func nodeName(host string) string {
	name := strings.Map(func(r rune) rune {
		switch {
		case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9', r == '.', r == '_', r == '-':
			return r
		}
		return '-'
	}, host)
	name = strings.TrimLeft(name, "._-")
	name = name[:min(len(name), maxName)]
	return cmp.Or(name, fallbackName)
}

func (c *Config) fillLimits() error {
	c.Slots = cmp.Or(c.Slots, DefaultSlots)
	c.MemoryBudget = cmp.Or(c.MemoryBudget, DefaultMemoryBudget)
	c.Retention = cmp.Or(c.Retention, DefaultRetention)
	c.LogLevel = cmp.Or(c.LogLevel, "info")
	c.KnownHosts = cmp.Or(c.KnownHosts, SystemKnownHosts)
	switch {
	case !slices.Contains([]string{"debug", "info", "warn", "error"}, c.LogLevel):
		return Errorf("log-level", "must be debug, info, warn or error")
	case c.Retention < minRetention:
		return Errorf("retention", "must be at least %s", minRetention)
	case c.RetryFor < 0 || c.RetryFor > request.MaxRetryFor:
		return Errorf("retry-for", "must be between 0 and 365d")
	case c.Slots < 0 || c.Slots > maxSlots:
		return Errorf("slots", "must be between 1 and %d", maxSlots)
	case c.GossipSuspicion < 0 || c.GossipSuspicion > maxSuspicion:
		return Errorf("gossip-suspicion", "must be between 1 and %d", maxSuspicion)
	case c.GossipProbeInterval != 0 && c.GossipProbeInterval < minProbe:
		return Errorf("gossip-probe-interval", "must be at least %s", minProbe)
	case c.GossipProbeTimeout < 0 || c.GossipProbeTimeout > cmp.Or(c.GossipProbeInterval, cluster.DefaultProbeInterval):
		return Errorf("gossip-probe-timeout", "must not exceed the probe interval")
	case c.MemoryBudget < MinMemoryBudget:
		return Errorf("memory-budget", "must be at least %s", MinMemoryBudget)
	}
	return nil
}

// rootTimeout is how long a file root may take to respond. An automounter may have to mount it first.
const rootTimeout = 20 * time.Second

// statRoot is like os.Stat, but times out on an unresponsive mount.
func statRoot(path string) (os.FileInfo, error) {
	var info os.FileInfo
	done := panics.Start(context.Background(), func() (err error) {
		info, err = os.Stat(path)
		return err
	})
	select {
	case err := <-done:
		return info, err
	case <-time.After(rootTimeout):
		return nil, fmt.Errorf("%s is not responding; check the mount", path)
	}
}

func (c *Config) checkRoots() error {
	for _, root := range c.FileRoots {
		info, err := statRoot(root)
		switch {
		case !filepath.IsAbs(root):
			return Errorf("file-root", "must be an absolute path")
		case err != nil:
			return &Error{Key: "file-root", Message: "cannot access folder", Err: err}
		case !info.IsDir():
			return Errorf("file-root", "%s is not a folder", root)
		}
	}
	return nil
}

func (c *Config) checkEgress() error {
	allow, err := ParsePrefixes(c.EgressAllow)
	if err != nil {
		return err
	}
	if e, ok := errors.AsType[*errcode.Error](network.CheckProxy(network.ServerPolicy(allow, nil), c.Proxy)); ok {
		message := e.Message
		if e.Code == errcode.Egress {
			message = "private address is not allowed: add it to egress-allow"
		}
		return Errorf("proxy", "%s", message)
	}
	return nil
}

// Network is the proxy configuration for remote servers.
func (c *Config) Network() place.Network {
	return place.Network{Proxy: c.Proxy, NoProxy: strings.Join(c.NoProxy, ",")}
}

// ParsePrefixes parses networks; an address without prefix length is a network of one address.
func ParsePrefixes(texts []string) ([]netip.Prefix, error) {
	out := make([]netip.Prefix, 0, len(texts))
	for _, text := range texts {
		prefix, err := netip.ParsePrefix(text)
		if addr, addrErr := netip.ParseAddr(text); addrErr == nil {
			prefix = netip.PrefixFrom(addr, addr.BitLen())
			err = nil
		}
		if err != nil {
			return nil, Errorf("egress-allow", "must be a list of IP addresses or CIDR ranges such as 10.0.0.0/8")
		}
		out = append(out, prefix.Masked())
	}
	return out, nil
}

// checkSecrets returns an error for secret files that others can read.
func (c *Config) checkSecrets() error {
	for _, file := range []struct {
		key, path string
		forbidden os.FileMode
	}{
		{"api-token-file", c.APITokenFile, secret.OtherBits},
		{"tls-key", c.TLSKey, secret.OtherBits},
		{"gossip-key-file", c.GossipKeyFile, secret.OtherBits},
		{"secrets-key-file", c.SecretsKeyFile, secret.GroupAndOtherBits},
	} {
		if file.path == "" {
			continue
		}
		err := secret.Check(file.path, file.forbidden)
		inKeysDir := c.KeysDir != "" && filepath.Dir(file.path) == filepath.Clean(c.KeysDir)
		if errors.Is(err, os.ErrNotExist) && inKeysDir {
			return &Error{Key: "keys-dir", Message: "must be a folder created by 'godwit certs node'", Err: err}
		}
		if err != nil {
			return &Error{Key: file.key, Message: "cannot load file", Err: err}
		}
	}
	return nil
}
