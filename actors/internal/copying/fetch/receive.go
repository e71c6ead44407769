package fetch

import (
	"cmp"
	"errors"
	"io"

	"godwit/transfer/errcode"
)

// Receive returns a reader for the first size bytes of the response saved by [Run.Keep]. Reads are counted and
// rate-limited as usual, and each count is passed to received. All errors are of type *errcode.Error.
func (r *Run) Receive(size int64, received func(n int64)) (io.ReadCloser, error) {
	resp := r.Take()
	if resp == nil {
		return nil, errcode.Errorf(errcode.Reset, "connection closed")
	}
	r.Connected(1)
	return &receiver{run: r, body: resp.Body, left: size, received: received}, nil
}

// receiver is the reader returned by [Run.Receive].
type receiver struct {
	run      *Run
	body     io.ReadCloser
	left     int64
	received func(n int64)
}

// Read implements io.Reader.
func (b *receiver) Read(p []byte) (int, error) {
	if b.left == 0 {
		return 0, io.EOF
	}
	r := b.run
	r.AwaitSource(1)
	n, err := b.body.Read(p[:r.step(int(min(int64(len(p)), b.left)), false)])
	r.AwaitSource(-1)
	b.left -= int64(n)
	r.ever.Add(int64(n))
	r.flight.Add(int64(n))
	r.wire.Add(int64(n))
	b.received(int64(n))
	err = cmp.Or(err, r.wait(n, false, nil))
	switch {
	case b.left == 0:
		return n, io.EOF
	case errors.Is(err, io.EOF):
		return n, errcode.Errorf(errcode.Reset, "response ended before the end of the file")
	case err != nil:
		return n, asError(err)
	}
	return n, nil
}

// Close implements io.Closer.
func (b *receiver) Close() error {
	b.run.flight.Store(0)
	return b.body.Close()
}
