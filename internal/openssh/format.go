package openssh

import (
	"fmt"
	"strings"
)

// FormatConfig returns ssh_config text that connects to the requested host via r, or "" if no settings are needed. The
// output for different hosts can be concatenated.
func FormatConfig(asked Host, r Route) string {
	var text strings.Builder
	var jumps []string
	last := len(r.Hosts) - 1
	for i, h := range r.Hosts[:last] {
		// Give each jump host an alias, because it may have the same name as the target but
		// different settings.
		alias := fmt.Sprintf("jump%d.%s.invalid", i+1, strings.ReplaceAll(asked.Name, ":", "-"))
		jumps = append(jumps, alias)
		text.WriteString(formatHost(Host{Name: alias}, h, ""))
	}
	return text.String() + formatHost(asked, r.Hosts[last], strings.Join(jumps, ","))
}

// formatHost formats h as an ssh_config Host block, omitting settings that already match the requested host.
func formatHost(asked, h Host, jumps string) string {
	var text strings.Builder
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	add := func(keyword, unless string, values ...string) {
		if len(values) == 0 || values[0] == "" || values[0] == unless {
			return
		}
		text.WriteString("  " + keyword)
		for _, value := range values {
			text.WriteString(` "` + quote.Replace(value) + `"`)
		}
		text.WriteString("\n")
	}
	literal := func(values ...string) (escaped []string) {
		for _, value := range values {
			escaped = append(escaped, strings.ReplaceAll(value, "%", "%%"))
		}
		return escaped
	}
	add("HostName", strings.ToLower(asked.Name), literal(h.Name)...)
	add("Port", asked.Port, h.Port)
	add("User", asked.User, h.User)
	add("ProxyJump", "", jumps)
	add("HostKeyAlias", "", h.KeyAlias)
	add("Ciphers", "", h.Ciphers)
	add("KexAlgorithms", "", h.KeyExchanges)
	add("MACs", "", h.MACs)
	add("HostKeyAlgorithms", "", h.HostKeyAlgorithms)
	add("IdentityAgent", "", literal(h.Agent)...)
	add("IdentityFile", "", literal(h.IdentityFiles...)...)
	add("CertificateFile", "", literal(h.CertificateFiles...)...)
	add("UserKnownHostsFile", "", literal(h.KnownHostsFiles...)...)
	if h.IdentitiesOnly {
		add("IdentitiesOnly", "", "yes")
	}
	if h.PrefersInteractive {
		add("PreferredAuthentications", "", "keyboard-interactive")
	}
	if text.Len() == 0 {
		return ""
	}
	return "Host " + strings.ToLower(asked.Name) + "\n" + text.String()
}
