package file

import (
	"context"
	"path/filepath"
	"strings"
	"time"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/transfer/place"
)

var _ backend.LeftoverFinder = (*Backend)(nil)

// transferToken matches the part of a partial file's name that follows the destination name: the transfer's nonce, a
// sync marker, the attempt number and a boot tag. In long names, a hash replaces the first three. The pattern is strict
// to avoid matching the files of a different destination whose name has the same prefix followed by a hash or
// timestamp.
var transferToken = lazyregexp.New(`^[0-9a-f]{16}[\w-]*(\.[0-9a-f]{16})?(\.\d+)?(~\w+)?\` + partSuffix + `$`)

// Leftovers implements [backend.LeftoverFinder].
func (o *Backend) Leftovers(ctx context.Context, at backend.Location, before time.Time, maxNames int64) (found []backend.Pending) {
	prefix := "." + filepath.Base(CutName(at.Name())) + "."
	_ = o.inFolder(ctx, step{op: "list", use: backend.Read}, at, func(ctx context.Context, p *objectFolder) error {
		dir, err := p.Open(".")
		if err != nil {
			return err
		}
		defer dir.Close()
		for ; err == nil && maxNames > 0; maxNames -= readDirBatch {
			var names []string
			names, err = dir.Readdirnames(readDirBatch)
			for _, name := range names {
				if rest, ok := strings.CutPrefix(name, prefix); !ok || !transferToken().MatchString(rest) {
					continue
				}
				info, _ := p.lstat(name)
				if info != nil && info.ModTime().Before(before) && !o.HasWriter(ctx, backend.At(place.FileURL(filepath.Join(p.path, name)))) {
					found = append(found, backend.Pending{Upload: backend.Upload{Name: at.Name(), ID: name}, Size: sizeWithReserve(info)})
				}
			}
		}
		return nil
	})
	return found
}
