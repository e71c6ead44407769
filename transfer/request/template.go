package request

import (
	"maps"
	"slices"
	"strings"

	"godwit/transfer/errcode"
)

// ExpandTemplate replaces each {name} with the value of that name. It makes one pass, so braces in
// values are not expanded. A brace that is not part of a known variable fails with
// template.invalid. The error names the field and the allowed variables, but never quotes the text.
func ExpandTemplate(text, field string, values map[string]string) (string, *errcode.Error) {
	var out strings.Builder
	for rest := text; ; {
		i := strings.IndexAny(rest, "{}")
		if i < 0 {
			out.WriteString(rest)
			return out.String(), nil
		}
		name, after, closed := strings.Cut(rest[i+1:], "}")
		value, known := values[name]
		if rest[i] == '}' || !closed || !known {
			return "", errcode.Invalid(errcode.Template, field, "unknown variable: expected one of {%s}",
				strings.Join(slices.Sorted(maps.Keys(values)), "}, {"))
		}
		out.WriteString(rest[:i])
		out.WriteString(value)
		rest = after
	}
}
