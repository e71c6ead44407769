package api

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"

	"godwit/actors/record"
	"godwit/node/api/apigate"
	"godwit/node/api/translate"
	"godwit/transfer/errcode"
)

// Streams handles transfers whose content is sent by the client. Its errors are like those of [Engine].
type Streams interface {
	// NewSpoolURL returns the source URL for a new stream.
	NewSpoolURL(ctx context.Context) (string, *errcode.Error)
	// Supply stores the content of a stream and starts its transfer. The size is in bytes, or -1.
	Supply(ctx context.Context, id string, r io.Reader, size int64) (*record.View, error)
}

// putContent receives the content of a stream. It responds once the content is durable.
func (s *service) putContent(w http.ResponseWriter, r *http.Request) {
	ctx := r.Context()
	id, e := transferID(ctx, r.PathValue("id"))
	if e != nil {
		s.refuseContent(ctx, w, r, id, e)
		return
	}
	response, err := s.supply(w, r, id)
	if err != nil {
		s.refuseContent(ctx, w, r, id, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusAccepted)
	_, _ = w.Write(response)
}

// supply stores the request body as a transfer's content, and returns the transfer as JSON.
func (s *service) supply(w http.ResponseWriter, r *http.Request, id string) ([]byte, error) {
	if r.ContentLength > maxSpooled {
		return nil, errSpoolLimit()
	}
	body, e := apigate.ContentBody(w, r)
	if e != nil {
		return nil, e
	}
	digests, e := sentDigests(r.Header)
	if e != nil {
		return nil, e
	}
	content := &sentContent{body: body, digests: digests}
	view, err := s.Streams.Supply(r.Context(), id, content, r.ContentLength)
	if err != nil {
		return nil, cmp.Or(content.err, err)
	}
	return translate.EncodeJSON(translate.ToMessage(view))
}

// errBodyCut reports a truncated request body. It must not wrap io.ErrUnexpectedEOF, which callers of io.ReadFull treat
// as a normal end of data.
var errBodyCut = errcode.Errorf(errcode.Reset, "request body was truncated or timed out; send the content again")

// sentContent limits the size of a request body and verifies its digests. It keeps the first error.
type sentContent struct {
	body    io.Reader
	digests map[string]sentDigest
	size    int64
	err     error
}

// Read implements [io.Reader].
func (c *sentContent) Read(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.body.Read(p)
	c.size += int64(n)
	for _, d := range c.digests {
		_, _ = d.Write(p[:n]) // never fails
	}
	switch {
	case c.size > maxSpooled:
		c.err = errSpoolLimit()
	case errors.Is(err, io.EOF):
		for _, d := range c.digests {
			c.err = cmp.Or(c.err, d.verify())
		}
	case err != nil:
		c.err = errBodyCut
	}
	return n, cmp.Or(c.err, err)
}
