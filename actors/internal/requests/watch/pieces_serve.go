package watch

import (
	"context"
	"io"
	"time"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/sharding/router"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// A reader of a random-access download requests pieces of the content from the node that is running the download. The
// requests tell that node which data to fetch first, and let it deliver data that is not yet listed in the transfer's
// record.

const (
	// pieceSize is the maximum number of bytes returned for a single piece request.
	pieceSize = 256 << 10
	// pieceTimeout is how long a request waits for data before it is retried.
	pieceTimeout = time.Second
)

// piece requests bytes of a download from the node that fetches it.
func (h *Hub) piece(ctx context.Context, node string, call *clusterpb.PieceCall) (*clusterpb.PieceResult, error) {
	if node == h.cfg.Node {
		return h.ServePiece(ctx, call)
	}
	to, err := h.cfg.Cluster.Member(node)
	if err != nil {
		return nil, err
	}
	res := &clusterpb.PieceResult{}
	return res, h.cfg.Cluster.Call(ctx, to, router.KindPiece, call, res)
}

// ServePiece handles a request for a piece of a download on this node.
func (h *Hub) ServePiece(ctx context.Context, c *clusterpb.PieceCall) (*clusterpb.PieceResult, error) {
	if c.GetLeaves() {
		h.cfg.Readers.Leave(c.GetId(), c.GetReader())
		return &clusterpb.PieceResult{}, nil
	}
	wait, cancel := context.WithTimeout(ctx, pieceTimeout)
	defer cancel()
	request := fetch.ReadRequest{Reader: c.GetReader(), Offset: c.GetOffset(), Ahead: c.GetAhead()}
	if data, gen := h.cfg.Readers.ReadDirect(wait, c.GetId(), request); gen != nil {
		return &clusterpb.PieceResult{Tag: tagOf(gen), Data: data}, nil
	}
	end, gen := h.cfg.Readers.Await(wait, c.GetId(), request)
	if gen == nil {
		return &clusterpb.PieceResult{Idle: true}, nil
	}
	res := &clusterpb.PieceResult{Tag: tagOf(gen)}
	if end == 0 {
		return res, nil
	}
	body, err := h.cfg.Stores.At(place.FileURL(gen.Upload.Name)).ReadBack(ctx, backend.Upload(gen.Upload), end)
	if storage.KindOf(err) == backend.ErrNoUpload {
		return &clusterpb.PieceResult{Idle: true}, nil // just published or removed
	}
	if err != nil {
		return nil, backend.AsError(err)
	}
	defer func() { _ = body.Close() }()
	if err := backend.Skip(body, c.GetOffset()); err != nil {
		return nil, backend.AsError(err)
	}
	res.Data = make([]byte, min(end-c.GetOffset(), pieceSize))
	if _, err := io.ReadFull(body, res.Data); err != nil {
		return nil, errcode.Errorf(errcode.StoreCorrupt, "partial file is shorter than expected")
	}
	return res, nil
}
