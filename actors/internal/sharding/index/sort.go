package index

import (
	"slices"
	"strings"
	"unicode/utf8"

	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// Compare compares two positions in the order of the query.
func (q *Query) Compare(a, b Cursor) int {
	if q.Descending {
		a, b = b, a
	}
	return a.Compare(b)
}

// Kind groups entries in the catalog and in counts.
type Kind struct {
	Status    string
	Direction request.Direction
	Namespace string
	// Nested is true if the transfer belongs to a sync or a completion group. A top-level list skips such entries
	// without scanning them.
	Nested bool
}

// kindOf returns the kind of a transfer.
func kindOf(id, status string, direction request.Direction, completionGroup string) Kind {
	_, ofSync := syncid.SyncOf(id)
	return Kind{Status: status, Direction: direction, Namespace: namespace.Of(id), Nested: ofSync || completionGroup != ""}
}

// matches reports whether a query selects entries of a kind.
func (k Kind) matches(q *Query) bool {
	if q.TopLevel && k.Nested {
		return false
	}
	if q.Direction != "" && q.Direction != k.Direction {
		return false
	}
	statusMatches := len(q.Statuses) == 0 || slices.Contains(q.Statuses, k.Status)
	return q.Includes(k.Namespace) && statusMatches
}

// wantsAttention reports whether a query selects entries with the given attention code; see [attentionOf].
func (q *Query) wantsAttention(code string) bool {
	if q.NeedsAttention && code == "" {
		return false
	}
	return q.AttentionCode == "" || q.AttentionCode == code
}

// Matches reports whether a query selects an entry.
func (e *Entry) Matches(q *Query) bool {
	switch c := e.common.Value(); {
	case !c.matches(q),
		q.Group != "" && q.Group != c.group,
		q.CompletionGroup != "" && q.CompletionGroup != c.completionGroup,
		len(q.Kinds) > 0 && !slices.Contains(q.Kinds, string(c.listedKind)),
		q.TakenFrom != "" && q.TakenFrom != c.takenFrom,
		q.Unacknowledged && e.acknowledged,
		!q.wantsAttention(string(c.attention)),
		q.Destination != "" && q.Destination != e.Destination,
		len(q.Destinations) > 0 && !slices.Contains(q.Destinations, e.Destination):
		return false
	}
	for key, value := range q.Labels {
		if !request.HasLabel(e.common.Value().labels, key, value) {
			return false
		}
	}
	if q.Search == "" || containsFold(namespace.Plain(e.ID), q.Search) || containsFold(e.urls, q.Search) {
		return true
	}
	if namesLabel(q.Search, e.common.Value().labels) {
		return true
	}
	return e.Kind().Direction != request.Upload && containsFold(e.Destination, q.Search)
}

// namesLabel reports whether search is one of the labels in a [request.LabelText]. "key=" stands for any value.
func namesLabel(search, labels string) bool {
	_, value, isLabel := strings.Cut(search, "=")
	if !isLabel || labels == "" {
		return false
	}
	if value == "" {
		return containsFold(labels, "\n"+search)
	}
	return containsFold(labels, "\n"+search+"\n")
}

// containsFold is a case-insensitive strings.Contains that does not allocate.
func containsFold(s, part string) bool {
	const anyCase = 0x20 // the ASCII case bit
	for i := 0; i+len(part) <= len(s); i++ {
		// Non-ASCII letters can be equal under case folding although their first bytes differ.
		mayMatch := s[i]|anyCase == part[0]|anyCase || s[i] >= utf8.RuneSelf
		if mayMatch && strings.EqualFold(s[i:i+len(part)], part) {
			return true
		}
	}
	return false
}

// Follows reports whether an entry sorts after the query's cursor.
func (e *Entry) Follows(q *Query) bool {
	return q.After == (Cursor{}) || q.Compare(PositionOf(e, q.Order), q.After) > 0
}

// Name implements [CatalogEntry].
func (e *Entry) Name() string { return e.ID }

// Key implements [CatalogEntry].
func (e *Entry) Key(by Order) int64 { return keyOf(by, e.created, e.finished, e.size) }

func keyOf(by Order, created, finished, size int64) int64 {
	switch by {
	case ByCreation:
		return created
	case ByEnd:
		return finished
	case BySize:
		return size
	}
	return 0
}

// CursorOf returns the position of a transfer in a list.
func CursorOf(s *transfer.State, by Order) Cursor {
	return Cursor{Key: keyOf(by, nanoseconds(s.Created), nanoseconds(s.Finished), s.Size()), ID: s.Spec.ID}
}

// Sort sorts transfers in the order of a query.
func Sort(views []*record.View, q *Query) {
	slices.SortFunc(views, func(a, b *record.View) int {
		return q.Compare(CursorOf(&a.State, q.Order), CursorOf(&b.State, q.Order))
	})
}

// searchable returns the text that searches are matched against, excluding the ID and a download's destination.
func searchable(s *request.Spec) string {
	if s.Direction == request.Upload {
		return s.Destination.Redacted() + "\n" + s.Source.Redacted()
	}
	return s.Source.Redacted()
}

// attentionOf returns the error code of a transfer that needs attention, or "" if it does not.
func attentionOf(s *transfer.State) errcode.Code {
	if problem := s.Problem(); problem != nil {
		return problem.Code
	}
	return ""
}
