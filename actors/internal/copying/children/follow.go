package children

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/transfer"
)

// Follow calls ended once for each transfer when it finishes, with a nil state if the transfer does not exist. Follow
// returns after the last call or when ctx is done.
func (t *Transfers) Follow(ctx context.Context, ids []string, ended func(id string, end *transfer.State)) {
	open := map[string]bool{}
	for _, id := range ids {
		open[id] = true
	}
	if len(open) == 0 {
		return
	}
	_ = retry.Do(ctx, retry.Soon(retry.Forever, nil, t.Random), func() error { // fails only when ctx is done
		err := t.watch(ctx, slices.Sorted(maps.Keys(open)), func(view *record.View) {
			if id := view.State.Spec.ID; view.State.Phase.Terminal() && open[id] && !record.IsUnserved(view.State.Err) {
				delete(open, id)
				ended(id, &view.State)
			}
		})
		if err != nil && ctx.Err() == nil {
			for _, id := range t.Missing(ctx, slices.Sorted(maps.Keys(open))) {
				delete(open, id)
				ended(id, nil)
			}
		}
		if len(open) > 0 {
			return errors.New("watch closed before the transfers finished")
		}
		return nil
	})
}

// Missing returns the transfers that do not exist.
func (t *Transfers) Missing(ctx context.Context, ids []string) []string {
	missing := make([]string, len(ids))
	panics.ForEach(ctx, parallel, ids, func(i int, id string) {
		err := t.Repeat(ctx, func() error {
			_, err := t.Engine.Get(ctx, id)
			return err
		})
		if err != nil && !isTransient(err) {
			missing[i] = id
		}
	})
	return slices.DeleteFunc(missing, func(id string) bool { return id == "" })
}

// awaitEnd waits for a transfer to finish, calling changed on each state change, and returns the final state.
func (t *Transfers) awaitEnd(ctx context.Context, id string, changed func(*record.View)) (*transfer.State, error) {
	var last *transfer.State
	err := t.watch(ctx, []string{id}, func(view *record.View) {
		last = &view.State
		changed(view)
	})
	if err != nil {
		return nil, err
	}
	if last != nil && record.IsUnserved(last.Err) {
		return nil, last.Err
	}
	return last, nil
}

// watch calls changed on each state change of the given transfers until all of them finish. ids must not be empty.
func (t *Transfers) watch(ctx context.Context, ids []string, changed func(*record.View)) error {
	w := t.Engine.Watch(ids)
	defer w.Close()
	for {
		view, err := w.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		changed(view)
	}
}
