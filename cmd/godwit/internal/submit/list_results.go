package submit

import (
	"slices"
	"sync"

	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
)

// results holds the outcomes of a list. To save memory, outcomes with nothing to report are only counted.
type results struct {
	mu sync.Mutex
	// outcomes holds the result of each list entry. It is nil for an entry that has nothing to report and has been
	// added to counted.
	outcomes []*outcome
	counted  progress.ListSummary
	// first is the first request, or nil. All requests share the same command-line options.
	first *Request
}

func newResults(all []*Request) *results {
	r := &results{outcomes: make([]*outcome, len(all)), counted: progress.ListSummary{Verb: "downloaded"}}
	for i, want := range all {
		r.outcomes[i] = &outcome{want: want, index: i, state: notBegun}
		if err := want.notes().Err; err != nil {
			r.outcomes[i].state = &state{err: err}
		}
		if r.first == nil && want.Source != "" {
			r.first = want
		}
	}
	return r
}

// isSingle reports whether the list consists of exactly one valid request.
func (r *results) isSingle() bool { return len(r.outcomes) == 1 && r.first != nil }

// release adds a completed transfer to the totals and frees its memory, unless it is needed for the final report.
func (r *results) release(o *outcome) {
	if o.last != nil || o.err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	o.addTo(&r.counted)
	r.outcomes[o.index] = nil
}

// kept returns the outcomes that are still in memory, in list order.
func (r *results) kept() []*outcome {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.outcomes), func(o *outcome) bool { return o == nil })
}

// unsubmitted returns the entries for which no transfer has been created yet.
func (r *results) unsubmitted() []*outcome {
	return slices.DeleteFunc(r.kept(), func(o *outcome) bool { return o.id != "" || o.ended() || o.want.notes().Err != nil })
}

// summary returns the totals for the whole list. It must not be called while transfers are being watched.
func (r *results) summary(kept []*outcome) progress.ListSummary {
	sum := r.counted
	if sum.Kept+sum.Moved == 0 && r.first != nil {
		sum.Verb = r.first.verb()
	}
	for _, o := range kept {
		o.addTo(&sum)
	}
	return sum
}

func (o *outcome) addTo(sum *progress.ListSummary) {
	if !o.ended() {
		sum.Unfinished++
		return
	}
	switch verb := o.want.verb(); {
	case o.want.Source == "", verb == sum.Verb:
	case sum.Failed+sum.Kept+sum.Moved == 0:
		sum.Verb = verb
	default:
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

// verb returns [progress.Verb] for the request without building its whole message.
func (r *Request) verb() string {
	return progress.Verb(&pb.Transfer{
		Source:       &pb.Endpoint{Url: r.Source},
		Destination:  &pb.Endpoint{Url: r.Destination()},
		RemoveSource: r.Options.RemoveSource,
		Upload:       r.Options.GetUpload(),
	})
}
