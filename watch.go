package godwit

import (
	"context"
	"iter"
	"reflect"
)

// Watch yields the present state of each transfer in Transfers, and then each new state, also of transfers that start
// later. It needs one connection for all of them. The error of a transfer is in Transfer.Err. The sequence continues
// when all have ended: only the context, Close or a lost service ends it, with a nil transfer and an error.
func (m *Manager) Watch(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		ctx, cancel := m.untilClosed(ctx)
		defer cancel(nil)
		unfinished := map[string]*Transfer{} // package client repeats no final state
		for state, err := range m.client.Watch(ctx) {
			if err != nil {
				yield(nil, translate(err))
				return
			}
			next := m.snapshot(state)
			isNew := !reflect.DeepEqual(next, unfinished[next.ID])
			unfinished[next.ID] = next
			if next.Status.Ended() {
				delete(unfinished, next.ID)
			}
			isListed := state.GetSync() == "" && state.GetAcknowledgeTime() == nil
			if isNew && isListed && !yield(next, nil) {
				return
			}
		}
	}
}
