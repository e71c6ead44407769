package fetch

import (
	"errors"
	"io"

	"godwit/transfer/errcode"
)

// Receive reads the kept response, which has the whole content, into buf. It calls received to
// count the bytes.
func (r *Run) Receive(buf []byte, received func(n int64)) *errcode.Error {
	resp := r.Take()
	if resp == nil {
		return errcode.Errorf(errcode.Reset, "the connection was closed")
	}
	defer func() { _ = resp.Body.Close() }()
	r.Connected(1)
	defer func() { r.flight.Store(0) }()
	for n := 0; n < len(buf); {
		r.AwaitSource(1)
		got, err := resp.Body.Read(buf[n : n+r.step(len(buf)-n, false)])
		r.AwaitSource(-1)
		n += got
		r.ever.Add(int64(got))
		r.flight.Add(int64(got))
		r.wire.Add(int64(got))
		received(int64(got))
		if waitErr := r.wait(got, false, nil); err == nil {
			err = waitErr
		}
		switch {
		case n == len(buf):
		case errors.Is(err, io.EOF):
			return errcode.Errorf(errcode.Reset, "the response ended before the end of the file")
		case err != nil:
			return asError(err)
		}
	}
	return nil
}
