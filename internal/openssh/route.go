package openssh

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"godwit/internal/lazyregexp"
)

// maxJumps is the maximum number of jump hosts in a route.
const maxJumps = 8

// Host holds the SSH settings for a single server. Empty fields use the defaults.
type Host struct {
	Name, Port, User string
	// KeyAlias replaces the name and port in known_hosts lookups.
	KeyAlias string
	// The algorithm lists use ssh_config syntax.
	Ciphers, KeyExchanges, MACs, HostKeyAlgorithms string
	// IdentitiesOnly limits the SSH agent's keys to those that match a configured identity file.
	IdentitiesOnly bool
	// PrefersInteractive sends the password with the keyboard-interactive method if the server supports it.
	PrefersInteractive bool
	// Agent is the path of the agent's socket, or NoAgent.
	Agent                                            string
	IdentityFiles, CertificateFiles, KnownHostsFiles []string
}

// NoAgent is the value of Host.Agent that turns the agent off.
const NoAgent = "none"

// Address returns host:port.
func (h *Host) Address() string { return net.JoinHostPort(h.Name, cmp.Or(h.Port, "22")) }

// NamesFiles reports whether the settings refer to local files.
func (h *Host) NamesFiles() bool {
	namesAgent := h.Agent != "" && h.Agent != NoAgent
	return namesAgent || len(h.IdentityFiles)+len(h.CertificateFiles)+len(h.KnownHostsFiles) > 0
}

// Route describes how to reach a server.
type Route struct {
	// Hosts lists the jump hosts in order, followed by the server.
	Hosts []Host
	// Skipped lists the unsupported Match criteria, which were treated as false.
	Skipped []string
}

// ErrProxyCommand is returned for a host that requires an unsupported ProxyCommand.
var ErrProxyCommand = errors.New("ProxyCommand is not supported")

// Route returns the jump hosts and settings needed to reach the requested host. Only the Name and, optionally, the Port
// and User of asked may be set; the latter two override the configuration.
func (c *Config) Route(asked Host) (Route, error) {
	var r Route
	err := c.extend(&r, asked, c.options, nil)
	return r, err
}

// extend appends the requested host's jump hosts to r, followed by the host itself. It recurses for each jump host.
// following lists the ProxyJump values that are already being expanded, so that a ProxyJump setting for all hosts does
// not route a jump host through itself.
func (c *Config) extend(r *Route, asked Host, options []line, following []string) error {
	s := &search{config: c, asked: asked, found: map[string][]string{}}
	if err := s.run(options); err != nil {
		return fmt.Errorf("host %s: %w", asked.Name, err)
	}
	r.Skipped = append(r.Skipped, s.skipped...)
	host, err := s.host()
	if err != nil {
		return fmt.Errorf("host %s: %w", asked.Name, err)
	}
	jumps, err := s.jumps()
	if err != nil {
		return fmt.Errorf("host %s: %w", asked.Name, err)
	}
	if jumps != "" && !slices.Contains(following, jumps) {
		for i, text := range strings.Split(s.expand(jumps, &host), ",") {
			jump, err := parseJump(text)
			if err == nil && len(r.Hosts)+len(following) >= maxJumps {
				err = fmt.Errorf("more than %d jump hosts", maxJumps)
			}
			if err != nil {
				return fmt.Errorf("host %s: %w", asked.Name, err)
			}
			var own []line
			if i > 0 { // it is reached through the previous jump host
				own = []line{{keyword: "proxyjump", value: "none"}}
			}
			if err := c.extend(r, jump, own, append(following, jumps)); err != nil {
				return err
			}
		}
	}
	r.Hosts = append(r.Hosts, host)
	return nil
}

// forwardCommand matches the forms of ProxyCommand that mean the same as ProxyJump.
var forwardCommand = sync.OnceValue(func() *regexp.Regexp {
	const forward, quiet = `-W ['"]?\[?%h\]?:%p['"]?`, `(?: -q)?`
	return regexp.MustCompile(`^(?:exec )?(?:\S*/)?ssh` + quiet + ` (?:` + forward + quiet + ` ([^-\s]\S*)|([^-\s]\S*)` + quiet + ` ` + forward + `)` + quiet + `$`)
})

