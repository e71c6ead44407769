package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/webpage"
)

// refuseLargePage uses [filetree.Expected.RefusePage] to check that the server is not sending a web page in place of a
// large file. The transfer that copies the file cannot do this itself: it has no access to the listing, and would
// accept a web page if the file name has no extension.
func (r *reader) refuseLargePage(ctx context.Context, e *plan.Entry) error {
	if !r.source.Scheme.OverHTTP() {
		return nil
	}
	req := r.source.At(e.Path).Request()
	req.Length = webpage.HeadSize
	req.KnownSize = e.Source.Size
	resp, err := r.source.Backend.Open(ctx, req)
	r.noteOpened(e, err)
	if err != nil {
		return nil //nolint:nilerr // the transfer handles it, and the server may refuse only ranges
	}
	defer func() { _ = resp.Body.Close() }()
	noteEncoding(e, resp.Info())
	return r.expected(e).RefusePage(ctx, resp)
}

// noteEncoding disables the size check for a compressed response, because the listing may show either the compressed or
// the uncompressed size.
func noteEncoding(e *plan.Entry, info backend.Info) {
	if info.Decoded || info.Validator.Encoding != "" {
		e.SizeCheck = nil
	}
}

func (r *reader) expected(e *plan.Entry) *filetree.Expected {
	return &filetree.Expected{
		From:     r.source.Tree,
		To:       r.destination.Tree,
		Path:     e.Path,
		Spec:     r.spec,
		Listed:   r.attempt.listed,
		Version:  e.Source,
		Replaced: e.Destination,
	}
}
