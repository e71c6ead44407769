package check

import (
	"slices"

	"godwit/chaos/history"
)

// state identifies the content of a file written to the inbox.
type state struct {
	number int
	size   int64
}

func stateOf(f history.File) state { return state{f.Number, f.Size} }

// ofInbox wraps an inbox check so that it is skipped if the history has no inbox.
func ofInbox(judge func(v *view, end *history.Event) Result) func(*view) Result {
	return func(v *view) Result {
		if len(v.Inboxes) == 0 {
			return Result{}
		}
		return judge(v, v.Inboxes[0])
	}
}

// onOneSide checks guarantee S19: every file written to an inbox exists at the source, the destination or both.
func onOneSide(v *view, end *history.Event) Result {
	longest := map[int]int64{}
	for _, f := range slices.Concat(end.Inbox.Left, end.Inbox.Arrived) {
		longest[f.Number] = max(longest[f.Number], f.Size)
	}
	var r Result
	files := map[int]bool{}
	for _, e := range v.Writes {
		w := e.Write
		files[w.Number] = true
		if !w.Late && longest[w.Number] < w.Size {
			r.violate(e.At, w.Path, "file %d had %d bytes, of which %d are left", w.Number, w.Size, longest[w.Number])
		}
	}
	return r.of(len(files), "files")
}

// arrivesOnce checks guarantee S20: a file is delivered once, and only after it stops changing. A file that the sender
// renames may be delivered under each name.
func arrivesOnce(v *view, end *history.Event) Result {
	stable := map[state]int{}
	next := map[int]*history.Event{}
	for _, e := range slices.Backward(v.Writes) {
		w := e.Write
		after := next[w.Number]
		if after == nil || after.Until()-e.At >= end.Inbox.StableFor {
			stable[stateOf(w.File)]++
		}
		next[w.Number] = e
	}
	var r Result
	copies := map[state]int{}
	for _, f := range end.Inbox.Arrived {
		s := stateOf(f)
		copies[s]++
		switch {
		case stable[s] == 0:
			r.violate(end.At, f.Path, "file %d has arrived with %d bytes, with which it was never stable", f.Number, f.Size)
		case copies[s] > stable[s]:
			r.violate(end.At, f.Path, "file %d has arrived %d times with %d bytes", f.Number, copies[s], f.Size)
		}
	}
	return r.of(len(end.Inbox.Arrived), "arrivals")
}

// announcedOnce checks guarantee S21: a receiver that deduplicates by webhook ID is notified of each delivered file
// once.
func announcedOnce(v *view, end *history.Event) Result {
	var r Result
	var named []history.File
	events := map[string][]history.File{}
	for _, e := range v.Deliveries {
		d := e.Delivery
		if d.Group != end.Inbox.ID || d.Reply == "refused" {
			continue
		}
		first, repeated := events[d.Webhook]
		switch {
		case !repeated:
			events[d.Webhook] = d.Files
			named = append(named, d.Files...)
		case !slices.Equal(first, d.Files):
			r.violate(e.At, d.Webhook, "attempt %d names other files than an earlier one", d.Attempt)
		}
	}
	// Match each file named in a webhook to a delivered file. Start with those that have a checksum, because an entry
	// without one can match several files.
	slices.SortStableFunc(named, func(a, b history.File) int { return len(b.CRC) - len(a.CRC) })
	unnamed := slices.Clone(end.Inbox.Arrived)
	for _, n := range named {
		fits := func(f history.File) bool {
			return f.Path == n.Path && f.Size == n.Size && (n.CRC == "" || f.CRC == n.CRC)
		}
		switch i := slices.IndexFunc(unnamed, fits); {
		case i >= 0:
			unnamed = slices.Delete(unnamed, i, i+1)
		case !v.rolledBack(0, end.At), !slices.ContainsFunc(end.Inbox.Arrived, fits):
			r.violate(end.At, n.Path, "it was announced with %d bytes more often than it has arrived", n.Size)
		}
	}
	for _, f := range unnamed {
		r.violate(end.At, f.Path, "file %d has arrived with %d bytes, and no event names it", f.Number, f.Size)
	}
	return r.of(len(events), "events")
}

// endsEmpty checks guarantee L7: after the sender's last write, a single run completes and empties the inbox.
func endsEmpty(_ *view, end *history.Event) Result {
	var r Result
	if end.Inbox.Status != "COMPLETED" {
		r.violate(end.At, end.Inbox.ID, "the last run is %s: %s", end.Inbox.Status, end.Inbox.Reason)
	}
	for _, f := range end.Inbox.Left {
		r.violate(end.At, f.Path, "file %d is still in the inbox", f.Number)
	}
	return r.of(1, "inboxes")
}

// reusedNames counts the delivered files that reuse another file's name.
func reusedNames(v *view) (n int) {
	for _, e := range v.Inboxes {
		numbers := map[string]int{}
		for _, f := range e.Inbox.Arrived {
			if other, used := numbers[f.Path]; used && other != f.Number {
				n++
			}
			numbers[f.Path] = f.Number
		}
	}
	return n
}
