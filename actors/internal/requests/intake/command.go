package intake

import (
	"context"

	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Command applies a command event. If etag is set, the command is rejected unless etag is the
// transfer's current ETag.
func (in *Intake) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error) {
	switch ev := ev.(type) {
	case transfer.Purge:
		return in.purge(ctx, id, ev, etag)
	case transfer.Retry:
		if err := in.checkNotSuperseded(ctx, id); err != nil {
			return nil, err
		}
	case transfer.Update:
		if e := access.CheckNewURL(in.Access.Of(id), ev.Source); e != nil {
			return nil, e
		}
	}
	return in.Router.Command(ctx, id, ev, etag)
}

// checkNotSuperseded rejects a retry of a failed upload if another upload has since written the same file. This can
// happen because a failed transfer does not reserve its destination, and background transfers are retried
// automatically.
func (in *Intake) checkNotSuperseded(ctx context.Context, id string) error {
	rec, unread := in.Records.Read(ctx, id)
	if unread != nil {
		return nil // the command itself reports the error
	}
	failed := rec.State()
	q := sameDestination(failed)
	if q.Direction != request.Upload || q.Destination == "" || failed.Phase != transfer.PhaseFailed {
		return nil
	}
	q.Order = index.ByEnd
	q.After = index.CursorOf(failed, index.ByEnd)
	q.Statuses = []string{transfer.PhaseCompleted.Status()}
	newer, err := in.first(ctx, q, hasWritten)
	if newer == nil {
		return err
	}
	return errcode.Errorf(errcode.State, "transfer %s uploaded a newer file to this destination; to replace it, start a new upload", newer.State.Spec.ID)
}

// hasWritten reports whether a completed transfer produced its destination, rather than just skipping an existing file.
func hasWritten(s *transfer.State) bool {
	return !s.Skipped || s.Spec.IfExists != request.IfExistsSkip
}

func (in *Intake) purge(ctx context.Context, id string, ev transfer.Purge, etag string) (*record.View, error) {
	if err := groups.PreparePurge(ctx, in.Groups, in.Records, id); err != nil {
		return nil, err
	}
	view, err := in.Router.Command(ctx, id, ev, etag)
	if !ev.Named || !record.TransferAt(id).Unreadable(err) {
		return view, err
	}
	if err := record.Discard(ctx, in.Records.Records, record.TransferKey(id)); err != nil {
		return nil, err
	}
	_, _ = in.Router.Get(ctx, id) // makes the owner notice that the record is gone
	return record.Unusable(id, backend.AsError(err)), nil
}
