package manifest

import (
	"strconv"
	"strings"
)

// Escaping prevents a value from injecting cells or lines into a list.
var (
	cellEscaper   = strings.NewReplacer("\t", "%09", "\n", "%0A", "\r", "%0D")
	optionEscaper = strings.NewReplacer("\n", "%0A", "\r", "%0D")
)

// Format returns the entry as text that [Parse] accepts. Secrets in URLs and headers are not redacted.
func Format(e Entry) string {
	var b strings.Builder
	b.WriteString(cellEscaper.Replace(e.URL))
	for _, mirror := range e.Mirrors {
		b.WriteString("\t" + cellEscaper.Replace(mirror))
	}
	option := func(name, value string) {
		if value != "" {
			b.WriteString("\n  " + name + "=" + optionEscaper.Replace(value))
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
