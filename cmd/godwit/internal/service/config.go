package service

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/abspath"
	"godwit/node/config"
)

// nodeFlags are the flags that configure a node.
type nodeFlags struct {
	file string
	cfg  config.Config
}

func (n *nodeFlags) add(cmd *cobra.Command) {
	n.addStores(cmd)
	fs := cmd.Flags()
	c := &n.cfg
	c.MemoryBudget = config.DefaultMemoryBudget
	fs.StringVar(&c.Name, "name", "", "stable `name` of the node (default: the host name)")
	fs.StringVar(&c.APIAddr, "api-addr", config.DefaultAPIAddr, "listen for API requests on this `host:port`")
	fs.StringVar(&c.RemoteAddr, "remote-addr", config.DefaultRemoteAddr, "listen for requests from other nodes on this `host:port`")
	fs.StringVar(&c.GossipAddr, "gossip-addr", config.DefaultGossipAddr, "listen for gossip on this `host:port`, TCP and UDP")
	// The defaults for these two addresses depend on other settings and are filled in later.
	c.RemoteAddr = ""
	c.GossipAddr = ""
	fs.StringVar(&c.Advertise, "advertise", "", "`host` to advertise to other nodes (default: the listen address)")
	fs.StringSliceVar(&c.Join, "join", nil, "join the nodes at these gossip addresses, `host:port,…` (default: the nodes listed in the state store)")
	fs.StringVar(&c.GossipKeyFile, "gossip-key-file", "", "`file` with the 32-byte gossip encryption key, shared by all nodes")
	c.GossipProbeInterval = config.DefaultGossipProbeInterval
	fs.Var(cli.DurationValue(&c.GossipProbeInterval), "gossip-probe-interval", "interval between gossip probes")
	c.GossipProbeTimeout = config.DefaultGossipProbeTimeout
	fs.Var(cli.DurationValue(&c.GossipProbeTimeout), "gossip-probe-timeout", "probe timeout after which a node is marked as suspect")
	fs.IntVar(&c.GossipSuspicion, "gossip-suspicion", config.DefaultGossipSuspicion, "number of probe intervals before a suspect node is declared dead")
	fs.IntVar(&c.Slots, "slots", config.DefaultSlots, "maximum number of concurrent transfers")
	fs.StringVar(&c.LimitRate, "limit-rate", "", "maximum total `rate` in bytes per second, such as 10M, 1M:10M (up:down) or the schedule \"08:00,1M 19:00,off\"")
	fs.Var((*cli.HostConnections)(&c.HostConnections), "host-connections", "cluster-wide connection limit per server or bucket (default automatic)")
	fs.Var((*cli.RequestRate)(&c.RequestRate), "request-rate", "cluster-wide limit on requests per second per server or bucket")
	fs.Var((*cli.Bytes)(&c.MinFreeDisk), "min-free-disk", "pause downloads when free disk space falls below this size, such as 10G")
	fs.Var((*cli.Bytes)(&c.MinFreeMemory), "min-free-memory", "pause all transfers when free memory falls below this size, such as 512M")
	c.Retention = config.DefaultRetention
	fs.Var(cli.DurationValue(&c.Retention), "retention", "how long to keep records of finished transfers")
	fs.Var(cli.DurationValue(&c.RetryFor), "retry-for", "how long transfers and syncs keep retrying without progress, unless --retries or --retry-for is set")
	fs.Var((*cli.Bytes)(&c.MemoryBudget), "memory-budget", "memory for transfer buffers")
	fs.StringArrayVar(&c.EgressAllow, "egress-allow", nil, "allow connections to this non-public network, in `CIDR` notation (repeatable)")
	fs.StringVar(&c.Proxy, "proxy", "", "use the proxy at this `URL` for downloads, uploads and webhooks: http://, https:// or socks5://, with an optional USER:PASSWORD@")
	fs.StringSliceVar(&c.NoProxy, "no-proxy", nil, "comma-separated `hosts`, domains and networks to reach without the proxy")
	fs.StringVar(&c.KnownHosts, "known-hosts", config.SystemKnownHosts, "`file` with SFTP host keys in known_hosts format")
	fs.StringVar(&c.KeysDir, "keys-dir", "", "`folder` from 'godwit certs node' with the token, certificates and keys; with --advertise, listen for other nodes on all interfaces")
	fs.StringVar(&c.APITokenFile, "api-token-file", "", "`file` with the API bearer tokens, one per line")
	fs.StringVar(&c.AuditLog, "audit-log", "", "append a JSON audit log of changes, content reads and denied requests to this `file` (- for standard output)")
	fs.StringVar(&c.TLSCert, "tls-cert", "", "PEM `file` with the API's TLS certificate")
	fs.StringVar(&c.TLSKey, "tls-key", "", "PEM `file` with the private key for --tls-cert")
	fs.StringVar(&c.TLSCA, "tls-ca", "", "PEM `file` with the CAs that sign the certificates of clients and nodes")
	cli.AddWord(cmd, &c.ClientCerts, "client-certs", "", "whether API clients need a certificate as well as a token (default: required with --tls-ca)", "required", "optional")
	fs.BoolVar(&c.NoUI, "no-ui", false, "disable the web UI")
	fs.BoolVar(&c.Insecure, "insecure", false, "serve every user without a token, and allow non-loopback addresses without TLS or a gossip key")
}

