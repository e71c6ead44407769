package syncio

import (
	"bytes"
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// refusePage gathers the input of [webpage.Judge] for an opened source, and returns an error if the
// response is a web page in place of the file. The reader still delivers all its bytes afterwards.
func (t *task) refusePage(ctx context.Context, r *reader) error {
	if !t.source.scheme.OverHTTP() {
		return nil
	}
	spec := &request.Spec{
		Source:        place.End{Place: t.source.at(t.Path).Place, Headers: t.source.folder.Headers},
		Destination:   place.EndAt(t.destination.at(t.Path).URL()),
		ObjectHeaders: t.spec.Template.ObjectHeaders,
		Declared:      t.spec.Checksums[t.Path],
	}
	if !webpage.Applies(spec, r.metadata.ContentType) {
		return nil
	}
	head, err := r.peek()
	if err != nil {
		return err
	}
	response := webpage.Content{Type: r.metadata.ContentType, Head: head, Listing: compareWithListing(t.listed, r)}
	verdict, refusal := webpage.Judge(spec, response, nil)
	if verdict == webpage.NeedsPrevious {
		previous, err := t.previous(ctx)
		if err != nil {
			return err
		}
		verdict, refusal = webpage.Judge(spec, response, &previous)
	}
	if verdict == webpage.Refuse {
		return refusal
	}
	return nil
}

// refuseLargePage is [task.refusePage] for a file that a transfer will copy. A transfer does not
// know the listing, and would save a page that replaces nothing.
func (t *task) refuseLargePage(ctx context.Context) error {
	if !t.source.scheme.OverHTTP() {
		return nil
	}
	req := t.source.at(t.Path).Request()
	req.Length = webpage.HeadSize
	r, err := t.source.request(ctx, req)
	if err != nil {
		return nil //nolint:nilerr // the transfer handles it, and the server may refuse only ranges
	}
	defer r.close()
	return t.refusePage(ctx, r)
}

// compareWithListing reports what the listed version of a file says about a response.
func compareWithListing(listed *content.Version, r *reader) webpage.Listing {
	got := &r.version
	sized := got.Size >= 0 && !r.encoded
	otherTime := exact(listed) && !listed.ModTime.IsZero() && !got.ModTime.IsZero() && !sameTime(listed, got)
	switch {
	case listed.Size < 0:
		return webpage.Listed
	case sized && got.Size != listed.Size:
		return webpage.ListedOtherwise
	case otherTime:
		return webpage.Listed
	case sized, sameTime(listed, got):
		return webpage.ListedAlike
	case got.ModTime.IsZero(): // a generated page has neither a size nor a time
		return webpage.ListedOtherwise
	}
	return webpage.Listed
}

// previous describes the file that the entry would replace.
func (t *task) previous(ctx context.Context) (webpage.Previous, error) {
	if t.Destination == nil || t.Destination.Kind != content.Regular {
		return webpage.Previous{}, nil
	}
	var head []byte
	r, err := t.destination.open(ctx, t.Path, false)
	if err == nil {
		defer r.close()
		head, err = r.peek()
	}
	switch {
	case err == nil:
		return webpage.Previous{Exists: true, Content: webpage.Content{Head: head}}, nil
	case isMissing(err):
		return webpage.Previous{}, nil
	case isRefused(err):
		return webpage.Previous{Exists: true, Unreadable: true}, nil
	}
	return webpage.Previous{}, err
}

// isRefused reports whether an error concerns only one file, and another attempt would not help.
func isRefused(err error) bool {
	return !StopsRun(backend.AsError(err))
}

// peek returns the first bytes of the content, decompressed if they are encoded, without consuming
// them. It must be called before the first Read.
func (r *reader) peek() ([]byte, error) {
	head, err := io.ReadAll(io.LimitReader(r.body, webpage.HeadSize))
	if err != nil {
		return nil, err
	}
	var all io.Reader = bytes.NewReader(head)
	if len(head) == webpage.HeadSize {
		all = io.MultiReader(all, r.body)
	}
	r.body = struct {
		io.Reader
		io.Closer
	}{all, r.body}
	if r.encoded {
		return webpage.Inflate(head), nil
	}
	return head, nil
}
