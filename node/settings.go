package node

import (
	"bytes"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"godwit/internal/network"
	"godwit/internal/network/cookies"
	"godwit/storage/backend"
	"godwit/storage/backend/account"
	"godwit/storage/backend/file"
	"godwit/storage/backend/hf"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/aws"
)

// SSH holds a user's ssh setup, or the SFTP settings of a service.
type SSH struct {
	// User is the default user name for URLs without one.
	User string
	// KnownHosts are files with trusted host keys, and Keys are files with private keys. Files that
	// do not exist are ignored.
	KnownHosts, Keys []string
	// Agent is the ssh agent's socket, or "" if there is none.
	Agent string
}

// Cookies are the cookies of a command.
type Cookies struct {
	// File holds the initial cookies, in the format that [cookies.Jar.Load] reads.
	File []byte
	// Shared has the same meaning as in [cookies.Jar].
	Shared bool
	// Store, if not nil, receives the values of Set-Cookie from each response.
	Store func(u *url.URL, setCookie []string) `json:"-"`
}

// Settings are what the jobs of an embedded node take from its process. They include secrets, and all paths are
// absolute. Package background defines how each of them is restored after a crash.
type Settings struct {
	AWS aws.Settings
	// AWSError is the reason why the AWS settings cannot be read, or "".
	AWSError string
	// Stores has the settings for the other object stores, by scheme.
	Stores  map[string]*account.Environment
	SSH     SSH
	Hub     hf.Config
	Netrc   string
	Cookies Cookies
	Umask   fs.FileMode
	// Process tells apart processes that would resolve a path or an address differently, or at another CPU priority.
	Process []any
}

// Settings returns the settings of a node in this process.
func (cfg *EmbedConfig) Settings() Settings {
	s := Settings{
		Stores:  ownAccounts().environments,
		SSH:     SSH{User: cfg.SSH.User, Agent: Absolute(cfg.SSH.Agent)},
		Netrc:   Absolute(cfg.Netrc),
		Umask:   file.Umask(),
		Hub:     hf.ForUser(),
		Cookies: cfg.Cookies,
	}
	for _, path := range cfg.SSH.KnownHosts {
		s.SSH.KnownHosts = append(s.SSH.KnownHosts, Absolute(path))
	}
	for _, path := range cfg.SSH.Keys {
		s.SSH.Keys = append(s.SSH.Keys, Absolute(path))
	}
	var err error
	if s.AWS, err = aws.LoadSettings(); err != nil {
		s.AWSError = err.Error()
	}
	groups, _ := os.Getgroups()
	s.Process = []any{os.Geteuid(), os.Getegid(), groups, niceness(), namespaceID("mnt"), namespaceID("net"), namespaceID("user")}
	return s
}

// namespaceID identifies a namespace of this process. It returns "" on a system other than Linux.
func namespaceID(kind string) string {
	id, _ := os.Readlink("/proc/self/ns/" + kind)
	return id
}

// Absolute makes a path absolute, so that another process can use it. It returns "" for "".
func Absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil && path != "" {
		return abs
	}
	return path
}

// niceness returns the nice value of this process, or 0 on a system other than Linux.
func niceness() (nice int) {
	text, _ := os.ReadFile("/proc/self/stat")
	if fields := bytes.Fields(text[bytes.LastIndexByte(text, ')')+1:]); len(fields) > 16 {
		nice, _ = strconv.Atoi(string(fields[16]))
	}
	return nice
}

// openOwnBackends returns the backends that use the credentials of this process.
func (n *Node) openOwnBackends(settings *Settings) (*backend.Resolver, error) {
	config := n.routes.Config()
	config.Login = n.role.embed.Login
	config.Cookies = &cookies.Jar{Shared: settings.Cookies.Shared, Stored: settings.Cookies.Store}
	config.Cookies.Load(string(settings.Cookies.File))
	routes, err := network.New(config)
	if err != nil {
		return nil, err
	}
	var objects *s3.Backend
	cfg, err := s3.Config{Pool: n.buffers}.WithSettings(settings.AWS, aws.Find)
	if settings.AWSError != "" {
		err = errors.New(settings.AWSError)
	}
	if err == nil {
		objects, err = s3.New(cfg)
	}
	if err != nil {
		objects = s3.Unusable(n.buffers, err)
	}
	own := accounts{environments: settings.Stores, findToken: findOwnToken}
	files := n.fileStore
	groups, _ := os.Getgroups()
	group := n.role.embed.Group
	mayUseGroup := os.Geteuid() == 0 || slices.Contains(groups, group)
	if group != 0 && mayUseGroup {
		files = files.WithGroup(group)
	}
	return n.newResolver(n.access, routes, settings.SSH, settings.Hub, objects, own, files), nil
}