// addStores adds the flags that specify where state and results are stored.
func (n *nodeFlags) addStores(cmd *cobra.Command) {
	fs := cmd.Flags()
	c := &n.cfg
	fs.StringVar(&n.file, "config", "", "read settings from this YAML `file`, whose keys are the flag names")
	fs.StringVar(&c.DataDir, "data-dir", "", "`folder` for this node's data (default "+config.ShownDataDir+")")
	fs.StringVar(&c.StateStore, "state-store", "", "`URL` of the state store, dir:///path, s3://bucket/prefix?endpoint=… or postgres://user@host/database (default: in the data folder)")
	fs.StringArrayVar(&c.FileRoots, "file-root", nil, "allow transfers to read and write files below this `folder` (repeatable)")
	fs.StringVar(&c.SecretsKeyFile, "secrets-key-file", "", "`file` with 32-byte encryption keys for stored secrets, one per line; the first is used to encrypt (default: generated in the data folder)")
	cli.AddLogLevel(cmd, &c.LogLevel, "info", "minimum log level")
}

// config returns the configuration. The order of precedence is flags, environment, file, defaults.
func (n *nodeFlags) config(a *cli.App, given *pflag.FlagSet) (config.Config, error) {
	if n.file != "" {
		loaded, err := config.Load(n.file)
		if err != nil {
			return config.Config{}, err
		}
		if err := keepSetFlags(given, func() { n.cfg = loaded }); err != nil {
			return config.Config{}, err
		}
	}
	cfg := n.cfg
	if given.Changed("file-root") {
		var err error
		if cfg.FileRoots, err = absoluteRoots(cfg.FileRoots); err != nil {
			return config.Config{}, err
		}
	}
	if n.file != "" {
		cfg.File = n.file
		cfg.Reload = func() (config.Config, error) { return n.config(a, given) }
	}
	cfg.Version = a.Version
	cfg.Logger = cli.NewLogger(a.Stderr, cfg.LogLevel)
	return cfg, nil
}

// absoluteRoots resolves file roots from a flag or environment variable against the current folder. Roots in a
// configuration file must already be absolute, because the file would otherwise expose different folders depending on
// where the node is started.
func absoluteRoots(roots []string) ([]string, error) {
	absolute := make([]string, len(roots))
	for i, root := range roots {
		if root == "" { // an unset shell variable must not expose the current folder
			return nil, config.Errorf("file-root", "must not be empty; use '.' for the current folder")
		}
		var err error
		if absolute[i], err = abspath.Of(root); err != nil {
			return nil, cli.Unreadable("the current folder", err)
		}
	}
	return absolute, nil
}

// keepSetFlags calls load, which overwrites the flag variables, and then restores the values of the flags that were
// set.
func keepSetFlags(flags *pflag.FlagSet, load func()) error {
	set := map[*pflag.Flag][]string{}
	flags.VisitAll(func(f *pflag.Flag) {
		if slice, repeats := f.Value.(pflag.SliceValue); f.Changed && repeats {
			set[f] = slice.GetSlice()
		} else if f.Changed {
			set[f] = []string{f.Value.String()}
		}
	})
	load()
	for f, values := range set {
		if err := cli.AssignFlag(f, values); err != nil {
			return err
		}
	}
	return nil
}
