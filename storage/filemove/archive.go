package filemove

import (
	"context"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// Archive is like [Remove], but moves the file to a target on the same server, creating folders as needed. If the
// target exists with the same content, the source is just removed. If it has different content, the file gets a name
// like "report~1a2b3c4d.csv".
func Archive(ctx context.Context, src Copied, to filecopy.Target) error {
	first := fileOf(to)
	tag := tagOf(&src.Version)
	to.Replace = false
	to.InPlace = false
	// Use a different upload token for each version of the file. Otherwise the store would mistake the archived object
	// for the result of an earlier attempt, and skip archiving the new version.
	to.Token += tag
	archive := func(ctx context.Context, f File, now *content.Version) (err error) {
		for n := range maxNames {
			to.At = first.sibling(candidate(first.name(), tag, n)).At
			err = archiveAs(ctx, f, now, to)
			// If the original name holds an older object with the same content but different tags, try the next name.
			// Do not do so for the alternative names: they are unique to this version, so missing tags there mean that
			// the server dropped them.
			hasOtherTags := n == 0 && errcode.Has(err, errcode.NotRemoved)
			if !errcode.Has(err, errcode.DestExists) && !hasOtherTags {
				break
			}
		}
		return withArchiveAdvice(err)
	}
	return refusal("copied the file, but failed to archive the source in "+first.parent().redacted(), src.take(ctx, unlessOpen(archive)))
}

// withArchiveAdvice replaces the upload-specific hint in a backend's error with one for archiving. err may be nil.
func withArchiveAdvice(err error) error {
	if !isPermanent(err) || errcode.Has(err, errcode.SourceChanged) || errcode.Has(err, errcode.Login) {
		return err
	}
	e := *backend.AsError(err)
	if e.Code == errcode.UploadRename {
		e.Message = "cannot archive: server does not allow renaming files; allow renames, or move without --archive-dir"
		return &e
	}
	e.Message = errcode.WithoutAdvice(e.Message) + "; check that this user can write to both folders, or change --archive-dir"
	return &e
}

// archiveAs moves a file to a target. It fails with dest.exists if the target has different content.
func archiveAs(ctx context.Context, f File, now *content.Version, to filecopy.Target) error {
	there, err := fileOf(to).stat(ctx, now.Kind)
	if err != nil {
		return err
	}
	if there != nil {
		err = checkArchived(ctx, f, now, to, there)
	} else {
		err = rename(ctx, f, fileOf(to))
		needsCopy := isPermanent(err) && !errcode.Has(err, errcode.DestExists)
		if !needsCopy || now.Kind == content.Link {
			return err
		}
		// The backend cannot rename, or the target is on another file system.
		err = filecopy.Duplicate(ctx, filecopy.Source{Backend: f.Backend, At: f.At, Version: *now}, to)
	}
	if errors.Is(err, storage.ErrMismatch) {
		return errChanged()
	}
	if err != nil {
		return err
	}
	if err := f.checkUnchanged(ctx, now); err != nil {
		return err
	}
	return remove(ctx, f, now)
}

// checkArchived fails with dest.exists if the target's content differs from f, and with source.not_removed if it is
// missing tags or metadata.
func checkArchived(ctx context.Context, f File, now *content.Version, to filecopy.Target, there *content.Version) error {
	if now.Kind == content.Link && now.Same(there) {
		return nil
	}
	if _, err := checkEqual(ctx, f, now, fileOf(to), there); err != nil || to.NoMetadata {
		return err
	}
	_, err := filecopy.CheckAttributes(ctx, filecopy.Source{Backend: f.Backend, At: f.At, Version: *now}, to, there.ETag)
	return err
}
