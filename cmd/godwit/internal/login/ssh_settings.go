package login

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/openssh"
	"godwit/node"
	"godwit/node/config"
)

const (
	// noConfig is the --ssh-config value that disables the configuration file.
	noConfig = "none"
	// systemConfig is the system-wide file that ssh reads after the user's configuration.
	systemConfig = "/etc/ssh/ssh_config"
	// agentTimeout limits how long listing an SSH agent's keys may take.
	agentTimeout = 5 * time.Second
	// passphraseAttempts is the maximum number of prompts for one passphrase.
	passphraseAttempts = 3
)

// SSHFlags holds the values of the SSH flags.
type SSHFlags struct {
	ConfigFile string
	Options    []string
	// Passphrase is the passphrase for keys. PassphraseFile names a file whose first line is the
	// passphrase.
	Passphrase, PassphraseFile string
}

// SSHSettings resolves the SSH flags and the user's SSH files into transfer settings. Files are read lazily, so that a
// problem in ~/.ssh does not affect other protocols.
type SSHSettings struct {
	SSHFlags
	App *cli.App
	// Personal is set when running without --server. Nothing from ~/.ssh is sent to a service unless a flag refers to
	// it.
	Personal bool

	config *openssh.Config
	// unlocked caches the decrypted key of each key file that was examined. The value is nil if the
	// key was not decrypted.
	unlocked map[string][]byte
	warned   bool
}

func (s *SSHSettings) load() (err error) {
	if s.config != nil {
		return nil
	}
	env := openssh.Environment{Home: config.HomeFolder(s.App.Lookup), User: node.UserSSH(s.App.Lookup).User, Lookup: s.App.Lookup}
	env.Resolves = resolves
	if s.ConfigFile == "" && s.Personal {
		env.SystemFile = systemConfig
	}
	file := s.ConfigFile
	usual := filepath.Join(env.Home, ".ssh", "config")
	if file == "" && s.Personal && env.Home != "" {
		if _, err := os.Stat(usual); err == nil {
			file = usual
		}
	} else if file == noConfig {
		file = ""
	}
	loaded, err := openssh.LoadConfig(env, file, s.Options)
	if err != nil {
		return cli.Usagef("cannot use SSH configuration: %s", cli.Printable(err.Error()))
	}
	s.config = loaded
	return nil
}

func resolves(name string) bool {
	_, err := net.LookupHost(name)
	return err == nil
}

// Names reports whether the SSH configuration has a Host line for host.
func (s *SSHSettings) Names(host string) bool { return s.load() == nil && s.config.Names(host) }

// SSHTarget is an SSH server used by a transfer, along with its command-line login options.
type SSHTarget struct {
	URL *url.URL
	// User may be empty.
	User                string
	HasKey, HasPassword bool
	// Mirror is set if the server is only a mirror. No keys are decrypted for mirrors.
	Mirror bool
}

// Resolve returns the configuration for a server, and the keys that were unlocked with a passphrase
// for the server and its jump hosts.
func (s *SSHSettings) Resolve(target SSHTarget) (text, keys string, err error) {
	asked := openssh.Host{Name: strings.ToLower(target.URL.Hostname()), Port: target.URL.Port(), User: target.User}
	route, err := s.route(asked, target.URL.Hostname())
	if err != nil {
		return "", "", err
	}
	last := len(route.Hosts) - 1
	needKeys := route.Hosts
	if target.HasKey || target.HasPassword {
		needKeys = needKeys[:last]
	}
	if s.Personal && !target.Mirror {
		if keys, err = s.unlockKeys(needKeys); err != nil {
			return "", "", err
		}
	}
	if server := &route.Hosts[last]; keys != "" && !target.HasKey && len(server.IdentityFiles) == 0 {
		// List the default key files explicitly. Otherwise only the keys stored with the transfer would be used, and
		// the default keys and the agent would be ignored.
		server.IdentityFiles = node.UserSSH(s.App.Lookup).Keys
	}
	return openssh.FormatConfig(asked, route), keys, nil
}

