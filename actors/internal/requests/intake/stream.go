package intake

import (
	"context"
	"io"

	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// Supply stores the content of a stream and starts its transfer. The size is in bytes, and negative if it is
// unknown. If r fails, the transfer keeps waiting for content.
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

// refusesContent reports whether an error proves that the transfer has not taken the content.
func refusesContent(err error) bool {
	switch backend.AsError(err).Code {
	case errcode.State, errcode.NotFound, errcode.SizeExceeded, errcode.SizeShort, errcode.Presigned:
		return true
	}
	return false
}
