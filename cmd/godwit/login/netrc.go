package login

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/failure"
	"godwit/cmd/godwit/terminal"
	"godwit/internal/textfile"
	"godwit/node/config"
)

// Netrc is the text of a file that names logins for hosts.
type Netrc string

// NetrcPath returns the path of the file with logins for hosts: $NETRC, or .netrc in the home folder.
func NetrcPath(a *cli.App) string {
	if path, _ := a.Lookup("NETRC"); path != "" {
		return path
	}
	return filepath.Join(config.HomeFolder(a.Lookup), ".netrc")
}

// ReadNetrc reads the file at [NetrcPath]. Most downloads need no login, so that one that cannot be read is
// only worth a warning.
func ReadNetrc(a *cli.App) Netrc {
	path := NetrcPath(a)
	content, err := os.ReadFile(path)
	if err == nil {
		content, err = textfile.Decode(content)
	}
	if err != nil && !os.IsNotExist(err) {
		fmt.Fprintf(a.Stderr, "godwit: %s is ignored, because it cannot be read: %s\n", terminal.Printable(path), failure.Reason(err))
	}
	if err != nil {
		return ""
	}
	return Netrc(content)
}

// netrcWord is a word of such a file; one in double quotes may have white space.
var netrcWord = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"(?:[^"\\]|\\.)*"|\S+`) })

// Login is NAME:PASSWORD for a host, "" for none: of the first machine of that
// name or, if that is wanted, the default one.
func (n Netrc) Login(host string, byDefault bool) string {
	name, password, matches, macro := "", "", false, false
	for line := range strings.Lines(string(n)) {
		if macro = macro && strings.TrimSpace(line) != ""; macro {
			continue
		}
		words := netrcWord().FindAllString(line, -1)
		for len(words) > 0 && !strings.HasPrefix(words[0], "#") {
			key, value := words[0], ""
			if words = words[1:]; key != "default" && len(words) > 0 {
				value, words = unquoteNetrc(words[0]), words[1:]
			}
			switch {
			case (key == "machine" || key == "default") && matches:
				return name + ":" + password
			case key == "machine":
				matches = strings.EqualFold(value, host)
			case key == "default":
				matches = byDefault
			case key == "macdef":
				macro = true
			case key == "login" && matches:
				name = value
			case key == "password" && matches:
				password = value
			}
		}
	}
	if !matches {
		return ""
	}
	return name + ":" + password
}

func unquoteNetrc(word string) string {
	if !strings.HasPrefix(word, `"`) || len(word) < 2 {
		return word
	}
	return netrcEscape().ReplaceAllString(word[1:len(word)-1], "$1")
}

var netrcEscape = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\\(.)`) })