// route looks up how to reach a host, including any jump hosts, in the SSH configuration. If the configuration has an
// entry for the host name exactly as the user typed it, that entry is used.
func (s *SSHSettings) route(asked openssh.Host, typed string) (route openssh.Route, err error) {
	if err := s.load(); err != nil {
		return route, err
	}
	if s.config.Names(typed) {
		asked.Name = typed
	}
	if route, err = s.config.Route(asked); err != nil {
		usage := cli.Usagef("cannot use SSH configuration: %s", cli.Printable(err.Error()))
		if errors.Is(err, openssh.ErrProxyCommand) {
			return route, cli.WithAdvice(usage, "Use --ssh-option ProxyJump=HOST, or --ssh-option ProxyCommand=none with or without --proxy.")
		}
		return route, usage
	}
	if len(route.Skipped) > 0 && !s.warned {
		s.warned = true
		s.App.Warn("ignoring SSH configuration under 'Match " + route.Skipped[0] + "': condition is not supported")
	}
	if !s.Personal && slices.ContainsFunc(route.Hosts, func(h openssh.Host) bool { return h.NamesFiles() }) {
		return route, cli.Usagef("SSH configuration cannot refer to files when --server is set; use --key and --host-key")
	}
	return route, nil
}

// Key reads the file given by --key and returns the decrypted key followed by its certificate, if any. The file may
// instead contain a public key, which selects the matching key in the SSH agent. certificateFile may be empty.
func (s *SSHSettings) Key(file, certificateFile string) (string, error) {
	text, err := openssh.ReadKeyFile(file)
	if err != nil {
		return "", cli.Unreadable("--key", err)
	}
	public, certificate := openssh.KeysBeside(file)
	if certificateFile != "" {
		if certificate, err = openssh.ReadKeyFile(certificateFile); err != nil {
			return "", cli.Unreadable("--cert", err)
		}
	}
	switch keys := openssh.ParseKeys(text); {
	case len(keys) == 0 && len(openssh.ParseKeys(public)) > 0:
		text = public // the key is on a security token, which only an agent can use
	case len(keys) == 0, !keys[0].Locked:
	case s.inAgent("", slices.Concat(keys, openssh.ParseKeys(public))) && s.Passphrase+s.PassphraseFile == "":
		text = ssh.MarshalAuthorizedKey(cmp.Or(keys[0].Public, firstPublic(public)))
	default:
		if text, err = s.unlock(file, text); err != nil {
			return "", err
		} else if text == nil {
			return "", cli.Usagef("--key: key is passphrase-protected; use --pass-file, or add the key to ssh-agent")
		}
	}
	if len(certificate) > 0 {
		text = bytes.Join([][]byte{text, certificate}, []byte("\n"))
	}
	return string(text), nil
}

func firstPublic(text []byte) ssh.PublicKey {
	if keys := openssh.ParseKeys(text); len(keys) > 0 {
		return keys[0].Public
	}
	return nil
}

// IsSSHCertificate reports whether a file contains an SSH certificate rather than a TLS certificate.
func IsSSHCertificate(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return false // a pipe can be read only once
	}
	text, _ := openssh.ReadKeyFile(file)
	return openssh.Certificate(firstPublic(text)) != nil
}

// unlockKeys returns the hosts' passphrase-protected keys that are not in the agent, decrypted and
// with their certificates. The default key files are considered only if a flag gives a passphrase
// or if there is no other key.
func (s *SSHSettings) unlockKeys(hosts []openssh.Host) (string, error) {
	var all []string
	for _, h := range hosts {
		files := h.IdentityFiles
		if defaults := node.UserSSH(s.App.Lookup).Keys; len(files) == 0 && (s.Passphrase+s.PassphraseFile != "" || !s.hasUsableKey(h, defaults)) {
			files = defaults
		}
		for _, file := range files {
			key, err := s.unlockFile(file, h.Agent)
			if err != nil {
				return "", err
			}
			if key != nil && !slices.Contains(all, string(key)) {
				all = append(all, string(key))
			}
		}
	}
	return strings.Join(all, "\n"), nil
}

