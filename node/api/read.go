package api

import (
	"context"
	"errors"
	"io"

	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// readChunk is the maximum number of bytes in one message of a read. Each stream holds twice this
// amount in memory.
const readChunk = 256 << 10

// ReadTransfer streams the result from an offset, even while the result is still being written.
func (s *service) ReadTransfer(ctx context.Context, req *pb.ReadTransferRequest, stream godwitv1connect.TransferServiceReadTransferServerStream) error {
	id, e := transferID(ctx, req.GetId())
	if e != nil {
		return e
	}
	if req.GetOffset() < 0 {
		return errcode.FieldErrorf(errcode.SizeInvalid, "offset", "offset must not be negative")
	}
	body, err := s.Engine.Read(ctx, id, actors.ReadOptions{
		Offset:        req.GetOffset(),
		PausedTimeout: actors.NoTimeout,
	})
	if err != nil {
		return err
	}
	defer body.Close()
	// Each read is sent immediately, so that a follower sees bytes as they are written.
	buf := make([]byte, readChunk)
	for {
		n, err := body.Read(buf)
		if n > 0 {
			if sendErr := stream.Send(&pb.ReadTransferResponse{Data: buf[:n]}); sendErr != nil {
				return sendErr
			}
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}
