package intake

import (
	"context"

	"godwit/actors/internal/requests/access"
	"godwit/actors/internal/requests/groups"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer"
)

// Command applies a command event. If etag is set, the command is rejected unless etag is the
// transfer's current ETag.
func (in *Intake) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.Snapshot, error) {
	switch ev := ev.(type) {
	case transfer.Purge:
		return in.purge(ctx, id, ev, etag)
	case transfer.Update:
		if e := access.CheckNewURL(in.Access.Of(id), ev.Source); e != nil {
			return nil, e
		}
	}
	return in.Router.Command(ctx, id, ev, etag)
}

func (in *Intake) purge(ctx context.Context, id string, ev transfer.Purge, etag string) (*record.Snapshot, error) {
	if err := groups.CheckPurge(ctx, in.Groups, id); err != nil {
		return nil, err
	}
	snap, err := in.Router.Command(ctx, id, ev, etag)
	if !ev.Named || !record.TransferAt(id).Unreadable(err) {
		return snap, err
	}
	if err := record.Discard(ctx, in.Records.Records, record.TransferKey(id)); err != nil {
		return nil, err
	}
	_, _ = in.Router.Get(ctx, id) // makes the owner notice that the record is gone
	return record.Unusable(id, backend.AsError(err)), nil
}
