package filemove

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Two moves in opposite directions each take the other's source for their copy. Each therefore first shows
// that its source is leaving, and only then looks for its copy, so that at least one of them stops. A file
// shows it by being set aside, and an object by a marker.

// ErrCopyLost is the cause of the error for a source that was kept because it no longer has a copy.
var ErrCopyLost = errors.New("the copy is lost")

func errCopyLost() *errcode.Error {
	e := errcode.Errorf(errcode.NotRemoved, "the source was kept, because its copy has since been removed or changed; "+
		"repeat the command, with --if-exists overwrite to replace a changed copy")
	e.Err = ErrCopyLost
	return e
}

// RemoveDuplicate is like [Remove], but keeps the source unless src.Copy still exists. The argument existed
// reports that the name of the copy may have been in use before the move. Only then is a marker worth its cost.
func RemoveDuplicate(ctx context.Context, src Copied, existed bool) error {
	whole := src
	if !existed && src.HasCRC64 && src.Copy.At.Scheme().IsStore() {
		src.Copy = File{} // saves a request; a file server may have hidden a link to the source
	}
	if existed && src.At.Scheme().HasBuckets() {
		marker := src.leavingMarker()
		defer func() { _ = removeMarker(ctx, marker) }() // it stays only with its source, whose error is reported
		// A user who may only read and delete has to do without it.
		if err := writeMarker(ctx, marker, backend.CompleteOptions{Token: "leaving", Replace: true}); isTemporary(err) {
			return err
		}
	}
	err := src.take(ctx, func(ctx context.Context, f File, now *content.Version) error {
		if err := whole.checkStays(ctx, now); err != nil {
			return err
		}
		return unlessOpen(remove)(ctx, f, now)
	})
	return refusal("the file was copied, but the source cannot be removed", err)
}

// leavingMarker returns the marker that exists while a move removes an object.
func (f File) leavingMarker() File {
	sum := sha256.Sum256([]byte(f.name()))
	return f.sibling(fmt.Sprintf("%sleaving-%x", markerPrefix, sum[:8]))
}

// checkStays fails unless the copy of a version exists, and is not being removed.
func (c *Copied) checkStays(ctx context.Context, source *content.Version) error {
	if c.Copy.At.Scheme().HasBuckets() {
		marker := c.Copy.leavingMarker()
		found, err := marker.stat(ctx, content.Regular)
		if isTemporary(err) {
			return err
		}
		if found != nil {
			return errcode.Errorf(errcode.NotRemoved,
				"the source was kept, because another move is removing its copy; if that move was abandoned, remove %s", marker.shown())
		}
	}
	now, err := c.statCopy(ctx)
	if err == nil && now.Size >= 0 && source.Size >= 0 && now.Size != source.Size {
		return errCopyLost()
	}
	return err
}

// Resume proves the copy and removes the source after an interruption, during which both files may have
// changed. It fails with source.changed if a new file has the name of the source.
func Resume(ctx context.Context, src Copied) error {
	keep := Prove(ctx, src)
	if keep == nil {
		if err := RemoveDuplicate(ctx, src, true); err != nil {
			return err
		}
		return src.checkGone(ctx)
	}
	if isTemporary(keep) {
		return keep
	}
	if src.At.Scheme().HasBuckets() {
		_ = removeMarker(ctx, src.leavingMarker()) // it costs no data
	}
	src.Copy = File{}
	return src.take(ctx, func(context.Context, File, *content.Version) error { return keep })
}

// checkGone fails with source.changed if a file has the name.
func (f File) checkGone(ctx context.Context) error {
	now, err := f.stat(ctx, content.Regular)
	switch {
	case isTemporary(err):
		return err
	case now != nil:
		return errChanged()
	}
	return nil
}
