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

// This file prevents a move from removing the last copy of a file. If two moves run in opposite directions, each could
// mistake the other's source for its own copy. Each move therefore marks its source as being removed before checking
// its copy, so that at least one of them stops. Files are marked by renaming them, and objects in a bucket by writing a
// separate marker file.

// ErrCopyLost indicates that a source was kept because its copy was removed or changed.
var ErrCopyLost = errors.New("copy was removed or changed")

func errCopyLost() *errcode.Error {
	e := errcode.Errorf(errcode.NotRemoved, "source not removed: its copy was removed or changed; "+
		"run the command again, with --if-exists overwrite to replace a changed copy")
	e.Err = ErrCopyLost
	return e
}

// RemoveDuplicate is like [Remove], but removes the source only if src.Copy still exists. existed reports whether the
// destination may have existed before the move. If so, another move may be running in the opposite direction, and a
// marker file is written to guard against it.
func RemoveDuplicate(ctx context.Context, src Copied, existed bool) error {
	whole := src
	isNewInStore := !existed && src.Copy.At.Scheme().IsStore()
	if isNewInStore && src.HasCRC64 {
		// A newly created file on a disk or in a bucket cannot be a link to the source, so skip the link check to save
		// a request. checkStays below still verifies that the copy exists. File servers may hide links, so both checks
		// are needed there.
		src.Copy = File{}
	}
	// If "mv A B" and "mv B A" run concurrently on equal objects, each would find its copy and remove its source,
	// losing both. Objects cannot be renamed, so announce the removal with a marker file; checkStays keeps a source
	// whose copy has one. See TestOppositeMoves in cmd/godwit/systemtest.
	if existed && src.At.Scheme().HasBuckets() {
		marker := src.leavingMarker()
		// Ignore the error: if the marker cannot be removed, the source usually cannot either, and that error is
		// reported.
		defer func() { _ = removeMarker(ctx, marker) }()
		// Ignore permanent errors, so that a user with only read and delete permission can still move the object.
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
	return refusal("copied the file, but failed to remove the source", err)
}

// leavingMarker returns the marker file, named .godwit-probe-leaving-HASH, which signals that a move is about to remove
// f.
func (f File) leavingMarker() File {
	sum := sha256.Sum256([]byte(f.name()))
	return f.sibling(fmt.Sprintf("%sleaving-%x", markerPrefix, sum[:8]))
}

// checkStays fails unless the copy exists and is not being removed by another move.
func (c *Copied) checkStays(ctx context.Context, source *content.Version) error {
	if c.Copy.At.Scheme().HasBuckets() {
		marker := c.Copy.leavingMarker()
		found, err := marker.stat(ctx, content.Regular)
		if isTemporary(err) {
			return err
		}
		if found != nil {
			return errcode.Errorf(errcode.NotRemoved,
				"source not removed: another move is removing its copy; if that move was abandoned, remove %s", marker.redacted())
		}
	}
	now, err := c.statCopy(ctx)
	if err == nil && content.SizesDiffer(now.Size, source.Size) {
		return errCopyLost()
	}
	return err
}

// Resume continues an interrupted move by verifying the copy and removing the source. Either file may have changed in
// the meantime. Resume fails with source.changed if the source has been replaced by a new file.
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
		// Remove any marker file left by the interrupted attempt. Ignore errors, because a leftover marker cannot cause
		// data loss.
		_ = removeMarker(ctx, src.leavingMarker())
	}
	// The copy was changed or removed while the move was interrupted, and the source may still have its temporary name,
	// NAME.godwit-TAG.moving. The source is now the only good copy, so call take with a callback that always fails,
	// which restores the original name. See TestResumeNeedsTheCopy.
	src.Copy = File{}
	return src.take(ctx, func(context.Context, File, *content.Version) error { return keep })
}

// checkGone fails with source.changed if the file exists.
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
