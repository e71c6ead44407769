package godwit

import (
	"context"
	"iter"
	"reflect"
)

// Watch yields the present state of each transfer in Transfers, and then each new state, also of later transfers, over one
// connection. The error of a transfer is in Transfer.Err; a later failure of Group.Run is no new state. Only the context,
// Close or a lost service ends the sequence, with a nil transfer and an error.
func (m *Manager) Watch(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		ctx, cancel := m.untilClosed(ctx)
		defer cancel(nil)
		unfinished := map[string]*Transfer{} // package client repeats no final state
		attention := map[string]error{}
		for state, err := range m.client.Watch(ctx) {
			if err != nil {
				yield(nil, translate(err))
				return
			}
			last := unfinished[state.GetId()]
			// Another caller may acknowledge a transfer before this watch has seen its end, which must still be yielded.
			if state.GetSync() != "" || (state.GetAcknowledgeTime() != nil && last == nil) {
				continue
			}
			next := m.withGroup(ctx, state, attention)
			if next.Status.Ended() {
				delete(unfinished, next.ID)
			} else {
				unfinished[next.ID] = next
				clear(attention) // a new group may have the ID of one whose command has failed
			}
			if !reflect.DeepEqual(next, last) && !yield(next, nil) {
				return
			}
		}
	}
}
