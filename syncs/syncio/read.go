package syncio

import (
	"cmp"
	"context"

	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// reader opens an entry's files, and determines why a source cannot be read.
type reader struct {
	*page
	attempt  *attempt
	preparer *preparer
	relister *relister
	// transferred is [Hooks.Transferred].
	transferred func(ctx context.Context, n int) error
	// whole is set if the server reported the wrong size for the source, so the file must be read to the end regardless
	// of its reported size.
	whole bool
	// copying is set while the source is being opened for copying.
	copying bool
	// described is the version that the server reported just before the last attempt to open the source. It is nil
	// unless the server may delete files on read.
	described *content.Version
}

// openSource opens the entry's source, applying the hooks and the declared checksum.
func (r *reader) openSource(ctx context.Context, e *plan.Entry) (*filetree.File, error) {
	if held := r.attempt.item.Held(); held != nil {
		return held, nil
	}
	f, err := r.openWhenReady(ctx, e)
	if err != nil {
		return nil, err
	}
	f.Declared = r.spec.Checksums[e.Path]
	if r.transferred != nil {
		f.Transferred = func(n int) error { return filework.Stop(r.transferred(ctx, n)) }
	}
	if err := cmp.Or(r.expected(e).Check(ctx, f), r.checkCurrent(e, f.Info())); err != nil {
		f.Close()
		return nil, err
	}
	if r.described != nil {
		return r.attempt.item.Hold(f)
	}
	return f, nil
}

// readSource reads the source to its end.
func (r *reader) readSource(ctx context.Context, e *plan.Entry) (filetree.Digest, error) {
	f, err := r.openSource(ctx, e)
	if err != nil {
		return filetree.Digest{}, err
	}
	return f.Drain()
}

// readDestination is like readSource for the destination.
func (r *reader) readDestination(ctx context.Context, path string, size int64) (filetree.Digest, error) {
	f, err := r.destination.OpenListed(ctx, path, size)
	if err != nil {
		return filetree.Digest{}, err
	}
	return f.Drain()
}

// openDestination opens the destination. Reading it from a server counts towards the rate limit.
func (r *reader) openDestination(ctx context.Context, e *plan.Entry) (*filetree.File, error) {
	f, err := r.destination.OpenListed(ctx, e.Path, cmp.Or(e.Destination, e.Source).Size)
	if err == nil && r.destination.Local == nil && r.transferred != nil {
		f.Transferred = func(n int) error { return filework.Stop(r.transferred(ctx, n)) }
	}
	return f, err
}
