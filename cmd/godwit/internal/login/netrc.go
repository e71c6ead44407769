package login

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	"godwit/node/config"
)

// Netrc is a parsed netrc file, which lists credentials by host. The zero value has no entries.
type Netrc struct {
	// machines holds the entries for each host name, in lower case.
	machines map[string][]netrcEntry
	defaults []netrcEntry
}

// IsEmpty reports whether the file has no entries.
func (n Netrc) IsEmpty() bool { return len(n.machines)+len(n.defaults) == 0 }

// NetrcPath returns the path of the netrc file: $NETRC, or ~/.netrc.
func NetrcPath(a *cli.App) string {
	if path, _ := a.Lookup("NETRC"); path != "" {
		return path
	}
	return filepath.Join(config.HomeFolder(a.Lookup), ".netrc")
}

// ReadNetrc returns the file at [NetrcPath]. A command reads it only once, because it may be a pipe. Most downloads need
// no login, so an unreadable or oversized file causes only a warning.
func ReadNetrc(a *cli.App) Netrc {
	return a.Once("netrc", func() Netrc {
		path := NetrcPath(a)
		content, err := cli.File{Flag: "netrc", Name: path}.RawText()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintf(a.Stderr, "godwit: ignoring unreadable file %s: %s\n", cli.Printable(path), cli.Reason(err))
		}
		return ParseNetrc(string(textfile.Normalize(content)))
	})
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
// user who has no entry. The default entry is used last, and only if byDefault is set.
func (n Netrc) Password(host, user string, byDefault bool) string {
	e, ok := n.find(host, byDefault, func(e netrcEntry) bool { return e.user == user && e.password != "" })
	if !ok || e.isDefault {
		if anyone, ok := n.find(host, false, func(e netrcEntry) bool { return e.user == "" && e.password != "" }); ok {
			return anyone.password
		}
	}
	return e.password
}

func (n Netrc) find(host string, byDefault bool, fits func(netrcEntry) bool) (netrcEntry, bool) {
	entries := n.machines[strings.ToLower(host)]
	if byDefault {
		entries = slices.Concat(entries, n.defaults)
	}
	if i := slices.IndexFunc(entries, fits); i >= 0 {
		return entries[i], true
	}
	return netrcEntry{}, false
}
