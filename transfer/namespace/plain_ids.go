package namespace

import (
	"strings"

	"godwit/transfer/errcode"
)

// PlainAll returns qualified ids as users see them.
func PlainAll(qualified []string) []string {
	var ids []string
	for _, id := range qualified {
		ids = append(ids, Plain(id))
	}
	return ids
}

// PlainText returns a message with plain ids in place of the qualified ids of the namespace ns. An id
// is recognized at the beginning of a word, so paths and URLs stay as they are.
func PlainText(ns, text string) string {
	prefix := Prefix(ns)
	if prefix == "" || !strings.Contains(text, prefix) {
		return text
	}
	return strings.NewReplacer(" "+prefix, " ", `"`+prefix, `"`, "("+prefix, "(").Replace(strings.TrimPrefix(text, prefix))
}

// PlainError is [PlainText] for the subject and the message of an error, which is not modified and may
// be nil.
func PlainError(ns string, e *errcode.Error) *errcode.Error {
	if e == nil || ns == Default {
		return e
	}
	plain := *e
	plain.Subject = PlainText(ns, e.Subject)
	plain.Message = PlainText(ns, e.Message)
	return &plain
}
