package client

import (
	"context"
	"errors"
	"io"
	"time"

	pb "godwit/protos/godwit/v1"
)

// Read streams a transfer's result starting at the given byte offset. If the transfer is still running, the reader
// waits for more data. If the connection breaks, the reader resumes, on another server if necessary. It fails with
// "source.changed" if the transfer has restarted in the meantime, because the remaining bytes might not match those
// already read. The caller must close the reader. Its errors are of type *[Error].
func (c *Client) Read(ctx context.Context, id string, offset int64) io.ReadCloser {
	ctx, cancel := context.WithCancel(ctx)
	return &reader{
		c:        c,
		ctx:      ctx,
		cancel:   cancel,
		id:       id,
		offset:   offset,
		restarts: unknownRestarts,
		retry:    newReconnect(c),
	}
}

// unknownRestarts is the value of reader.restarts before the first successful read.
const unknownRestarts = -1

// unverifiedRestarts is stored in reader.restarts if the transfer's restart count could not be fetched. It never
// matches a real count, so the reader fails instead of resuming a broken stream whose content may have changed.
const unverifiedRestarts = -2

// reader implements io.ReadCloser. It is not safe for concurrent use.
type reader struct {
	c      *Client
	ctx    context.Context
	cancel context.CancelFunc
	id     string
	// offset is the position of buffered[0] in the content.
	offset   int64
	buffered []byte
	stream   *stream
	// verified is set once the current stream is known to deliver the same content as the previous
	// stream.
	verified bool
	// restarts is the transfer's restart count when reading began.
	restarts int32
	retry    *reconnect
	// err is a sticky error, returned by all subsequent calls to Read.
	err error
}

func (r *reader) Read(p []byte) (int, error) {
	for len(r.buffered) == 0 {
		if r.err != nil {
			return 0, r.err
		}
		if failure := r.receive(); failure != nil {
			r.closeStream()
			if final := r.retry.wait(r.ctx, failure); final != nil {
				r.err = final
			}
		}
	}
	n := copy(p, r.buffered)
	r.buffered = r.buffered[n:]
	r.offset += int64(n)
	return n, nil
}

// receive reads the next chunk, opening a stream if necessary.
func (r *reader) receive() *Error {
	if r.stream == nil {
		s, err := r.retry.next().send(r.ctx, &pb.ReadTransferRequest{Id: r.id, Offset: r.offset}, time.Time{})
		if err != nil {
			return r.failure(err)
		}
		r.stream = s
		r.verified = false
	}
	var response pb.ReadTransferResponse
	switch err := r.stream.receive(&response); {
	case errors.Is(err, io.EOF):
		r.err = io.EOF
		return nil
	case err != nil:
		return r.failure(err)
	}
	if !r.verified && len(response.GetData()) > 0 {
		if failure := r.verifyContent(); failure != nil {
			return failure
		}
	}
	r.retry.ok()
	r.buffered = response.GetData()
	return nil
}

// verifyContent checks that a new stream delivers the same content as the previous stream, by fetching the transfer's
// state from the stream's server. It runs after the first chunk arrives, so that the state is at least as recent as
// that chunk.
func (r *reader) verifyContent() *Error {
	at := r.c.servers[r.retry.at]
	answer, _, err := r.c.try(r.ctx, at, operation{}, &pb.GetTransferRequest{Id: r.id})
	if err != nil {
		failure := r.failure(err)
		if failure.Code != CodeAuth || r.restarts != unknownRestarts {
			return failure
		}
		// The token expired while the first stream was waiting for data, so the transfer's restart count cannot be
		// fetched. The open stream still works, so keep reading. Do not resume it if it breaks, because a restart could
		// not be detected.
		r.restarts = unverifiedRestarts
		r.verified = true
		return nil
	}
	now := answer.(*pb.Transfer).GetProgress().GetRestarts()
	if r.restarts != unknownRestarts && r.restarts != now {
		return restartedError(r.id)
	}
	r.restarts = now
	r.verified = true
	return nil
}

// failure converts err to an *Error. A content change is not retryable for the reader: the transfer may keep running,
// but the bytes already read belong to the old content.
func (r *reader) failure(err error) *Error {
	failure := translate(r.ctx, "read transfer", r.id, err)
	if failure.Code == codeOffset && r.restarts != unknownRestarts {
		return restartedError(r.id) // the content is shorter than what was already read
	}
	if failure.Code == codeSourceChanged {
		failure.Retryable = false
	}
	return failure
}

func restartedError(id string) *Error {
	return &Error{
		Op:      "read transfer",
		ID:      id,
		Code:    codeSourceChanged,
		Message: "transfer restarted while it was being read",
	}
}

func (r *reader) closeStream() {
	if r.stream != nil {
		r.stream.close()
		r.stream = nil
	}
}

// Close closes the stream. It always returns nil.
func (r *reader) Close() error {
	r.cancel()
	r.closeStream()
	return nil
}
