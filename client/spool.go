package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"

	pb "godwit/protos/godwit/v1"
)

// spoolChunk is the number of source bytes in one message.
const spoolChunk = 256 << 10

// spoolKeepAlive is how often an empty message is sent while the source is slow. Servers close a stream that is idle
// for 30 seconds, and proxies have similar limits.
const spoolKeepAlive = 10 * time.Second

// Spool uploads the content of r to the server, which stores it for use as the source of a later upload with
// upload.spooled set. It returns the source URL and the size in bytes. Because r cannot be rewound, Spool fails over to
// another server only while it has read no more than the first 256 KiB. Reads from r may block indefinitely.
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
		if src.pastFirst || src.err != nil {
			return "", 0, failure
		}
		if final := retry.failOver(ctx, failure); final != nil {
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

// spoolSource reads a source in chunks.
type spoolSource struct {
	r io.Reader
	// ended is set once the last chunk has been read. pastFirst is set once more than one chunk has been read, after
	// which the upload can no longer fail over to another server.
	ended, pastFirst bool
	err              *Error
}

func (s *spoolSource) read(into []byte) ([]byte, error) {
	// io.ReadFull cannot distinguish a short final chunk from a source that fails with io.ErrUnexpectedEOF.
	var n int
	var err error
	for n < len(into) && err == nil {
		var read int
		read, err = s.r.Read(into[n:])
		n += read
	}
	switch {
	case errors.Is(err, io.EOF):
		s.ended = true
	case err != nil:
		s.err = &Error{Op: "spool source", Code: CodeInvalid, Message: "failed to read source", Err: err}
		return nil, s.err
	}
	return into[:n], nil
}

// spool makes one upload attempt. If reading the source fails, it aborts the stream so that the server discards the
// data.
func spool(ctx context.Context, s *server, first []byte, src *spoolSource) (*pb.SpoolSourceResponse, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, info := connect.NewClientContext(ctx)
	opened, err := s.binary.CallClientStream(ctx, specOf(methodOf(&pb.SpoolSourceRequest{})))
	if err != nil {
		return nil, err
	}
	stream := &stream{ClientStream: opened, server: s, info: info}
	defer stream.close()
	piece := first
	buffer := make([]byte, len(first))
	for {
		if err := stream.Send(&pb.SpoolSourceRequest{Data: piece}); err != nil || src.ended {
			break // receive reports any error
		}
		src.pastFirst = true
		stop := keepAlive(stream)
		piece, err = src.read(buffer)
		stop()
		if err != nil {
			cancel()
			_ = stream.CloseSend() // ends the request body; see abortingStreams
			return nil, err
		}
	}
	_ = stream.CloseSend() // receive reports any error
	answer := &pb.SpoolSourceResponse{}
	return answer, stream.receive(answer)
}

// abortingStreams ends the body of a canceled stream with an error. Connect always ends it with [io.EOF], which can
// reach the server before the cancellation does. The server would then keep the truncated content.
type abortingStreams struct{ next connecthttp.HTTPClient }

func (a abortingStreams) Do(r *http.Request) (*http.Response, error) {
	if r.ContentLength < 0 {
		r.Body = abortingBody{ReadCloser: r.Body, ctx: r.Context()}
	}
	return a.next.Do(r)
}

type abortingBody struct {
	io.ReadCloser
	ctx context.Context
}

func (b abortingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) && b.ctx.Err() != nil {
		return n, b.ctx.Err()
	}
	return n, err
}

// keepAlive periodically sends empty messages on stream. The caller must not use stream until stop returns.
func keepAlive(stream connect.ClientStream) (stop func()) {
	stopped := make(chan struct{})
	var sender sync.WaitGroup
	sender.Go(func() {
		for {
			select {
			case <-stopped:
				return
			case <-time.After(spoolKeepAlive):
				_ = stream.Send(&pb.SpoolSourceRequest{}) // the next Send reports any error
			}
		}
	})
	return func() {
		close(stopped)
		sender.Wait()
	}
}
