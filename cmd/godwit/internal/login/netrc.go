package login

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	"godwit/node/config"
)

// Netrc is the content of a netrc file, which lists credentials by host.
type Netrc string

// NetrcPath returns the path of the netrc file: $NETRC, or ~/.netrc.
func NetrcPath(a *cli.App) string {
	if path, _ := a.Lookup("NETRC"); path != "" {
		return path
	}
	return filepath.Join(config.HomeFolder(a.Lookup), ".netrc")
}

// ReadNetrc reads the file at [NetrcPath]. Most downloads need no login, so an unreadable file
// causes only a warning.
func ReadNetrc(a *cli.App) Netrc {
	path := NetrcPath(a)
	content, err := a.ReadOnce(path)
	if err != nil && !os.IsNotExist(err) {
		fmt.Fprintf(a.Stderr, "godwit: ignoring unreadable file %s: %s\n", cli.Printable(path), cli.Reason(err))
	}
	if err != nil {
		return ""
	}
	return Netrc(textfile.Normalize(content))
}

// Login returns NAME:PASSWORD for a host, or "". It uses the first machine entry with that name, or
// else the default entry if byDefault is set.
func (n Netrc) Login(host string, byDefault bool) string {
	e, ok := n.find(host, byDefault, func(e netrcEntry) bool { return e.user != "" || e.password != "" })
	if !ok {
		return ""
	}
	return e.user + ":" + e.password
}

// Password returns the password of a user at a host, or "". An entry without a login applies to any
// user who has no entry.
func (n Netrc) Password(host, user string) string {
	e, ok := n.find(host, true, func(e netrcEntry) bool { return e.user == user && e.password != "" })
	if !ok || e.isDefault {
		if anyone, ok := n.find(host, false, func(e netrcEntry) bool { return e.user == "" && e.password != "" }); ok {
			return anyone.password
		}
	}
	return e.password
}

func (n Netrc) find(host string, byDefault bool, fits func(netrcEntry) bool) (netrcEntry, bool) {
	all := n.entries()
	i := slices.IndexFunc(all, func(e netrcEntry) bool { return !e.isDefault && strings.EqualFold(e.machine, host) && fits(e) })
	if i < 0 && byDefault {
		i = slices.IndexFunc(all, func(e netrcEntry) bool { return e.isDefault && fits(e) })
	}
	if i < 0 {
		return netrcEntry{}, false
	}
	return all[i], true
}
