package namespace

import (
	"strings"

	"godwit/transfer/errcode"
)

// PlainAll calls [Plain] for each ID and returns the results.
func PlainAll(qualified []string) []string {
	var ids []string
	for _, id := range qualified {
		ids = append(ids, Plain(id))
	}
	return ids
}

// PlainText replaces the qualified IDs of the namespace ns in text with plain IDs. An ID is recognized only at the
// start of a word, so paths and URLs are unchanged.
func PlainText(ns, text string) string {
	prefix := Prefix(ns)
	if prefix == "" || !strings.Contains(text, prefix) {
		return text
	}
	return strings.NewReplacer(" "+prefix, " ", `"`+prefix, `"`, "("+prefix, "(").Replace(strings.TrimPrefix(text, prefix))
}

// PlainError returns a copy of e with [PlainText] applied to its subject and message. e may be nil.
func PlainError(ns string, e *errcode.Error) *errcode.Error {
	if e == nil || ns == Default {
		return e
	}
	plain := *e
	plain.Subject = PlainText(ns, e.Subject)
	plain.Message = PlainText(ns, e.Message)
	return &plain
}
