package syncio

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// refusePage returns an error if a response of the source is a web page in place of the file. The
// response still delivers all its bytes afterwards.
func (t *task) refusePage(ctx context.Context, resp *backend.Response) error {
	if !t.source.scheme.OverHTTP() {
		return nil
	}
	got := t.source.version(resp.Info())
	check := filecopy.PageCheck{
		Spec: &request.Spec{
			Source:        t.source.at(t.Path).End,
			Destination:   t.destination.at(t.Path).End,
			ObjectHeaders: t.spec.Template.ObjectHeaders,
			Declared:      t.spec.Checksums[t.Path],
		},
		Listing:  webpage.CompareListing(t.listed, &got, resp.Validator.Encoding != ""),
		Previous: t.previous,
	}
	page, err := check.Judge(ctx, resp)
	if page.Verdict == webpage.Refuse {
		return page.Cause
	}
	return err
}

// refuseLargePage is [task.refusePage] for a file that a transfer will copy. A transfer does not
// know the listing, and would save a page that replaces nothing.
func (t *task) refuseLargePage(ctx context.Context) error {
	if !t.source.scheme.OverHTTP() {
		return nil
	}
	req := t.source.at(t.Path).Request()
	req.Length = webpage.HeadSize
	resp, err := t.source.backend.Open(ctx, req)
	t.noteOpened(err)
	if err != nil {
		return nil //nolint:nilerr // the transfer handles it, and the server may refuse only ranges
	}
	defer func() { _ = resp.Body.Close() }()
	return t.refusePage(ctx, resp)
}

// previous describes the file that the entry would replace.
func (t *task) previous(ctx context.Context) (webpage.Previous, error) {
	if t.Destination == nil || t.Destination.Kind != content.Regular {
		return webpage.Previous{}, nil
	}
	previous, err := filecopy.ReadPrevious(ctx, t.destination.backend, t.destination.at(t.Path))
	if err != nil && !isRefused(err) {
		return previous, err
	}
	return previous, nil
}