func (s *SSHSettings) hasUsableKey(h openssh.Host, files []string) bool {
	return slices.ContainsFunc(files, func(file string) bool {
		text, _ := openssh.ReadKeyFile(file)
		keys := openssh.ParseKeys(text)
		return len(keys) > 0 && keys[0].Signer != nil
	}) || (!h.IdentitiesOnly && len(s.agentKeys(h.Agent)) > 0)
}

// unlockFile returns the decrypted key in file. It returns nil if the key needs no passphrase or no passphrase is
// available.
func (s *SSHSettings) unlockFile(file, agent string) (key []byte, err error) {
	if key, done := s.unlocked[file]; done {
		return key, nil
	}
	text, _ := openssh.ReadKeyFile(file) // missing files are reported if the login fails
	public, certificate := openssh.KeysBeside(file)
	if keys := openssh.ParseKeys(text); len(keys) > 0 && keys[0].Locked && !s.inAgent(agent, slices.Concat(keys, openssh.ParseKeys(public))) {
		if key, err = s.unlock(file, text); errors.Is(err, openssh.ErrPassphrase) {
			s.App.Warn("incorrect passphrase for " + file) // the passphrase may be for another key
		} else if err != nil {
			return nil, err
		}
	}
	if key != nil {
		key = append(key, certificate...)
	}
	if s.unlocked == nil {
		s.unlocked = map[string][]byte{}
	}
	s.unlocked[file] = key
	return key, nil
}

// unlock decrypts a key with a passphrase from the flags or the terminal. It returns nil if no passphrase is available.
func (s *SSHSettings) unlock(file string, text []byte) (key []byte, err error) {
	if s.PassphraseFile != "" && s.Passphrase == "" {
		if s.Passphrase, err = cli.ReadSecret("--pass-file", s.PassphraseFile); err != nil {
			return nil, err
		}
	}
	if s.Passphrase+s.PassphraseFile != "" {
		key, err = openssh.Unlock(text, s.Passphrase)
	} else {
		key, err = s.askPassphrase(file, text)
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		err = &cli.Error{
			Code:    cli.CodeUsage,
			Message: "failed to decrypt key " + cli.Printable(file) + ": " + err.Error(),
			Err:     err,
		}
	}
	return key, err
}

func (s *SSHSettings) askPassphrase(file string, text []byte) (key []byte, err error) {
	for range passphraseAttempts {
		var passphrase string
		if passphrase, err = Ask(s.App, "Passphrase for "+file); err != nil || passphrase == "" {
			return nil, err
		}
		if key, err = openssh.Unlock(text, passphrase); !errors.Is(err, openssh.ErrPassphrase) {
			break
		}
	}
	return key, err
}

// agentKeys returns the public keys held by the agent at socket. If socket is empty, the agent from the environment is
// used.
func (s *SSHSettings) agentKeys(socket string) (keys []ssh.PublicKey) {
	if !s.Personal || socket == openssh.NoAgent {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), agentTimeout)
	defer cancel()
	for _, signer := range openssh.AgentKeys(ctx, cmp.Or(socket, node.UserSSH(s.App.Lookup).Agent)) {
		keys = append(keys, signer.PublicKey())
	}
	return keys
}

func (s *SSHSettings) inAgent(socket string, keys []openssh.Key) bool {
	return slices.ContainsFunc(s.agentKeys(socket), func(held ssh.PublicKey) bool {
		return slices.ContainsFunc(keys, func(key openssh.Key) bool { return openssh.SameKey(held, key.Public) })
	})
}
