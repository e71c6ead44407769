package intake

import (
	"context"

	"godwit/actors/internal/access"
	"godwit/actors/internal/groupactor"
	"godwit/actors/record"
	"godwit/transfer"
)

// Command applies a command event. If etag is set, the command is rejected unless etag is the
// transfer's current ETag.
func (in *Intake) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.Snapshot, error) {
	switch ev := ev.(type) {
	case transfer.Purge:
		if err := groupactor.CheckPurge(ctx, in.Groups, id); err != nil {
			return nil, err
		}
	case transfer.Update:
		if e := access.CheckNewURL(in.Access.Of(id), ev.Source); e != nil {
			return nil, e
		}
	}
	return in.Router.Command(ctx, id, ev, etag)
}
