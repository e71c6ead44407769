package openssh

import (
	"cmp"
	"slices"
	"strings"
)

// keywords holds the supported directives. The value is true if repeated lines of a directive
// accumulate, and false if only the first line applies.
var keywords = map[string]bool{
	"hostname":                  false,
	"port":                      false,
	"user":                      false,
	"proxyjump":                 false,
	"proxycommand":              false,
	"identityfile":              true,
	"certificatefile":           true,
	"identitiesonly":            false,
	"preferredauthentications":  false,
	"identityagent":             false,
	"userknownhostsfile":        false,
	"hostkeyalias":              false,
	"ciphers":                   false,
	"kexalgorithms":             false,
	"macs":                      false,
	"hostkeyalgorithms":         false,
	"canonicalizehostname":      false,
	"canonicaldomains":          false,
	"canonicalizemaxdots":       false,
	"canonicalizefallbacklocal": false,
}

// selectsServer reports whether a directive determines which server to connect to. Only such directives are read from
// the system-wide file, because the others may name programs and algorithms that godwit does not support.
func selectsServer(keyword string) bool {
	return slices.Contains([]string{"hostname", "port", "user", "proxyjump", "hostkeyalias"}, keyword) || strings.HasPrefix(keyword, "canonical")
}

// search collects the directives that apply to a host.
type search struct {
	config *Config
	asked  Host
	found  map[string][]string
	// finalName is the host name determined by the first pass over the configuration. It is empty during that pass.
	finalName string
	// skipped lists the Match conditions that godwit cannot evaluate and that caused a supported directive to be
	// ignored.
	skipped []string
}

func (s *search) value(keyword string) string {
	if all := words(strings.Join(s.found[keyword], " ")); len(all) > 0 {
		return all[0]
	}
	return ""
}

func (s *search) isOn(keyword string) bool {
	return slices.Contains([]string{"yes", "true"}, strings.ToLower(s.value(keyword)))
}

// run collects the directives. As in ssh, "Match final" and CanonicalizeHostname cause a second pass, in
// which Host lines match the final name. The values of the first pass take precedence.
func (s *search) run(options []line) (err error) {
	s.walk(options)
	s.walk(s.config.lines)
	if s.finalName, err = s.canonicalName(); err != nil {
		return err
	}
	if s.config.hasFinal || s.canonicalizes() {
		s.walk(s.config.lines)
	}
	return nil
}

func (s *search) walk(lines []line) {
	active := true
	unknown := ""
	for _, l := range lines {
		addsUp, supported := keywords[l.keyword]
		switch {
		case l.keyword == "host":
			active = matchesAny(words(l.value), cmp.Or(s.finalName, s.asked.Name))
			unknown = ""
		case l.keyword == "match":
			active, unknown = s.matches(parseCriteria(l.value))
		case !active:
			if unknown != "" && (supported || l.included != nil) && !slices.Contains(s.skipped, unknown) {
				s.skipped = append(s.skipped, unknown)
			}
		case l.keyword == "include":
			for _, file := range l.included {
				s.walk(file)
			}
		case strings.HasPrefix(l.keyword, "proxy") && s.found["proxyjump"] != nil, l.keyword == "proxyjump" && s.found["proxycommand"] != nil:
			// Ignore this line: of ProxyJump and ProxyCommand, the one that appears first takes
			// precedence.
		case supported && (addsUp || s.found[l.keyword] == nil):
			s.found[l.keyword] = append(s.found[l.keyword], l.value)
		}
	}
}

// criterion is one condition of a Match line. Its name is in lower case.
type criterion struct {
	name, argument string
	negated        bool
}

func parseCriteria(value string) (all []criterion) {
	for rest := words(value); len(rest) > 0; rest = rest[1:] {
		var c criterion
		c.name, c.argument, _ = strings.Cut(rest[0], "=")
		c.name, c.negated = strings.CutPrefix(strings.ToLower(c.name), "!")
		if c.argument == "" && len(rest) > 1 && !slices.Contains([]string{"all", "final", "canonical"}, c.name) {
			rest = rest[1:]
			c.argument = rest[0]
		}
		all = append(all, c)
	}
	return all
}

// matches reports whether the criteria of a Match line are satisfied. If the result depends on an unsupported
// criterion, it returns false and the name of that criterion.
func (s *search) matches(criteria []criterion) (holds bool, unknown string) {
	var local string
	if s.config.env != nil {
		local = s.config.env.User
	}
	for _, c := range criteria {
		var result bool
		switch c.name {
		case "all":
			result = true
		case "final", "canonical":
			result = s.finalName != ""
		case "host":
			result = MatchesList(strings.ToLower(c.argument), strings.ToLower(s.hostName()))
		case "originalhost":
			result = MatchesList(strings.ToLower(c.argument), strings.ToLower(s.asked.Name))
		case "user":
			result = MatchesList(c.argument, cmp.Or(s.asked.User, s.value("user"), local))
		case "localuser":
			result = MatchesList(c.argument, local)
		default:
			unknown = c.name
			continue
		}
		if result == c.negated {
			return false, ""
		}
	}
	return unknown == "", unknown
}

// hostName returns the server's name as resolved so far.
func (s *search) hostName() string {
	if s.finalName != "" {
		return s.finalName
	}
	return strings.NewReplacer("%h", s.asked.Name, "%%", "%").Replace(cmp.Or(s.value("hostname"), "%h"))
}
