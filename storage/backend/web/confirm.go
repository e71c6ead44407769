package web

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"

	"github.com/cespare/xxhash/v2"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// maxHead is the number of bytes kept from the start of a body, for comparison with a shorter response.
const maxHead = 64 << 10

// fingerprint records the size, hash and first bytes of the data written to it.
type fingerprint struct {
	size int64
	hash *xxhash.Digest
	head []byte
}

// Write implements io.Writer.
func (f *fingerprint) Write(p []byte) (int, error) {
	f.size += int64(len(p))
	f.head = append(f.head, p[:min(len(p), maxHead-len(f.head))]...)
	return f.hash.Write(p)
}

// confirmingBody is a response body whose end is signaled only by closing the TLS connection. If the close_notify alert
// is missing, the server may have crashed or may simply never send one, so the request is repeated to find out which.
type confirmingBody struct {
	network.OpenEnded
	content fingerprint
	// end is called if the body ends without close_notify. It returns io.EOF to accept the body, or an error.
	end    func() error
	cancel context.CancelFunc
	err    error
}

// confirmEnd wraps the body of a response of unknown length so that it checks for truncation if the connection closes
// without close_notify.
func (c *Client) confirmEnd(ctx context.Context, req backend.Request, first hop, r *backend.Response) {
	body, ok := r.Body.(network.OpenEnded)
	if !ok {
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	first.observe = nil
	b := &confirmingBody{OpenEnded: body, content: fingerprint{hash: xxhash.New()}, cancel: cancel}
	b.end = func() error {
		switch c.compareWithRepetition(ctx, req, first, &b.content) {
		case endIsWhole:
			return io.EOF
		case endIsCut:
			return errcode.Errorf(errcode.Reset, "connection lost after %d bytes of a response of unknown length", b.content.size)
		default:
		}
		unconfirmed := errcode.Errorf(errcode.Protocol,
			"file may be incomplete: server sent no length and closed the connection without TLS close_notify; "+
				"download it with 'godwit get --checksum', or ask the server's operator to send Content-Length")
		if !req.AcceptUnconfirmed {
			return unconfirmed
		}
		r.Warning = unconfirmed
		return io.EOF
	}
	r.Body = b
}

// Read implements io.Reader.
func (b *confirmingBody) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.OpenEnded.Read(p)
	_, _ = b.content.Write(p[:n])        // hashes never fail
	if err == io.EOF && !b.Confirmed() { //nolint:errorlint // the error of a broken connection may wrap io.EOF
		err = b.end()
	}
	b.err = err
	return n, err
}

// Close implements io.Closer. It also cancels the confirmation request, if one is in progress.
func (b *confirmingBody) Close() error {
	b.cancel()
	return b.OpenEnded.Close()
}

// confirmResult indicates whether a repeated request showed the first response to be complete or truncated.
type confirmResult int

const (
	endIsUnknown confirmResult = iota
	endIsWhole
	endIsCut
)

// compareWithRepetition repeats a request, if that is safe, and compares the response with the content of
// the first response.
func (c *Client) compareWithRepetition(ctx context.Context, req backend.Request, first hop, content *fingerprint) confirmResult {
	if req.Method != http.MethodGet && req.Method != "PROPFIND" {
		return endIsUnknown
	}
	r, e := c.follow(ctx, &req, first)
	if e != nil && e.Code.Retryable() {
		return endIsCut // the server is failing
	}
	if e != nil {
		return endIsUnknown // the URL may be valid only once
	}
	defer r.Body.Close()
	second := &fingerprint{hash: xxhash.New()}
	if _, err := io.Copy(second, io.LimitReader(r.Body, content.size)); err != nil {
		return endIsCut
	}
	if second.hash.Sum64() == content.hash.Sum64() {
		more, err := io.CopyN(io.Discard, r.Body, 1)
		if more == 0 && errors.Is(err, io.EOF) && !errors.Is(err, &errcode.Error{Code: errcode.Reset}) {
			return endIsWhole
		}
		return endIsCut
	}
	if second.size < content.size && bytes.HasPrefix(content.head, second.head) {
		return endIsCut // the server truncates responses
	}
	// The content changes between requests, so it can't be compared. But if the server terminates this second response
	// properly, it would have done the same for the first, which must therefore have been truncated.
	body, isOpenEnded := r.Body.(network.OpenEnded)
	if !isOpenEnded {
		return endIsCut
	}
	if _, err := io.Copy(io.Discard, body); err != nil || body.Confirmed() {
		return endIsCut
	}
	return endIsUnknown
}
