package godwit

import (
	"context"
	"iter"
	"reflect"
)

// Watch yields the state of each transfer listed by Transfers, and then every change, including new transfers, over a
// single connection. A transfer's error is in Transfer.Err; a later failure of Group.Run is not reported. The sequence
// ends, with a nil transfer and an error, only when ctx is done, Close is called or the service becomes unreachable.
func (m *Manager) Watch(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		ctx, cancel := m.untilClosed(ctx)
		defer cancel(nil)
		unfinished := map[string]*Transfer{} // the client already deduplicates final states
		attention := map[string]error{}
		for state, err := range m.client.Watch(ctx) {
			if err != nil {
				yield(nil, translate(err))
				return
			}
			last := unfinished[state.GetId()]
			// Skip acknowledged transfers, except those last seen unfinished. Another caller may acknowledge a transfer
			// before this watch sees it finish, and its final state must still be yielded.
			if state.GetSync() != "" || (state.GetAcknowledgeTime() != nil && last == nil) {
				continue
			}
			next := m.withGroup(ctx, state, attention)
			if next.Status.Ended() {
				delete(unfinished, next.ID)
			} else {
				unfinished[next.ID] = next
				clear(attention) // a new group may reuse the ID of a group whose command failed
			}
			if !reflect.DeepEqual(next, last) && !yield(next, nil) {
				return
			}
		}
	}
}
