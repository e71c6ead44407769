package request

import (
	"maps"
	"slices"
	"strings"
)

// LabelText returns the canonical text of labels: an empty line, followed by one line key=value for
// each label, sorted by key. It returns "" if there are no labels. Keys contain no equals sign and
// values no newlines; see [CheckLabels].
func LabelText(labels map[string]string) string {
	if len(labels) == 0 {
		return ""
	}
	var out strings.Builder
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		out.WriteString("\n" + key + "=" + labels[key])
	}
	out.WriteString("\n")
	return out.String()
}

// HasLabel reports whether a [LabelText] has a label. A missing label is equivalent to a label with
// an empty value.
func HasLabel(text, key, value string) bool {
	return strings.Contains(text, "\n"+key+"="+value+"\n") || (value == "" && !strings.Contains(text, "\n"+key+"="))
}
