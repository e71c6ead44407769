package syncio

import (
	"context"
	"maps"
	"net/http"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// backUp copies the destination, whose version is v, to its place among the backups.
func (t *task) backUp(ctx context.Context, v *content.Version) error {
	x := t.destination
	path := t.rules.BackupPath(t.Path)
	if t.rules.BackupsInPlace {
		switch taken, err := t.source.isFile(ctx, path); {
		case err != nil && StopsRun(backend.AsError(err)):
			return err
		case taken && t.rules.Filter.SelectsPath(path):
			return errcode.Errorf(errcode.NameCollision, "the source has a file with the name of the backup, %.200q; "+
				"exclude that file, or choose another --backup-suffix", path)
		}
	}
	if x.local != nil {
		if err := t.backup.prepareFolders(ctx, x, t.Path, false); err != nil {
			return err
		}
		return x.local.LinkTo(ctx, x.at(t.Path), t.backup.local, t.backup.at(path), t.token(path))
	}
	if v.Size < 0 || t.Destination.Kind != content.Regular {
		return errcode.Errorf(errcode.PathInvalid, "a link or a file of unknown size cannot be copied to the backup folder")
	}
	to := t.targetIn(t.backup, path)
	to.Replace = true
	to.TrustServer = true
	to.Header = placement(t.header)
	return filecopy.Duplicate(ctx, x.file(t.Path, v), to)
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
