package syncio

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// version returns the version of a file as the index keeps it.
func (x *end) version(info backend.Info) content.Version {
	v := info.Version()
	switch {
	case v.Kind != content.Regular:
	case x.local == nil:
		v.Changed = time.Time{}
	default:
		v.ETag = "" // it has the inode, which some file systems do not keep
		v.Mode = uint32(info.Mode.Perm())
	}
	return v
}

// stat returns the current version of a path, or nil if no file has the path.
func (x *end) stat(ctx context.Context, path string) (*content.Version, error) {
	info, err := x.describe(ctx, path)
	switch {
	case isMissing(err), errors.Is(err, backend.ErrFolder), err == nil && info.Dir:
		return nil, nil
	case err != nil:
		return nil, err
	}
	return new(x.version(info)), nil
}

// describe is like Stat, but does not follow a local symbolic link.
func (x *end) describe(ctx context.Context, path string) (backend.Info, error) {
	if x.local == nil {
		return x.backend.Stat(ctx, x.at(path))
	}
	return x.local.Lstat(ctx, x.at(path))
}

// isMissing reports whether an error means that a file does not exist.
func isMissing(err error) bool {
	return errcode.IsMissing(err) || errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder) || errors.Is(err, fs.ErrNotExist)
}

// exact reports whether a version changes whenever the content does.
func exact(v *content.Version) bool { return v.Same(v) }

// matches reports whether a file still has its listed version. If the listed version is not exact,
// only the sizes can be compared.
func matches(listed, now *content.Version) bool {
	if exact(listed) {
		return listed.Same(now)
	}
	return listed.Kind == now.Kind && (listed.Size < 0 || listed.Size == now.Size)
}

// recorded returns the version to record for a file that was listed and then read. The listed version
// has precedence if both agree, because the next listing will repeat it.
func recorded(listed *content.Version, read content.Version) content.Version {
	if listed.Same(&read) || (exact(listed) && !exact(&read) && listed.Size == read.Size) {
		v := *listed
		v.Seen = read.Seen
		return v
	}
	return described(listed, read)
}

// described returns the version that a server reports for a listed file. If the server tells no time,
// as an FTP server without MDTM, the coarse time of the listing is kept.
func described(listed *content.Version, reported content.Version) content.Version {
	untimed := reported.Kind == content.Regular && reported.ModTime.IsZero() && reported.ETag == ""
	if untimed && listed.Coarse() && (reported.Size < 0 || reported.Size == listed.Size) {
		return *listed
	}
	return reported
}
