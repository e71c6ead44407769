package inspect

import (
	"context"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/request"
	"godwit/transfer/webpage"
)

// Versions up to 0.6.0 could save a web page in place of the requested file, sometimes without a warning.

// IsSuspicious reports whether the file written by a completed transfer may have the wrong content, in which case it
// cannot satisfy a repeated request.
func (in *Inspector) IsSuspicious(ctx context.Context, spec *request.Spec, done *transfer.State) bool {
	return done.HasContentWarning() || in.judgeSaved(ctx, spec, done) != webpage.Accept
}

// Disproves is like [Inspector.IsSuspicious], but requires definite evidence that the content is wrong. Only such
// evidence fails a repeated request that is not allowed to overwrite the file.
func (in *Inspector) Disproves(ctx context.Context, spec *request.Spec, done *transfer.State) bool {
	warning := done.Warning()
	return (warning != nil && warning.Code.DisprovesContent()) || in.judgeSaved(ctx, spec, done) == webpage.Refuse
}

func (in *Inspector) judgeSaved(ctx context.Context, spec *request.Spec, done *transfer.State) webpage.Result {
	if !done.Response.Page() {
		return webpage.Accept
	}
	return webpage.JudgeSaved(spec, done.Response, in.savedHead(ctx, spec))
}

// IsUnrecordedSuspicious is like Disproves, but for a file of the given size whose transfer record has expired. If the
// file is HTML, it queries the source to check whether HTML is expected.
func (in *Inspector) IsUnrecordedSuspicious(ctx context.Context, spec *request.Spec, size int64) bool {
	if size > webpage.MaxSize {
		return false
	}
	head := in.savedHead(ctx, spec)
	if !webpage.IsDocument(head) {
		return false
	}
	now, err := in.Inspect(ctx, *spec, content.Validator{}, 0)
	sendsFile := err == nil && !now.Response.Page() && now.Size != size
	return sendsFile || webpage.JudgeSaved(spec, now.Response, head) == webpage.Refuse
}

// savedHead returns the first bytes of the destination, or nil if it is unreadable or web page detection does not
// apply.
func (in *Inspector) savedHead(ctx context.Context, spec *request.Spec) []byte {
	if spec.Direction == request.Upload || !webpage.Applies(spec, "") {
		return nil
	}
	saved, _ := filecopy.ReadPrevious(ctx, in.Stores.For(ctx).DestinationStore(spec), backend.At(spec.Destination.URL()))
	return saved.Head
}
