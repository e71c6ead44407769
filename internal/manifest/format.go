package manifest

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Format returns the entry as text that [Parse] accepts. Secrets in URLs and headers are not redacted.
func Format(e Entry) string {
	var b strings.Builder
	b.WriteString(formatURL(e.URL))
	for _, mirror := range e.Mirrors {
		b.WriteString("\t" + formatURL(mirror))
	}
	option := func(name, value string) {
		if value != "" {
			b.WriteString("\n  " + name + "=" + quoteValue(value))
		}
	}
	option("dir", e.Dir)
	option("out", e.Dest)
	if e.Size > 0 {
		option("size", strconv.FormatInt(e.Size, 10))
	}
	for _, sum := range e.Checksums {
		option("checksum", sum.String())
	}
	for _, header := range e.Headers {
		option("header", header)
	}
	return b.String() + "\n"
}

var urlEscaper = strings.NewReplacer("\t", "%09", "\n", "%0A", "\r", "%0D", " ", "%20")

// formatURL keeps a URL from being split into cells or lines. Only the URLs of servers can be percent-encoded.
func formatURL(url string) string {
	if onServer(url) {
		return urlEscaper.Replace(url)
	}
	return quoteValue(url)
}

// quoteValue returns s as a Go string literal if a line cannot hold it as it is.
func quoteValue(s string) string {
	if needsQuotes(s) {
		return strconv.Quote(s)
	}
	return s
}

// unquoteValue reverses quoteValue. Quotes around a value that needs none are part of the value, as in aria2.
func unquoteValue(s string) string {
	if !strings.HasPrefix(s, `"`) {
		return s
	}
	if value, err := strconv.Unquote(s); err == nil && needsQuotes(value) {
		return value
	}
	return s
}

func needsQuotes(s string) bool {
	return strings.ContainsAny(s, "\x00\t\n\r") || !utf8.ValidString(s) || strings.TrimRightFunc(s, isBlank) != s || unquoteValue(s) != s
}
