package filemove

import (
	"context"
	"errors"
	"io"
	"path"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// File is a location together with its backend.
type File struct {
	Backend backend.Backend
	At      backend.Location
}

func fileOf(t filecopy.Target) File { return File{Backend: t.Backend, At: t.At} }

func (f File) name() string { return path.Base(f.At.Path()) }

// shown returns the location for messages.
func (f File) shown() string {
	if f.At.Scheme().IsLocal() {
		return f.At.Path()
	}
	return f.At.Shown()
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

// stat returns the current version, or nil if nothing has the name. It follows a symbolic link, unless the
// link is local and the expected kind is content.Link.
func (f File) stat(ctx context.Context, expected content.Kind) (*content.Version, error) {
	if expected == content.Link {
		return f.entry(ctx)
	}
	info, err := f.Backend.Stat(ctx, f.At)
	if err == nil && info.Size < 0 { // such an FTP server responds in the same way for a missing file
		return f.entry(ctx)
	}
	return versionOf(info, err)
}

// entry is like stat, but follows no link. On a server it lists the whole folder.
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

// find lists a folder, and returns the first entry that has one of the names, or "" and nil.
func (f File) find(ctx context.Context, names map[string]bool) (string, *content.Version, error) {
	lister, ok := f.Backend.(backend.Lister)
	if !ok {
		return "", nil, errcode.Errorf(errcode.NotRemoved, "%s cannot be listed", f.shown())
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

// versionOf converts the result of describing a file.
func versionOf(info backend.Info, err error) (*content.Version, error) {
	switch {
	case errors.Is(err, backend.ErrFolder), errors.Is(err, backend.ErrNotFile):
		return &content.Version{Kind: content.Special}, nil
	case errcode.IsMissing(err), errors.Is(err, storage.ErrNotFound), errors.Is(err, storage.ErrNotFolder):
		return nil, nil
	case err != nil:
		return nil, err
	case info.Link:
		return &content.Version{Kind: content.Link, ETag: info.Target}, nil
	case info.Dir, info.Special:
		return &content.Version{Kind: content.Special}, nil
	}
	return &content.Version{
		Size:      info.Size,
		ModTime:   info.ModTime,
		Precision: info.Precision,
		Changed:   info.Changed,
		ETag:      content.BareTag(info.ETag),
		Seen:      info.Validator.Date,
	}, nil
}

// Checksum returns the CRC-64/NVME and the size of a file. It reads the file unless its store knows them.
// It fails with checksum.mismatch unless the file has all the expected checksums.
func Checksum(ctx context.Context, f File, expected ...content.Checksum) (crc uint64, size int64, err error) {
	if f.At.Scheme().HasBuckets() && len(expected) == 0 {
		info, err := f.Backend.Stat(ctx, f.At)
		if err != nil || info.HasCRC64 {
			return info.CRC64, info.Size, err
		}
	}
	resp, err := f.Backend.Open(ctx, f.At.Request())
	if err != nil {
		return 0, 0, err
	}
	defer func() { _ = resp.Body.Close() }()
	r := filecopy.NewReader(resp.Body, resp.Size)
	for _, sum := range expected {
		r.Expect(sum)
	}
	if _, err := io.Copy(io.Discard, r); err != nil {
		return 0, 0, backend.AsError(err)
	}
	return r.CRC64(), r.Len(), nil
}

// isTemporary reports whether the call that returned an error may succeed if it is repeated.
func isTemporary(err error) bool {
	return err != nil && backend.AsError(err).Code.Class() == errcode.Transient
}
