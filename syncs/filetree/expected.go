package filetree

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// Expected describes the file that was requested from a source. It is used to detect when a web server sends something
// else instead.
type Expected struct {
	From, To *Tree
	Path     string
	// Spec holds the declared checksums and the headers for the copy.
	Spec *plan.Spec
	// Listed is the version from the listing, and Version is the most precise version known.
	Listed, Version *content.Version
	// Replaced is the version at the destination, or nil.
	Replaced *content.Version
}

// KnownSize returns the size that the file is expected to have; see [backend.Request.KnownSize]. If the listing has no
// size, it uses the size of the existing copy. A compressed response of that size shows that the file was previously
// copied without being decompressed.
func (e *Expected) KnownSize() int64 {
	if e.Version.Size < 0 && e.Replaced != nil {
		return e.Replaced.Size
	}
	return e.Version.Size
}

// Check returns an error if f cannot be the expected file. It does not consume f's content.
func (e *Expected) Check(ctx context.Context, f *File) error {
	if err := e.RefusePage(ctx, f.Response); err != nil {
		return err
	}
	return e.checkSize(f)
}

// RefusePage returns an error if the source responded with a web page instead of the file. It does not consume the
// response body.
func (e *Expected) RefusePage(ctx context.Context, resp *backend.Response) error {
	if !e.From.Scheme.OverHTTP() {
		return nil
	}
	got := e.From.Version(resp.Info())
	check := filecopy.PageCheck{
		Spec: &request.Spec{
			Source:        e.From.At(e.Path).End,
			Destination:   e.To.At(e.Path).End,
			ObjectHeaders: e.Spec.Template.ObjectHeaders,
		},
		Listing:  webpage.CompareListing(e.Listed, &got, resp.Validator.Encoding != "" && got.Size != e.Listed.Size),
		Previous: e.previous,
	}
	check.Spec.Declare(e.Spec.Checksums[e.Path])
	refusal, err := check.Judge(ctx, resp)
	if refusal != nil {
		return refusal
	}
	return err
}

// previous reads the destination file that the copy would replace, to help decide whether the source sent a web page
// instead of the real file.
func (e *Expected) previous(ctx context.Context) (webpage.Previous, error) {
	if e.Replaced == nil || e.Replaced.Kind != content.Regular {
		return webpage.Previous{}, nil
	}
	previous, err := filecopy.ReadPrevious(ctx, e.To.Backend, e.To.At(e.Path))
	if err != nil && !IsRefused(err) {
		return previous, err
	}
	return previous, nil
}

// checkSize rejects a web server response that has the listed time or ETag but a different size. A file that merely
// changed after it was listed has a different time or ETag, and is accepted, unless it may only grow and is smaller.
func (e *Expected) checkSize(f *File) error {
	listed := e.Version
	got := &f.Version
	encoded := f.Validator.Encoding != ""
	if size := max(f.Size, f.ReportedSize); f.growing && !encoded && f.Size >= 0 && size < listed.Size {
		return errcode.Shrunk(listed.Size, size)
	}
	otherSize := content.SizesDiffer(listed.Size, got.Size)
	if !e.From.Scheme.OverHTTP() || encoded || !otherSize {
		return nil
	}
	mayHaveSameTime := got.ModTime.IsZero() || listed.SameTime(got)
	if got.ETag == listed.ETag && mayHaveSameTime {
		return errcode.Errorf(errcode.SourceChanged, "size mismatch: server listed %d bytes but sent %d", listed.Size, got.Size)
	}
	return nil
}
