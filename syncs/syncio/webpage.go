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
	if err := r.expected(e).RefusePage(ctx, resp); err != nil {
		return err
	}
	return r.checkCurrent(e, resp.Info())
}

// checkCurrent returns an error if a web server's response describes an older file than its listing.
func (r *reader) checkCurrent(e *plan.Entry, info backend.Info) error {
	if info.Decoded || info.Validator.Encoding != "" { // the listing may show the compressed or the uncompressed size
		e.ListedSize = nil
		return nil
	}
	if !r.source.Scheme.OverHTTP() || r.source.Scheme.HasBuckets() || r.attempt.listed == nil {
		return nil
	}
	return plan.CheckCurrent(r.attempt.listed, new(r.source.Version(info)), e.Synced)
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
