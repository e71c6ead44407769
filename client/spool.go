package client

import (
	"context"
	"errors"
	"io"

	pb "godwit/protos/godwit/v1"
)

// spoolChunk is the number of source bytes in one message.
const spoolChunk = 256 << 10

// Spool sends the content of r to the server, which stores it as the source for a later upload with
// upload.spooled set. It returns the URL of the source and its size in bytes. Because r can be read
// only once, another server is tried only if no more than the first 256 KiB have been read.
func (c *Client) Spool(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	src := &spoolSource{r: r}
	first, err := src.read(make([]byte, spoolChunk))
	if err != nil {
		return "", 0, err
	}
	beginning := src.ended
	retry := newReconnect(c)
	for {
		res, err := spool(ctx, retry.next(), first, src)
		if err == nil {
			retry.ok()
			return res.GetUrl(), res.GetSize(), nil
		}
		failure := toError(ctx, err)
		src.ended = beginning
		if src.pastFirst || src.err != nil || !canRetry(failure, false) {
			return "", 0, failure
		}
		if round := retry.fail(failure); !round {
			continue
		}
		if final := retry.nextRound(ctx, failure); final != nil {
			return "", 0, final
		}
	}
}

func toError(ctx context.Context, err error) *Error {
	if failure, ok := errors.AsType[*Error](err); ok {
		return failure
	}
	return translate(ctx, "spool source", "", err)
}

// spoolSource delivers a source in pieces.
type spoolSource struct {
	r io.Reader
	// ended is set once the last piece has been read, and pastFirst once more than the first piece
	// has been read.
	ended, pastFirst bool
	err              *Error
}

func (s *spoolSource) read(into []byte) ([]byte, error) {
	n, err := io.ReadFull(s.r, into)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		s.ended = true
	case err != nil:
		s.err = &Error{Op: "spool source", Code: CodeInvalid, Message: "failed to read source", Err: err}
		return nil, s.err
	}
	return into[:n], nil
}

// spool makes one attempt. If the source fails, the stream is aborted, so that the server discards
// it.
func spool(ctx context.Context, s *server, first []byte, src *spoolSource) (*pb.SpoolSourceResponse, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream := s.method(&pb.SpoolSourceRequest{}).CallClientStream(ctx)
	piece := first
	buffer := make([]byte, len(first))
	for {
		if err := stream.Send(&message{&pb.SpoolSourceRequest{Data: piece}}); err != nil || src.ended {
			break // the response has the reason
		}
		src.pastFirst = true
		var err error
		if piece, err = src.read(buffer); err != nil {
			cancel()
			_, _ = stream.CloseAndReceive() // a canceled stream has no response
			return nil, err
		}
	}
	answer, err := stream.CloseAndReceive()
	if err != nil {
		return nil, err
	}
	return answer.Msg.Message.(*pb.SpoolSourceResponse), nil
}
