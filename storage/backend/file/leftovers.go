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

// transferToken matches the rest of a partial file's name after the name of its destination: a transfer's nonce, a
// sync's mark, the number of the attempt and a boot tag. In a long name, a hash replaces the first three. The pattern
// is strict because the name of another destination can continue with a hash or a time.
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
