package filemove

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecompare"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// File is a location together with its backend.
type File struct {
	Backend backend.Backend
	At      backend.Location
	// Stays is set if the file is only being copied and will not be removed.
	Stays bool
	// keepUnopened is passed on to comparisons; see [filecompare.File.KeepUnopened].
	keepUnopened bool
}

func fileOf(t filecopy.Target) File { return File{Backend: t.Backend, At: t.At} }

func (f File) name() string { return path.Base(f.At.Path()) }

// redacted returns the location without secrets, for use in messages.
func (f File) redacted() string {
	if f.At.Scheme().IsLocal() {
		return f.At.Path()
	}
	return f.At.Redacted()
}

// parent returns the folder that contains a file or folder.
func (f File) parent() File {
	url := strings.TrimSuffix(f.At.URL(), "/")
	f.At.Place = place.Of(url[:strings.LastIndexByte(url, '/')+1])
	return f
}

func (f File) below(path string) File {
	f.At.Place = f.At.Below(path)
	return f
}

func (f File) sibling(name string) File { return f.parent().below(name) }

// stat returns the current version, or nil if the file does not exist. It follows symbolic links unless the expected
// kind is content.Link.
func (f File) stat(ctx context.Context, expected content.Kind) (*content.Version, error) {
	if expected == content.Link {
		return f.entry(ctx)
	}
	_, now, err := f.describe(ctx)
	return now, err
}

// describe is like stat for a regular file, and also returns the backend's full description, with any
// checksums.
func (f File) describe(ctx context.Context) (backend.Info, *content.Version, error) {
	info, err := f.Backend.Stat(ctx, f.At)
	// On an FTP server that does not report sizes, Stat cannot tell whether the file exists, so check the folder
	// listing.
	if err == nil && info.Size < 0 {
		now, err := f.entry(ctx)
		return info, now, err
	}
	now, err := versionOf(info, err)
	return info, now, err
}

// entry is like stat, but does not follow links. On a file server it lists the whole folder.
func (f File) entry(ctx context.Context) (*content.Version, error) {
	if local, ok := f.Backend.(backend.FileSystem); ok {
		return versionOf(local.Lstat(ctx, f.At))
	}
	if _, lists := f.Backend.(backend.Lister); !lists || f.At.Scheme().HasBuckets() {
		return versionOf(f.Backend.Stat(ctx, f.At))
	}
	_, now, err := f.parent().find(ctx, map[string]bool{f.name(): true})
	return now, err
}

// find lists a folder and returns the first entry with one of the given names, or "" and nil.
func (f File) find(ctx context.Context, names map[string]bool) (string, *content.Version, error) {
	lister, ok := f.Backend.(backend.Lister)
	if !ok {
		return "", nil, errcode.Errorf(errcode.NotRemoved, "cannot list %s", f.redacted())
	}
	isOther := func(path string) bool { return !names[strings.TrimSuffix(path, "/")] }
	for info, err := range lister.List(ctx, f.At, backend.ListOptions{Skip: isOther}) {
		if info.Path != "" && isOther(info.Path) {
			continue
		}
		if now, err := versionOf(info, err); now != nil || err != nil {
			return info.Path, now, err
		}
	}
	return "", nil, nil
}

// versionOf converts the result of Stat to a version. It returns nil for a missing file, and the kind
// content.Special for a folder or anything else that is not a file.
func versionOf(info backend.Info, err error) (*content.Version, error) {
	switch {
	case errors.Is(err, backend.ErrFolder), errors.Is(err, backend.ErrNotFile):
		return &content.Version{Kind: content.Special}, nil
	case isMissing(err):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return new(info.Version()), nil
}

// Checksum returns a file's CRC-64/NVME and size. It reads the file unless its store provides them.
func Checksum(ctx context.Context, f File) (crc uint64, size int64, err error) {
	if f.At.Scheme().HasBuckets() {
		info, err := f.Backend.Stat(ctx, f.At)
		if err != nil || info.HasCRC64 {
			return info.CRC64, info.Size, err
		}
	}
	return f.comparable(content.Version{Size: content.UnknownSize}).ReadTo(ctx, io.Discard)
}

// comparable returns version v of the file as a [filecompare.File]. Reading it fails if the content does not match the
// expected checksums.
func (f File) comparable(v content.Version, expected ...content.Checksum) *filecompare.File {
	file := filecompare.NewFile(f.Backend, f.At, v, expected...)
	file.KeepUnopened = f.keepUnopened
	return file
}

// unread returns version v of the file for use in a comparison that must neither read it nor ask its store for
// checksums. The caller adds any checksums that it already knows.
func (f File) unread(v content.Version) *filecompare.File {
	known := filecompare.NewBareFile(f.Backend, f.At, v)
	known.NoRead = true
	return known
}

func isMissing(err error) bool {
	return errcode.IsMissing(err) || errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder)
}

// isTemporary reports whether a failed call may succeed if retried. This includes outages, which could otherwise be
// mistaken for a rejection or a missing file. For example, a move from an unmounted disk would assume that its source
// had been removed, and a move behind a captive portal would fail instead of waiting.
func isTemporary(err error) bool {
	return err != nil && (backend.IsTransient(err) || backend.AsError(err).IsOutage())
}

// isPermanent reports whether a call failed and would fail again if retried.
func isPermanent(err error) bool { return err != nil && !isTemporary(err) }
