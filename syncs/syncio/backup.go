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

// backupMaker keeps the file that an entry replaces or deletes.
type backupMaker struct {
	*pair
	// backup is the backup folder, or the destination if backups have only a suffix.
	backup *side
}

// Marks for a name in the backup folder that an earlier backup of the other kind has taken.
const (
	fileMark   = "~file"
	folderMark = "~folder"
)

// usualMaxName is the length in bytes of the longest name that most file systems accept.
const usualMaxName = 255

// backUp copies a file of the destination, which was listed with a kind and has the version v now, to its place among
// the backups. If an earlier backup is in the way, because a file has become a folder or the reverse, both are kept.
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
		return b.backUpAs(ctx, file, listed, v, path) // a name with a mark would not be recognized as a backup
	}
	err = b.backUpAs(ctx, file, listed, v, path)
	if err == nil || filework.IsStop(err) || filetree.ConcernsAll(backend.AsError(err)) {
		return err
	}
	if free := b.backup.besideObstacles(ctx, path, backend.IsPathTaken(backend.AsError(err))); free != path {
		return b.backUpAs(ctx, file, listed, v, free)
	}
	return err
}

// maxBackupNames is how many names a backup tries if it must not replace another.
const maxBackupNames = 1000

// backupPath returns the path for the backup of a file, or "" if that backup exists already.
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
		if there.Kind != content.Regular || v.Kind != content.Regular || there.Size != v.Size {
			continue
		}
		proof, err := filemove.FindCopy(ctx, b.destination.movable(file), b.backup.movable(path))
		if proof != nil || (err != nil && !errcode.Has(err, errcode.DestExists)) {
			return "", err
		}
	}
	return "", errcode.Errorf(errcode.NameCollision, "all backup names are in use; run the sync again later")
}

// besideObstacles returns a path with a mark on each name that something of the other kind has taken.
// A bucket is known to have such an obstacle only if it has refused the path, as taken reports.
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

// backUpAs copies a file of the destination to a path in the backup folder.
func (b *backupMaker) backUpAs(ctx context.Context, file string, listed content.Kind, v *content.Version, path string) error {
	x := b.destination
	if err := b.backup.prepareFolders(ctx, path, x, file, false); err != nil {
		return err
	}
	if x.Local != nil {
		// Without hard links, as on exFAT, the file is copied. After a rename, a failed transfer would leave DST without it.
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

// backupFailed says that an error, which may be nil, concerns the backup at a path. Servers refuse a
// name that is too long without saying why.
func backupFailed(path string, err error) error {
	cause, coded := errors.AsType[*errcode.Error](err)
	if !coded || filework.IsStop(err) || filetree.ConcernsAll(cause) {
		return err
	}
	name := path[strings.LastIndex(path, "/")+1:] // a whole path could exceed the length of a stored message
	hint := ""
	if len(name) > usualMaxName {
		hint = fmt.Sprintf(" (name is probably too long: %d bytes, maximum %d)", len(name), usualMaxName)
	}
	e := *cause
	e.Message = fmt.Sprintf("failed to create backup %q%s: %s", name, hint, cause.Message)
	e.Err = err
	return &e
}

// placement returns those of the user's headers that say how an object is stored, such as its
// storage class and its encryption. The others describe new content, and would falsify a backup.
func placement(header http.Header) http.Header {
	kept := header.Clone()
	maps.DeleteFunc(kept, func(name string, _ []string) bool {
		return !strings.HasPrefix(name, "X-Amz-") || strings.HasPrefix(name, "X-Amz-Meta-")
	})
	return kept
}
