package syncio

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// target returns the place of the entry's copy.
func (t *task) target() filecopy.Target {
	to := t.targetIn(t.destination, t.Path)
	to.Header = t.header
	to.ExactMode = t.spec.Perms
	to.TrustServer = !t.maybeWritten // the listing has shown that the name is free
	if t.Destination != nil {
		to.Replace = true
		to.ReplaceETag = t.Destination.ETag
	}
	return to
}

// targetIn returns the place of a path in an end, with the token of this run.
func (s *Syncer) targetIn(x *end, path string) filecopy.Target {
	to := filecopy.Target{Backend: x.backend, At: x.at(path), InPlace: x.inPlace}
	to.Token = s.token(path)
	to.NoMetadata = s.spec.Template.NoMetadata
	return to
}

// write publishes a small file at the destination, and ends the entry.
func (t *task) write(ctx context.Context, file *filecopy.File, read digest, metadata content.Metadata) error {
	if err := t.makeRoom(ctx); err != nil {
		return err
	}
	x := t.destination
	exists := &storage.Error{Op: "put", Name: x.name(t.Path), Kind: storage.ErrExists}
	to := t.target()
	to.Metadata = metadata
	if err := t.inherit(ctx, &to); err != nil {
		return err
	}
	if x.local != nil && !to.Replace && !to.TrustServer {
		// Without extended attributes the backend would take an equal file for the result of an earlier
		// attempt, even if it has another spelling and is about to be deleted.
		if there, _ := x.stat(ctx, t.Path); there != nil {
			return exists
		}
	}
	for {
		if !to.Replace && t.unconditional.Load() {
			there, err := x.stat(ctx, t.Path)
			if err != nil {
				return err
			}
			if there != nil {
				return exists
			}
			to.Replace = true
		}
		info, err := filecopy.Publish(ctx, file, to)
		switch {
		case errors.Is(err, storage.ErrUnsupported) && !to.Replace && x.local == nil:
			t.unconditional.Store(true)
			continue
		case storage.KindOf(err) == storage.ErrMismatch:
			return t.overtaken(ctx)
		case err != nil:
			return to.Explain(err)
		}
		return t.published(ctx, read, info)
	}
}

// published ends the entry after a write that the backend has confirmed with info.
func (t *task) published(ctx context.Context, read digest, info backend.Info) error {
	x := t.destination
	switch {
	case info.ETag == "":
		written, err := x.written(ctx, t.Path)
		if err != nil {
			return err
		}
		t.succeed(read, written)
	case t.maybeWritten && x.scheme.HasBuckets() && !info.HasCRC64 && t.rules.RemoveSource:
		return t.existing(ctx, read)
	case t.maybeWritten && x.scheme.HasBuckets() && !info.HasCRC64:
		// The object was recognized by its token alone, which all attempts of a run share.
		t.succeedUnread(t.listed, info)
	default:
		t.verified = info.Verified
		t.succeed(read, x.version(info))
	}
	return nil
}

// overtaken handles a write that was refused because another writer has changed the destination. It
// returns a temporary error, and the next attempt replaces what the destination has now. A node whose
// run was taken over makes no such attempt, because the Guard hook is called after this look.
func (t *task) overtaken(ctx context.Context) error {
	if err := t.lookAgain(ctx); err != nil {
		return err
	}
	return KeepsChanging()
}

// KeepsChanging returns the error for a file whose writes are overtaken again and again.
func KeepsChanging() *errcode.Error {
	return errcode.Errorf(errcode.StatusRetry, "another writer keeps changing the object at the destination")
}

// lookAgain gives the entry the version that another writer has left at the destination.
func (t *task) lookAgain(ctx context.Context) error {
	now, err := t.destination.stat(ctx, t.Path)
	if err != nil {
		return err
	}
	if now != nil && !t.rules.MayReplace() { // a move was about to replace its own copy
		return errcode.Errorf(errcode.DestExists, "another writer has changed the object at the destination")
	}
	t.Destination = now
	return nil
}

// written returns the version of a file that was just written.
func (x *end) written(ctx context.Context, path string) (content.Version, error) {
	v, err := x.stat(ctx, path)
	switch {
	case err != nil:
		return content.Version{}, err
	case v == nil:
		return content.Version{}, upload.Vanished()
	}
	return *v, nil
}

// makeRoom prepares the destination for a write. It calls the Guard hook, creates local folders, and
// backs up the existing file, if backups are enabled. If a file is about to replace a local symbolic
// link, it removes the link.
func (t *task) makeRoom(ctx context.Context) error {
	if err := t.prepareFolder(ctx); err != nil || t.Destination == nil {
		return err
	}
	if t.Destination.Kind == content.Special {
		return errcode.Errorf(errcode.DestExists, "the destination is a device, a pipe or a socket")
	}
	x := t.destination
	if t.backup == nil && (x.local == nil || t.Destination.Kind != content.Link) {
		return nil
	}
	now, err := x.stat(ctx, t.Path)
	if err != nil || now == nil {
		return err
	}
	if err := x.checkDispensable(t.Path); err != nil {
		return err
	}
	// After an interruption, the destination may already be the new file. Do not back it up then,
	// because that would overwrite the backup of the old file.
	if t.backup != nil && (!t.maybeWritten || t.rules.KeepsAllBackups() || matches(t.Destination, now) || now.Size != t.Source.Size) {
		if err := t.backUp(ctx, now); err != nil {
			return err
		}
	}
	if x.local != nil && now.Kind == content.Link && t.Source.Kind != content.Link {
		return x.local.Unlink(ctx, x.at(t.Path))
	}
	return nil
}

// prepareFolder is the part of makeRoom that leaves an existing file alone.
func (t *task) prepareFolder(ctx context.Context) error {
	if err := t.guard(ctx); err != nil {
		return err
	}
	if err := t.checkFolderSpelling(ctx); err != nil {
		return err
	}
	return t.destination.prepareFolders(ctx, t.Path, t.source, t.Path, t.rules.Perms)
}

// discard removes the temporary file that an interrupted write may have left. If a file server refuses
// that, the file stays; listings ignore it.
func (s *Syncer) discard(ctx context.Context, path string) error {
	err := filecopy.Discard(ctx, s.targetIn(s.destination, path))
	if err != nil && s.destination.local == nil && isRefused(err) {
		return nil
	}
	return err
}

// Discard removes the temporary files of the pending entries, for a run that is canceled after a
// crash.
func (s *Syncer) Discard(ctx context.Context, entries []syncs.Entry) error {
	for i := range entries {
		if entries[i].Action == syncs.NoAction {
			continue
		}
		if err := s.discard(ctx, entries[i].Path); err != nil {
			return backend.AsError(err)
		}
	}
	return nil
}
