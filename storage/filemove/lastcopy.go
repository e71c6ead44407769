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

// This file keeps a move from removing the last copy of a file. If two moves run in opposite directions, each
// takes the other's source for its copy. Each move therefore first makes visible that it is removing its
// source, and only then looks for its copy, so that at least one of the two stops. A file is set aside for
// that purpose, and an object in a bucket gets a marker.

// ErrCopyLost is the cause of the error for a source that was kept because its copy is gone or changed.
var ErrCopyLost = errors.New("copy was removed or changed")

func errCopyLost() *errcode.Error {
	e := errcode.Errorf(errcode.NotRemoved, "source not removed: its copy was removed or changed; "+
		"run the command again, with --if-exists overwrite to replace a changed copy")
	e.Err = ErrCopyLost
	return e
}

// RemoveDuplicate is like [Remove], but keeps the source unless src.Copy still exists. The argument existed
// reports that the name of the copy may have been in use before the move. Only then can an opposite move be
// running, so only then is a marker written.
func RemoveDuplicate(ctx context.Context, src Copied, existed bool) error {
	whole := src
	if !existed && src.HasCRC64 && src.Copy.At.Scheme().IsStore() {
		// A new file on a disk or in a bucket is not a link to the source, so take need not look for it. That
		// saves a request, and checkStays below still checks the copy. A file server may have hidden a link,
		// and gets both checks.
		src.Copy = File{}
	}
	// Two equal objects A and B exist, and "mv A B" runs at the same time as "mv B A". Each move finds its
	// copy, and without this branch each would remove its source, so that both objects are lost. An object
	// cannot be set aside, so the move announces its removal with a marker, and checkStays keeps a source
	// whose copy has such a marker. TestOppositeMoves in cmd/godwit/systemtest shows this.
	if existed && src.At.Scheme().HasBuckets() {
		marker := src.leavingMarker()
		// The error is ignored. What keeps the marker from being removed normally keeps the source too, and
		// that error is reported.
		defer func() { _ = removeMarker(ctx, marker) }()
		// A refusal is ignored, so that a user who may only read and delete can still move the object.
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

// leavingMarker returns the marker, .godwit-probe-leaving-HASH, that exists while a move removes an object.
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
				"source not removed: another move is removing its copy; if that move was abandoned, remove %s", marker.redacted())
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
		// The interrupted attempt may have left its marker. The error is ignored, because a marker that stays
		// loses no data.
		_ = removeMarker(ctx, src.leavingMarker())
	}
	// The move was interrupted, perhaps with its source set aside, and the copy has since been changed or
	// removed. Returning the error at once would leave the user's only good file as NAME.godwit-TAG.moving.
	// So take runs with a disposal that only fails, which makes it restore the file. TestResumeNeedsTheCopy
	// shows this.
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
