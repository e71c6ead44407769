package syncio

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/storage/filecopy"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

var errTruncated = errors.New("server stored fewer bytes than were sent")

// leftTruncated returns the error for a truncated copy that remains at the destination. The error is permanent, because
// another attempt would back up the truncated copy in place of the old file.
func leftTruncated() error {
	return errcode.Errorf(errcode.DestExists, "file on the server is truncated; unless another program wrote it, "+
		"remove it so that the next run does not keep it or back it up")
}

// write publishes a small file at the destination and finishes the entry.
func (c *copier) write(ctx context.Context, e *plan.Entry, file *filecopy.File, read filetree.Digest, metadata content.Metadata) error {
	check := func(ctx context.Context) error { return c.newer.keepDestination(ctx, e) }
	if err := check(ctx); err != nil {
		return err
	}
	if err := c.preparer.makeRoom(ctx, e, c.attempt.maybeWritten); err != nil {
		return err
	}
	x := c.destination
	defer x.lockSpellings(e.Path)()
	to := c.target(e, c.attempt.maybeWritten)
	to.Metadata = metadata
	if err := c.inherit(ctx, e, &to); err != nil {
		return err
	}
	if !to.ExactMode || to.InPlace {
		if err := c.verifier.attributes.revokeAccess(ctx, e); err != nil {
			return err
		}
	}
	mustBeNew := !to.Replace && !to.TrustServer
	if x.Local != nil && mustBeNew {
		// Check for an existing file first. Without extended attributes, the backend would mistake a file with
		// identical content for the result of an earlier attempt, even if its name is spelled differently and it is
		// about to be deleted.
		if there, _ := x.Stat(ctx, e.Path); there != nil {
			return &storage.Error{Op: "put", Name: x.Name(e.Path), Kind: storage.ErrExists}
		}
	}
	var resent int64
	if e.Unrecorded {
		resent = int64(len(file.Bytes()))
	}
	ctx, done := c.publishing(c.forWrite(ctx, e, check))
	defer done()
	// If the copy turns out to be truncated, rewrite it right away in this loop, because the error for a truncated copy
	// is permanent and is not retried.
	repairing := false
	for {
		to.Alternate = c.alternate
		c.alternate = !c.alternate
		info, err := filecopy.Publish(ctx, file, to)
		noteWrite(e, err)
		switch {
		case err != nil && repairing:
			return errTruncated
		case storage.KindOf(err) == storage.ErrMismatch:
			return c.overtaken(ctx, e)
		case err != nil:
			return to.Explain(err)
		}
		err = c.published(ctx, e, read, info, resent)
		if !errors.Is(err, errTruncated) {
			return err
		}
		if repairing || e.Destination == nil { // a short file at a new path may belong to another writer
			return errTruncated
		}
		repairing = true
	}
}

// noteWrite records an attempt to write the copy, whose result is err. A rejected write published nothing.
func noteWrite(e *plan.Entry, err error) {
	refused := err != nil && (storage.KindOf(err) == storage.ErrMismatch || filetree.IsRefused(err))
	e.Unrecorded = e.Unrecorded || !refused
}

// published finishes the entry after a successful write. info describes the written file. resent is the file's size if
// an earlier attempt may have sent it too, or 0 otherwise.
func (c *copier) published(ctx context.Context, e *plan.Entry, read filetree.Digest, info backend.Info, resent int64) error {
	x := c.destination
	// The object in a bucket may come from an earlier attempt. Assume so whenever the source has changed since the
	// listing, even if no earlier attempt is recorded, because the state store may have been rolled back.
	changed := c.attempt.listed != nil && c.rules.SourceChanged(*c.attempt.listed, read.Version)
	mayBeEarlier := c.attempt.maybeWritten || changed
	uncertain := mayBeEarlier && x.Scheme.HasBuckets() && !info.HasCRC64
	switch {
	case info.ETag == "":
		written, err := c.written(ctx, e.Path, read.Version.Size)
		if err != nil {
			return err
		}
		if x.isTruncated(written, resent) {
			return errTruncated
		}
		if written, err = c.verifier.attributes.keepModeOnServer(ctx, e, written, false); err != nil { // an --inplace write ignores a rejected mode
			return err
		}
		c.succeed(e, read, written)
	// The bucket may have responded with an earlier attempt's object, because all attempts in a run share one token.
	// That object's content may differ from what was just sent.
	case uncertain:
		return c.policy.endUncertain(ctx, c.verifier, e, read, info)
	default:
		c.verified = info.Verified
		c.succeed(e, read, x.Version(info))
	}
	return nil
}

// overtaken handles a write that was rejected because another writer changed the destination. It returns a temporary
// error, and the next attempt replaces the current destination file. If the other writer is a node that took over the
// run, the Guard hook stops this node before its next attempt.
func (c *copier) overtaken(ctx context.Context, e *plan.Entry) error {
	if err := c.lookAgain(ctx, e); err != nil {
		return err
	}
	return KeepsChanging()
}

// KeepsChanging returns the error for a file whose writes repeatedly conflict with another writer.
func KeepsChanging() *errcode.Error {
	return errcode.Errorf(errcode.StatusRetry, "destination object is repeatedly being modified by another writer")
}

// lookAgain stats the destination again after a write conflict, and records the version that it finds.
func (c *copier) lookAgain(ctx context.Context, e *plan.Entry) error {
	now, err := c.destination.Stat(ctx, e.Path)
	if err != nil {
		return err
	}
	if now != nil && !c.rules.MayReplace() { // a move was about to replace its own copy
		return errcode.Errorf(errcode.DestExists, "destination object was modified by another writer")
	}
	e.Destination = now
	return nil
}

// isTruncated reports whether a file server published fewer bytes than were sent. A run's attempts share two temporary
// names, so a delayed write may still truncate a file after it was checked.
func (x *side) isTruncated(written content.Version, sent int64) bool {
	unknownSize := written.Size == 0 && x.Scheme.SSH // SFTP may report 0 for an unknown size
	hasSize := written.Size >= 0 && !unknownSize
	short := hasSize && written.Size < sent
	usesTempName := x.Scheme.ServesFiles() && !x.inPlace
	return short && usesTempName
}

// written returns the version of a file of the given size whose write the destination just confirmed. For an outbox it
// never fails, because the recipient may have collected the file already and an error would make the next attempt
// deliver it again.
func (p *pair) written(ctx context.Context, path string, size int64) (content.Version, error) {
	v, err := p.destination.Stat(ctx, path)
	switch {
	case v != nil:
		return *v, nil
	case p.rules.Outbox:
		return content.Version{Size: size}, nil
	case err != nil:
		return content.Version{}, err
	}
	return content.Version{}, upload.Vanished()
}
