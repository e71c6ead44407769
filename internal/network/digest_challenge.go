package network

import (
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// challenge is an authentication method offered by a server (RFC 9110, section 11.3). The scheme and parameter names
// are in lower case.
type challenge struct {
	scheme string
	params map[string]string
}

// parseChallenges parses WWW-Authenticate or Proxy-Authenticate values, each of which may have several challenges.
// Malformed text is skipped.
func parseChallenges(values []string) []challenge {
	var all []challenge
	for _, rest := range values {
		for rest != "" {
			var word string
			if word, rest = cutToken(rest); word == "" {
				rest = rest[1:]
				continue
			}
			after, isParam := strings.CutPrefix(strings.TrimLeft(rest, " \t"), "=")
			if !isParam {
				all = append(all, challenge{scheme: strings.ToLower(word), params: map[string]string{}})
				continue
			}
			var value string
			value, rest = cutValue(strings.TrimLeft(after, " \t"))
			if len(all) > 0 {
				all[len(all)-1].params[strings.ToLower(word)] = value
			}
		}
	}
	return all
}

// offers reports whether any challenge uses the given scheme.
func offers(challenges []challenge, scheme string) bool {
	return slices.ContainsFunc(challenges, func(c challenge) bool { return c.scheme == scheme })
}

func cutToken(s string) (token, rest string) {
	rest = strings.TrimLeftFunc(s, httpguts.IsTokenRune)
	return s[:len(s)-len(rest)], rest
}

// cutValue cuts a parameter value, which is either a quoted string or the text up to the next comma or space. Unquoted
// values are parsed leniently because servers omit the quotes around Base64.
func cutValue(s string) (value, rest string) {
	if !strings.HasPrefix(s, `"`) {
		end := strings.IndexAny(s, ", \t")
		if end < 0 {
			return s, ""
		}
		return s[:end], s[end:]
	}
	var out []byte
	for i := 1; i < len(s); i++ {
		if s[i] == '"' {
			return string(out), s[i+1:]
		}
		if s[i] == '\\' && i+1 < len(s) {
			i++
		}
		out = append(out, s[i])
	}
	return string(out), ""
}

// unsupportedDigest returns the scheme that a server requires, such as "NTLM", if godwit can use none of
// its challenges. Otherwise it returns "". The result contains no text from the server.
func unsupportedDigest(values []string) string {
	what := ""
	for _, c := range parseChallenges(values) {
		switch c.scheme {
		case "basic", "bearer":
			return ""
		case "digest":
			if _, ok := c.nonce(false); ok {
				return ""
			}
			what = "a variant of Digest"
		case "ntlm":
			what = "NTLM"
		case "negotiate":
			what = "Negotiate (Kerberos)"
		}
	}
	return what
}
