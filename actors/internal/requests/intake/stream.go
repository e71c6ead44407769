package intake

import (
	"context"
	"io"

	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Supply stores a stream's content and starts its transfer. size is in bytes, or negative if unknown. If reading r
// fails, the transfer keeps waiting for content.
func (in *Intake) Supply(ctx context.Context, id string, r io.Reader, size int64) (*record.View, error) {
	in.receiving.add(id)
	defer in.receiving.remove(id)
	view, err := in.Router.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	if e := view.State.CheckSupply(size); e != nil {
		return nil, e
	}
	supply, err := in.Spool.KeepStream(ctx, &view.State.Spec, r)
	if err != nil {
		return nil, err
	}
	view, err = in.Router.Command(ctx, id, supply, "")
	if err != nil && refusesContent(err) {
		in.Spool.Discard(ctx, supply.Source)
	}
	return view, err
}

// refusesContent reports whether err proves that the transfer did not accept the content.
func refusesContent(err error) bool {
	switch backend.AsError(err).Code {
	case errcode.State, errcode.NotFound, errcode.SizeExceeded, errcode.SizeShort, errcode.Presigned:
		return true
	}
	return false
}