// jumps returns the ProxyJump value, or "" if there is none.
func (s *search) jumps() (string, error) {
	if command := strings.Join(strings.Fields(strings.Join(s.found["proxycommand"], "")), " "); command != "" && !strings.EqualFold(command, "none") {
		if m := forwardCommand().FindStringSubmatch(command); m != nil {
			return m[1] + m[2], nil
		}
		return "", ErrProxyCommand
	}
	if jumps := s.value("proxyjump"); !strings.EqualFold(jumps, "none") {
		return jumps, nil
	}
	return "", nil
}

// parseJump parses [ssh://][USER@]HOST[:PORT]. The user may contain "@".
func parseJump(text string) (Host, error) {
	text = strings.TrimPrefix(text, "ssh://")
	at := strings.LastIndexByte(text, '@')
	u, err := url.Parse("//" + text[at+1:])
	if err != nil || u.Hostname() == "" || strings.Trim(u.Path, "/") != "" || strings.Contains(text[:at+1], ":") {
		return Host{}, errors.New("invalid jump host: expected [USER@]HOST[:PORT]")
	}
	return Host{Name: u.Hostname(), Port: u.Port(), User: text[:max(at, 0)]}, nil
}

func (s *search) host() (Host, error) {
	h := Host{
		Name:               s.finalName,
		Port:               cmp.Or(s.asked.Port, s.value("port")),
		User:               cmp.Or(s.asked.User, s.value("user")),
		KeyAlias:           strings.ToLower(s.value("hostkeyalias")),
		Ciphers:            s.value("ciphers"),
		KeyExchanges:       s.value("kexalgorithms"),
		MACs:               s.value("macs"),
		HostKeyAlgorithms:  s.value("hostkeyalgorithms"),
		IdentitiesOnly:     s.isOn("identitiesonly"),
		PrefersInteractive: prefersInteractive(s.value("preferredauthentications")),
	}
	port, err := strconv.ParseUint(h.Port, 10, 16)
	validPort := err == nil && port != 0
	if h.Port != "" && !validPort {
		return h, fmt.Errorf("invalid port %q", h.Port)
	}
	h.IdentityFiles = s.paths("identityfile", &h)
	h.CertificateFiles = s.paths("certificatefile", &h)
	h.KnownHostsFiles = s.paths("userknownhostsfile", &h)
	switch agent := s.value("identityagent"); {
	case agent == "", agent == "SSH_AUTH_SOCK":
	case agent == NoAgent:
		h.Agent = NoAgent
	case strings.HasPrefix(agent, "$") && !strings.HasPrefix(agent, "${") && s.config.env != nil:
		socket, _ := s.config.env.Lookup(agent[1:])
		h.Agent = cmp.Or(socket, NoAgent)
	default:
		h.Agent = s.path(agent, &h)
	}
	return h, nil
}

func (s *search) paths(keyword string, h *Host) (all []string) {
	for _, word := range words(strings.Join(s.found[keyword], " ")) {
		if path := s.path(word, h); !strings.EqualFold(word, "none") && !slices.Contains(all, path) {
			all = append(all, path)
		}
	}
	return all
}

var variable = lazyregexp.New(`\$\{\w+\}`)

// path expands a file name and makes it absolute.
func (s *search) path(name string, h *Host) string {
	env := s.config.env
	name = s.config.expandHome(s.expand(name, h))
	if env == nil {
		return name
	}
	name = variable().ReplaceAllStringFunc(name, func(reference string) string {
		value, _ := env.Lookup(strings.Trim(reference, "${}"))
		return value
	})
	if absolute, err := filepath.Abs(name); err == nil {
		return absolute
	}
	return name
}

// expand replaces ssh_config tokens such as %h and %p in text.
func (s *search) expand(text string, h *Host) string {
	env := cmp.Or(s.config.env, &Environment{})
	return strings.NewReplacer("%%", "%", "%d", env.Home, "%u", env.User, "%h", h.Name, "%n", s.asked.Name,
		"%k", cmp.Or(h.KeyAlias, s.asked.Name), "%p", cmp.Or(h.Port, "22"), "%r", cmp.Or(h.User, env.User)).Replace(text)
}

// prefersInteractive reports whether a list of authentication methods includes keyboard-interactive and ranks it before
// password.
func prefersInteractive(methods string) bool {
	before, _, found := strings.Cut(methods, "keyboard-interactive")
	return found && !strings.Contains(before, "password")
}
