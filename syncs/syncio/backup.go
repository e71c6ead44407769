package syncio

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// backupMaker backs up the file that an entry replaces or deletes.
type backupMaker struct {
	*pair
	// backup is the backup folder, or the destination if backups have only a suffix.
	backup *side
}

// These suffixes are appended to a backup name that is already taken: fileMark if a folder has the name needed for a
// file, and folderMark in the opposite case.
const (
	fileMark   = "~file"
	folderMark = "~folder"
)

// usualMaxName is the maximum name length on most file systems, in bytes.
const usualMaxName = 255

// backUp copies a destination file to its backup path. listed is the file's type according to the listing, and v is its
// current version. If the path conflicts with an earlier backup because a file became a folder or vice versa, both
// backups are kept.
func (b *backupMaker) backUp(ctx context.Context, file string, listed content.Kind, v *content.Version) error {
	path, err := b.backupPath(ctx, file, v)
	if err != nil || path == "" {
		return err
	}
	if b.rules.BackupsInPlace {
		switch taken, err := b.source.IsFile(ctx, path); {
		case err != nil && filetree.StopsRun(backend.AsError(err)):
			return err
		case taken && b.rules.Filter.SelectsPath(path):
			return errcode.Errorf(errcode.NameCollision, "backup name %.200q conflicts with a source file; "+
				"exclude that file, or choose another --backup-suffix", path)
		}
		return b.backUpAs(ctx, file, listed, v, path) // a name with an extra suffix would not be recognized as a backup
	}
	err = b.backUpAs(ctx, file, listed, v, path)
	if !failsOneFile(err) {
		return err
	}
	if free := b.backup.besideObstacles(ctx, path, backend.IsPathTaken(backend.AsError(err))); free != path {
		return b.backUpAs(ctx, file, listed, v, free)
	}
	return err
}

// maxBackupNames is the number of names to try for a backup that must not replace an earlier backup.
const maxBackupNames = 1000

// backupPath returns the path for a file's backup, or "" if that backup already exists.
func (b *backupMaker) backupPath(ctx context.Context, file string, v *content.Version) (string, error) {
	if !b.rules.KeepsAllBackups() {
		return b.rules.BackupPath(file), nil
	}
	for seconds := range maxBackupNames {
		path := b.rules.LaterBackupPath(file, seconds)
		there, err := b.backup.Stat(ctx, path)
		if there == nil {
			return path, backupFailed(path, err)
		}
		bothRegular := there.Kind == content.Regular && v.Kind == content.Regular
		if !bothRegular || there.Size != v.Size {
			continue
		}
		proof, err := filemove.FindCopy(ctx, b.destination.movable(file), b.backup.movable(path))
		failed := err != nil && !errcode.Has(err, errcode.DestExists)
		if proof != nil || failed {
			return "", err
		}
	}
	return "", errcode.Errorf(errcode.NameCollision, "all backup names are in use; run the sync again later")
}

// besideObstacles returns a variant of path that avoids conflicts with earlier backups. It adds a suffix to each
// element that needs to be a folder but exists as a file, or vice versa. In a bucket, it looks for conflicts only if
// taken is true, meaning that the server rejected the path.
func (x *side) besideObstacles(ctx context.Context, path string, taken bool) string {
	if x.Scheme.HasBuckets() && !taken {
		return path
	}
	names := strings.Split(path, "/")
	last := len(names) - 1
	for i := range last {
		if file, _ := x.IsFile(ctx, strings.Join(names[:i+1], "/")); file {
			names[i] += folderMark
		}
	}
	free := strings.Join(names, "/")
	if x.Scheme.HasBuckets() && free != path {
		return free
	}
	if x.IsFolder(ctx, free) {
		free += fileMark
	}
	return free
}

// backUpAs copies a destination file to a path in the backup folder.
func (b *backupMaker) backUpAs(ctx context.Context, file string, listed content.Kind, v *content.Version, path string) error {
	x := b.destination
	if err := b.backup.prepareFolders(ctx, path, x, file, false); err != nil {
		return err
	}
	if x.Local != nil {
		// Without hard links, as on exFAT, copy the file. Renaming it would leave the destination without the file if
		// the transfer then failed.
		err := x.Local.LinkTo(ctx, x.At(file), b.backup.Local, b.backup.At(path), b.token(path))
		if storage.KindOf(err) != storage.ErrUnsupported {
			return err
		}
		if v.Kind == content.Link {
			return b.backup.Local.PutLink(ctx, b.backup.At(path), v.ETag, b.token(path), true)
		}
	}
	if v.Size < 0 || listed != content.Regular {
		return errcode.Errorf(errcode.PathInvalid, "cannot copy a symlink or a file of unknown size to the backup folder")
	}
	to := b.targetIn(b.backup, path)
	to.Replace = true
	to.TrustServer = true
	to.Header = placement(b.header)
	return backupFailed(path, filecopy.Duplicate(ctx, x.file(file, v), to))
}

// backupFailed adds the backup's name to err, which may be nil. It also adds a hint for long names, which servers
// reject without an explanation.
func backupFailed(path string, err error) error {
	cause, coded := errors.AsType[*errcode.Error](err)
	if !coded || filework.IsStop(err) || filetree.ConcernsAll(cause) {
		return err
	}
	name := path[strings.LastIndex(path, "/")+1:] // the full path could exceed the stored message limit
	hint := ""
	if len(name) > usualMaxName {
		hint = fmt.Sprintf(" (name is probably too long: %d bytes, maximum %d)", len(name), usualMaxName)
	}
	e := *cause
	e.Message = fmt.Sprintf("failed to create backup %q%s: %s", name, hint, cause.Message)
	e.Err = err
	return &e
}

// placement returns the user's headers that control how an object is stored, such as its storage class and encryption.
// The other headers describe the new content and would be wrong for a backup.
func placement(header http.Header) http.Header {
	kept := header.Clone()
	maps.DeleteFunc(kept, func(name string, _ []string) bool {
		return !strings.HasPrefix(name, "X-Amz-") || strings.HasPrefix(name, "X-Amz-Meta-")
	})
	return kept
}
