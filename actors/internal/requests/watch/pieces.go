package watch

import (
	"bytes"
	"context"
	"io"
	"time"

	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
)

// Readers of a random-access download request its data in small pieces from the node that is fetching it.

const (
	// minReadAhead and maxReadAhead limit how many bytes are fetched ahead of a reader.
	minReadAhead = 1 << 20
	maxReadAhead = 64 << 20
	// cancelTimeout is the timeout for notifying the fetching node that a reader was closed.
	cancelTimeout = time.Second
)

// nextPiece requests the bytes at Offset from the node that is running the download. It returns false if that node is
// unreachable or no longer runs it.
func (r *stream) nextPiece() (bool, error) {
	call := &clusterpb.PieceCall{Id: r.id, Reader: r.name, Offset: r.Offset}
	if inRow := r.Offset - r.first; inRow > 0 {
		call.Ahead = min(max(inRow, minReadAhead), maxReadAhead)
	}
	r.asked = r.fetchedBy
	res, err := r.hub.piece(r.ctx, r.asked, call)
	switch {
	case r.ctx.Err() != nil:
		return false, backend.AsError(context.Cause(r.ctx))
	case err != nil || res.GetIdle():
		return false, nil // the next state update names the current node
	case r.Tag != "" && r.Tag != res.GetTag():
		return false, changedContent(r.id)
	case len(res.GetData()) > 0:
		r.Tag = res.GetTag()
		r.body = io.NopCloser(bytes.NewReader(res.GetData()))
	}
	return true, nil
}

// cancelReadAhead notifies the fetching node that this reader no longer needs data.
func (r *stream) cancelReadAhead() {
	if r.asked == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.ctx), cancelTimeout)
	panics.Go(ctx, func() {
		defer cancel()
		_, _ = r.hub.piece(ctx, r.asked, &clusterpb.PieceCall{Id: r.id, Reader: r.name, Leaves: true}) // best effort: the read-ahead also expires
	})
}
