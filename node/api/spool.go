package api

import (
	"cmp"
	"context"
	"errors"
	"io"

	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// maxSpooled is the maximum number of bytes that one call can spool.
const maxSpooled = 1 << 40

// Spooler stores content for later upload. Spool reads r until EOF and returns the source URL of the stored content and
// its size in bytes. Its errors are like those of [Engine]; an error from r is wrapped.
type Spooler interface {
	Spool(ctx context.Context, r io.Reader) (url string, size int64, err error)
}

func (s *service) SpoolSource(ctx context.Context, stream godwitv1connect.TransferServiceSpoolSourceServerStream) (*pb.SpoolSourceResponse, error) {
	content := &spooled{stream: stream}
	url, size, err := s.Spooler.Spool(ctx, content)
	if err = cmp.Or(content.err, err); err != nil {
		return nil, err
	}
	return &pb.SpoolSourceResponse{Url: url, Size: size}, nil
}

// spooled reads the messages of a call as one stream of bytes. It holds one message at a time.
type spooled struct {
	stream godwitv1connect.TransferServiceSpoolSourceServerStream
	rest   []byte
	size   int64
	// err is the error that interrupted the content.
	err error
}

// Read implements [io.Reader].
func (r *spooled) Read(p []byte) (int, error) {
	for len(r.rest) == 0 && r.err == nil {
		req, err := r.stream.Receive()
		switch {
		case errors.Is(err, io.EOF):
			return 0, io.EOF
		case err != nil:
			r.err = broken(err)
		default:
			r.take(req.GetData())
		}
	}
	if r.err != nil {
		return 0, r.err
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (r *spooled) take(data []byte) {
	r.rest = data
	r.size += int64(len(data))
	if r.size > maxSpooled {
		r.err = errSpoolLimit()
	}
}

func errSpoolLimit() error {
	return errcode.Errorf(errcode.TooLarge, "upload exceeds the spool limit of %d bytes", int64(maxSpooled))
}

// broken returns why a client stream ended prematurely.
func broken(err error) error {
	if known, ok := errors.AsType[*errcode.Error](err); ok {
		return known
	}
	return &errcode.Error{Code: errcode.JSON, Message: "request body was truncated or timed out", Err: err}
}
