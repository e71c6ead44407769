package sshconfig

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kevinburke/ssh_config"
)

// keywords holds the supported directives. The value is true if repeated lines of a directive
// accumulate, and false if only the first line applies.
var keywords = map[string]bool{
	"hostname": false, "port": false, "user": false, "proxyjump": false, "proxycommand": false,
	"identityfile": true, "certificatefile": true, "identitiesonly": false, "identityagent": false,
	"userknownhostsfile": false, "hostkeyalias": false,
	"ciphers": false, "kexalgorithms": false, "macs": false, "hostkeyalgorithms": false,
}

// search collects the directives that apply to a host.
type search struct {
	config *Config
	asked  Host
	found  map[string][]string
	// skipped has the conditions that cannot be evaluated and that guard a supported directive.
	skipped []string
}

func (s *search) value(keyword string) string {
	if all := words(strings.Join(s.found[keyword], " ")); len(all) > 0 {
		return all[0]
	}
	return ""
}

func (s *search) walk(lines []line) {
	active, unknown := true, ""
	for _, l := range lines {
		addsUp, supported := keywords[l.keyword]
		switch {
		case l.host != nil:
			active, unknown = l.host.Matches(s.asked.Name), ""
		case l.keyword == "match":
			active, unknown = s.matches(words(l.value))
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

// matches evaluates a Match line. If the result depends on an unsupported criterion, holds is false
// and unknown names that criterion.
func (s *search) matches(criteria []string) (holds bool, unknown string) {
	var local string
	if s.config.env != nil {
		local = s.config.env.User
	}
	subjects := map[string]string{
		"host": s.hostName(), "originalhost": s.asked.Name, "localuser": local, "user": cmp.Or(s.asked.User, s.value("user"), local),
	}
	for len(criteria) > 0 {
		name, negated := strings.CutPrefix(strings.ToLower(criteria[0]), "!")
		criteria = criteria[1:]
		result := name != "canonical"
		if name != "all" && name != "final" && name != "canonical" {
			if len(criteria) == 0 {
				return false, name
			}
			subject, supported := subjects[name]
			result, criteria = MatchesList(criteria[0], subject), criteria[1:]
			if !supported {
				unknown = name
				continue
			}
		}
		if result == negated {
			return false, ""
		}
	}
	return unknown == "", unknown
}

func (s *search) hostName() string {
	return strings.NewReplacer("%h", s.asked.Name, "%%", "%").Replace(cmp.Or(s.value("hostname"), "%h"))
}

// MatchesList reports whether a name matches a list of patterns that are separated by commas.
func MatchesList(list, name string) bool {
	var host ssh_config.Host
	for text := range strings.SplitSeq(list, ",") {
		if pattern, err := ssh_config.NewPattern(text); err == nil {
			host.Patterns = append(host.Patterns, pattern)
		}
	}
	return host.Matches(name)
}
