package submit

import (
	"cmp"
	"slices"
	"sync"

	"godwit/cmd/godwit/progress"
)

// results has the outcomes of a list. Those with nothing to report are only counted, to save memory.
type results struct {
	mu sync.Mutex
	// outcomes has nil in place of each one that is in counted.
	outcomes []*outcome
	counted  progress.ListSummary
	// first is the first request, or nil. All requests have the options of one command.
	first *Request
}

func newResults(all []*Request) *results {
	r := &results{outcomes: make([]*outcome, len(all)), counted: progress.ListSummary{Verb: "downloaded"}}
	for i, want := range all {
		r.outcomes[i] = &outcome{want: want, index: i}
		r.first = cmp.Or(r.first, want)
	}
	return r
}

// release counts and drops the outcome of a completed transfer, unless the report needs it.
func (r *results) release(o *outcome) {
	if o.last != nil || o.err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	o.addTo(&r.counted)
	r.outcomes[o.index] = nil
}

// kept returns a new slice with the outcomes that were not released, in the order of the list.
func (r *results) kept() []*outcome {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.outcomes), func(o *outcome) bool { return o == nil })
}

// summary counts all outcomes. No transfer may be followed meanwhile.
func (r *results) summary() progress.ListSummary {
	sum := r.counted
	for _, o := range r.kept() {
		o.addTo(&sum)
	}
	return sum
}

func (o *outcome) addTo(sum *progress.ListSummary) {
	verb := progress.Verb(o.want.Message())
	if sum.Failed+sum.Kept+sum.Moved == 0 {
		sum.Verb = verb
	} else if verb != sum.Verb {
		sum.Verb = "transferred"
	}
	switch {
	case o.failure() != nil:
		sum.Failed++
	case o.done || o.skipped:
		sum.Kept++
		sum.KeptBytes += o.position
	default:
		sum.Moved++
		sum.MovedBytes += o.position
		sum.ResumedBytes += o.resumed
	}
}
