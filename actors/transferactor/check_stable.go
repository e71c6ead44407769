package transferactor

import (
	"context"
	"fmt"
	"time"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
)

// stabilityCheck returns a function to call with the response to PrepareMove. The function returns that response,
// unless the move would go ahead although its source may still be changing.
func (t *transferActor) stabilityCheck(src filemove.File) func(context.Context, transfer.Event) transfer.Event {
	stability := t.state.Spec.Stability()
	observed := t.state.ObservedVersion
	stableAt := t.state.StableAt
	return func(ctx context.Context, next transfer.Event) transfer.Event {
		prepared, _ := next.(transfer.MovePrepared)
		_, renames := next.(transfer.RenamePlanned)
		if stability.Period == 0 || prepared.Err != nil || (renames && stability.ByAge) {
			return next
		}
		info, err := src.Backend.Stat(ctx, src.At)
		if backend.IsMissing(err) {
			return next // the move reports it
		}
		v := info.Version()
		var age time.Duration
		if err == nil && stability.ByAge {
			age, err = filemove.Age(ctx, src, &v)
		}
		version := fmt.Sprint(v.Size, v.ModTime.UnixNano(), v.ETag)
		switch {
		case err != nil:
			return transfer.MovePrepared{Err: backend.AsError(err)}
		case age >= stability.Period, version == observed && !time.Now().Before(stableAt):
			return next
		}
		return transfer.SourceFresh{Version: version, Wait: stability.Period - age}
	}
}
