package index

import (
	"slices"
	"strings"
	"time"
	"unique"

	"github.com/cespare/xxhash/v2"

	"godwit/actors/record"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Ended is the set of transfers that had ended when a store was opened, and have no work left. A node
// that runs for one command need not read their records. Ended keeps only a few fields of each, at a
// twentieth of the cost of reading the records.
//
// The zero value is ready to use. Update must be called for each record, in the order of the
// writes.
type Ended struct{ transfers map[string]endedTransfer }

type endedTransfer struct {
	// created and finished are times in nanoseconds since 1970.
	created, finished int64
	// destination is the result of [destinationHash], and 0 for an upload.
	destination uint64
	traits      unique.Handle[endedTraits]
}

// endedTraits has the values that many ended transfers share. They have the meaning of those in [common].
type endedTraits struct {
	status, attention      string
	direction              request.Direction
	group, completionGroup string
	acknowledged           bool
}

// Update applies the record that was written under key. envelope is nil for a deletion.
func (e *Ended) Update(key string, envelope []byte) {
	if t, ok := endedIn(envelope); ok && record.AddressOf(key).Kind == record.KindTransfer {
		if e.transfers == nil {
			e.transfers = map[string]endedTransfer{}
		}
		e.transfers[key] = t
		return
	}
	delete(e.transfers, key)
}

// Len returns the number of transfers.
func (e *Ended) Len() int { return len(e.transfers) }

// Has reports whether key belongs to a transfer in the set.
func (e *Ended) Has(key string) bool {
	_, ok := e.transfers[key]
	return ok
}

// Finished returns when a transfer ended, or zero if it is not in the set.
func (e *Ended) Finished(key string) time.Time { return timeOf(e.transfers[key].finished) }

// EachTo visits the keys of the downloads that may have one of the given destinations.
func (e *Ended) EachTo(destinations []string, visit func(key string)) {
	wanted := map[uint64]bool{}
	for _, d := range destinations {
		url, _, _ := strings.Cut(d, "\n")
		wanted[destinationHash(place.Literal(url))] = true
	}
	for key, t := range e.transfers {
		if t.destination != 0 && wanted[t.destination] {
			visit(key)
		}
	}
}

// destinationHash hashes the first line of a literal URL. In a [DestinationKey], the second line names the server.
func destinationHash(literal string) uint64 {
	line, _, _ := strings.Cut(literal, "\n")
	return xxhash.Sum64String(line)
}

// Needed returns those of some keys whose records must be read before a page of a list is complete. If
// the records that were read already fill that page, end is where it ends, and otherwise nil. The caller
// reads the records and asks again, until none is needed. Needed overwrites keys.
func (e *Ended) Needed(keys []string, q *Query, end *Cursor) []string {
	keys = slices.DeleteFunc(keys, func(key string) bool { return !e.mayMatch(key, q) })
	if request.IsDerivedID(q.Search) { // each put searches for the series of its id, and would read all uploads
		return slices.DeleteFunc(keys, func(key string) bool { return !strings.Contains(key, q.Search) })
	}
	if len(q.Labels) > 0 || len(q.Kinds) > 0 || q.Search != "" || q.TakenFrom != "" || q.Order == BySize {
		return keys // only the records can tell
	}
	var page []Cursor
	for _, key := range keys {
		t := e.transfers[key]
		at := Cursor{Key: keyOf(q.Order, t.created, t.finished, 0), ID: record.IDOfKey(key)}
		if (q.After == Cursor{} || q.Compare(at, q.After) > 0) && (end == nil || q.Compare(at, *end) < 0) {
			page = append(page, at)
		}
	}
	slices.SortFunc(page, q.Compare)
	keys = keys[:0]
	for _, at := range page[:min(len(page), q.Limit+1)] { // one more shows that there is a next page
		keys = append(keys, record.TransferKey(at.ID))
	}
	return keys
}

// mayMatch is [Entry.Matches] for the conditions that need no record.
func (e *Ended) mayMatch(key string, q *Query) bool {
	t := e.transfers[key].traits.Value()
	switch {
	case !kindOf(record.IDOfKey(key), t.status, t.direction, t.completionGroup).matches(q),
		q.Group != "" && q.Group != t.group,
		q.CompletionGroup != "" && q.CompletionGroup != t.completionGroup,
		q.Unacknowledged && t.acknowledged,
		q.NeedsAttention && t.attention == "",
		q.AttentionCode != "" && q.AttentionCode != t.attention:
		return false
	}
	return true
}

// Count adds the transfers with some keys to the results of [Index.Counts].
func (e *Ended) Count(keys []string, ns string, transfers, attention map[string]int32) {
	for _, key := range keys {
		if ns != "" && ns != namespace.Of(record.IDOfKey(key)) {
			continue
		}
		t := e.transfers[key].traits.Value()
		transfers[t.status]++
		if t.attention != "" {
			attention[t.attention]++
		}
	}
}
