package groups

import (
	"context"
	"slices"
	"time"

	"godwit/actors/internal/base/message"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
)

const (
	// maxMemberReads is the maximum number of members read concurrently.
	maxMemberReads = 64
	// groupPoll is how often a request polls a completion group while waiting for it to take over the members of a
	// retried group, or to finish an attempt of its task.
	groupPoll = 25 * time.Millisecond
	// completedWait is how long RetryCompletion waits for already completed members to move to the new group.
	completedWait = 2 * time.Second
)

// RetryCompletion creates a new group that retries a finished one; see [completion.RetrySpec]. Repeated calls return
// the same group.
func (s *Requests) RetryCompletion(ctx context.Context, id string) (Completion, error) {
	// Read the members before looking for an existing retry group. A concurrent call may create that group at any time
	// and move the members out of this one.
	parent, current, err := s.retrySource(ctx, id)
	if err != nil {
		return Completion{}, err
	}
	c, err := s.retryOf(ctx, &parent, current)
	if err != nil {
		return c, err
	}
	s.noteRetry(ctx, &parent)
	return s.adopted(ctx, c, len(parent.Unsuccessful))
}

// retrySource returns a group with its members and its secrets, and the states of its unsuccessful members.
func (s *Requests) retrySource(ctx context.Context, id string) (g completion.State, current completion.Current, err error) {
	var res clusterpb.CompletionState
	if err := s.ask(ctx, completionAt(id), message.OpRetrySource, &res); err != nil {
		return g, nil, err
	}
	if g, err = record.DecodeCompletion(res.GetGroup(), s.sealer); err != nil {
		return g, nil, errcode.Errorf(errcode.Internal, "%v", err)
	}
	current, err = s.currentStates(ctx, &g)
	return g, current, err
}

// currentStates returns the states of a group's unsuccessful members. An outage or a missed deadline can cause
// thousands of members to fail, so if there are many, their states are read from the index instead of their records.
func (s *Requests) currentStates(ctx context.Context, g *completion.State) (completion.Current, error) {
	current := completion.Current{}
	if len(g.Unsuccessful) > maxMemberReads {
		// Still read the full records of the first few members, because a message may need their file names.
		after := index.Cursor{ID: g.Unsuccessful[maxMemberReads-1]}
		listed, err := s.listBrief(ctx, index.Query{CompletionGroup: g.Spec.ID, Order: index.ByID, After: after})
		if err != nil {
			return nil, err
		}
		for _, view := range listed {
			current[view.State.Spec.ID] = &view.State
		}
	}
	unread := slices.DeleteFunc(slices.Clone(g.Unsuccessful), func(id string) bool { return current[id] != nil })
	views := make([]*record.View, len(unread))
	errs := make([]error, len(unread))
	panics.ForEach(ctx, maxMemberReads, unread, func(i int, id string) {
		views[i], errs[i] = s.cluster.Get(ctx, id)
	})
	for i, err := range errs {
		if err == nil {
			current[unread[i]] = &views[i].State
		} else if !errcode.Has(err, errcode.NotFound) {
			return nil, err
		}
	}
	return current, nil
}

// retryOf finds or creates the group that retries the given parent group.
func (s *Requests) retryOf(ctx context.Context, parent *completion.State, current completion.Current) (Completion, error) {
	last, err := s.Completion(ctx, completion.RetryID(parent.Spec))
	leftOver := false
	switch {
	case errcode.Has(err, errcode.CompletionNotFound):
	case err != nil:
		return Completion{}, err
	case last.State.IsRetryOf(parent):
		return last, nil
	case last.State.Created.Before(parent.Created): // left over from an earlier group with the parent's ID
		leftOver = true
	}
	spec, adopt, refused := completion.RetrySpec(*parent, current, time.Now().UTC())
	if refused != nil {
		return Completion{}, refused
	}
	inherited := map[string]bool{}
	for _, id := range adopt {
		inherited[id] = parent.Members[id] == transfer.PhaseCompleted
	}
	state := completion.State{Spec: spec, Adopting: adopt, Inherited: inherited}
	if leftOver {
		c, _, err := s.recreateCompletion(ctx, state)
		return c, err
	}
	c, _, err := s.createCompletion(ctx, message.OpCreate, state)
	return c, err
}

// adopted waits until a retry group has taken over its members and enabled itself, or until the timeout expires.
// Unsuccessful members are moved first. If there are many completed members, they continue to be moved in the
// background.
func (s *Requests) adopted(ctx context.Context, c Completion, unsuccessful int) (Completion, error) {
	began := time.Now()
	retryCtx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	for c.State.Phase == completion.PhaseOpen && retry.Sleep(retryCtx, groupPoll) == nil {
		next, err := s.Completion(ctx, c.State.Spec.ID)
		if err != nil {
			return c, err
		}
		c = next
		if c.Total >= unsuccessful && time.Since(began) > completedWait {
			break
		}
	}
	return c, nil
}

// noteRetry checks whether a failed group has a retry group and, if so, notifies the failed group so that it no longer
// needs attention. It is called on every read, because the node that created the retry group may have crashed before
// doing this. Errors are ignored because the next read tries again.
func (s *Requests) noteRetry(ctx context.Context, g *completion.State) {
	if !g.AwaitsRetry() {
		return
	}
	next, err := s.askCompletion(ctx, completion.RetryID(g.Spec), message.OpGet)
	if err == nil && next.State.IsRetryOf(g) {
		g.HasRetry = true
		_, _ = s.askCompletion(ctx, g.Spec.ID, message.OpRetryCreated)
	}
}

// noteNoRetry appends the reason why a failed group cannot be retried, if any, to the group's error. Lookup errors are
// ignored, since an actual retry reports them.
func (s *Requests) noteNoRetry(ctx context.Context, g *completion.State) {
	if !g.AwaitsRetry() || g.Err == nil {
		return
	}
	parent, current, err := s.retrySource(ctx, g.Spec.ID)
	if why := parent.WhyNoRetry(current); err == nil && why != "" {
		g.Err = errcode.Errorf(g.Err.Code, "%s, and %s", g.Err.Message, why)
		g.Err.Reason = errcode.NoRetry
	}
}
