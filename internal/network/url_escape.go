package network

import (
	"encoding/hex"
	"net/url"
	"strings"

	"godwit/transfer/chars"
)

// escapePath percent-encodes characters that are common in URL paths but forbidden by RFC 3986, section 3.3. raw may be
// a relative reference. Without this step, net/url would re-encode the path from its decoded form, turning %2F into a
// real slash.
func escapePath(raw string) string {
	if !strings.ContainsFunc(raw, needsEscape) {
		return raw
	}
	start := pathStart(raw)
	end := pathEnd(raw)
	path := chars.EscapeBytes(raw[start:end], "%%%02X", func(_ int, c byte) bool { return needsEscape(rune(c)) })
	return raw[:start] + path + raw[end:]
}

func needsEscape(r rune) bool {
	switch r {
	case '"', '<', '>', '^', '`', '{', '|', '}':
		return true
	}
	return r >= 0x80
}

// pathStart returns the index at which the path begins, after any scheme and authority.
func pathStart(raw string) int {
	scheme, rest, found := strings.Cut(raw, "//")
	if !found || (scheme != "" && !strings.HasSuffix(scheme, ":")) || strings.ContainsAny(scheme, "/?#") {
		return 0
	}
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		return len(raw) - len(rest) + i
	}
	return len(raw)
}

// pathEnd returns the index at which the query or fragment begins, or the length of raw if it has neither.
func pathEnd(raw string) int { return strings.IndexAny(raw+"?", "?#") }

// parseURL is like url.Parse but preserves the existing percent-encoding of the path.
func parseURL(raw string) (*url.URL, error) { return url.Parse(escapePath(raw)) }

// escapeTarget percent-encodes characters that servers often leave unescaped in the path and query of a Location
// header: spaces, backslashes, non-ASCII bytes, and stray percent signs in the path.
func escapeTarget(raw string) string {
	start := pathStart(raw)
	rest := raw[start:]
	end := pathEnd(rest)
	return raw[:start] + chars.EscapeBytes(rest, "%%%02X", func(i int, c byte) bool {
		isStrayPercent := i < end && c == '%' && !escapeAt(rest, i)
		isUnsafe := c == ' ' || c == '\\' || c >= 0x80
		return isUnsafe || isStrayPercent
	})
}

// escapeAt reports whether s[i] is followed by two hexadecimal digits.
func escapeAt(s string, i int) bool {
	if i+2 >= len(s) {
		return false
	}
	_, err := hex.DecodeString(s[i+1 : i+3])
	return err == nil
}
