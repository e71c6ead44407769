package place

import (
	"net/url"
	"strings"
)

// CutLogin removes NAME:PASSWORD from a URL and returns both parts.
func CutLogin(raw string) (bare, login string) {
	if s := SchemeOf(raw); !s.HasHost() || s.Repositories {
		return raw, ""
	}
	scheme, rest, _ := strings.Cut(raw, "://")
	end := strings.IndexAny(rest, `/?#\`)
	if SchemeOf(raw).ServesFiles() {
		end = strings.IndexByte(rest, '/')
	}
	if end < 0 {
		end = len(rest)
	}
	login, host, found := strings.CutLast(rest[:end], "@")
	if !found {
		return raw, ""
	}
	name, password, _ := strings.Cut(login, ":")
	return scheme + "://" + host + rest[end:], unescapeIfValid(name) + ":" + unescapeIfValid(password)
}

// unescapeIfValid decodes percent-encoding. Text with an invalid escape is returned as it is, because users type
// passwords and names without encoding.
func unescapeIfValid(s string) string {
	if plain, err := url.PathUnescape(s); err == nil {
		return plain
	}
	return s
}
