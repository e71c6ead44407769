package filemove

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/storage/filecopy"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// CheckApart fails with dest.invalid if two folders are the same under different names, or if one contains the other.
// It writes and removes a marker file whose name includes dst's token.
//
// CheckApart may miss a nested folder that a server exposes under an unrelated path. In that case each file's path
// still differs from its copy's, so no file is mistaken for its own copy.
func (p *Probe) CheckApart(ctx context.Context, src File, dst filecopy.Target) error {
	return p.checkApart(ctx, src, dst, markerPrefix)
}

// CheckArchive is like [Probe.CheckApart] for an archive folder. Archiving only renames files, so it also works on a
// server that rejects names with a leading dot.
func (p *Probe) CheckArchive(ctx context.Context, src File, archive filecopy.Target) error {
	err := p.CheckApart(ctx, src, archive)
	if errcode.Has(err, errcode.NotRemoved) {
		err = p.checkApart(ctx, src, archive, strings.TrimPrefix(markerPrefix, "."))
	}
	if !errcode.Has(err, errcode.NotRemoved) {
		return err
	}
	return errcode.Errorf(errcode.NotRemoved,
		"%s; choose an existing --archive-dir inside the source folder, or move without --archive-dir", causeOf(err))
}

// checkApart implements CheckApart. dstPrefix is the name prefix for the marker file if it is written at dst. A marker
// written at the source always gets a name that is hidden from listings.
func (p *Probe) checkApart(ctx context.Context, src File, dst filecopy.Target, dstPrefix string) error {
	found, err := p.run(ctx, src, dst, func(written, other File) (File, []File) {
		name := dstPrefix + dst.Token
		if written.At.URL() == src.At.URL() {
			name = markerPrefix + dst.Token
		}
		views := []File{other.below(name)}
		inner := elements(written.resolved())
		for i := range inner {
			views = append(views, other.below(strings.Join(inner[i:], "/")+"/"+name))
		}
		outer := other.resolved()
		for range elements(outer) {
			outer = outer.parent()
			view := outer
			if local, ok := outer.Backend.(backend.FileSystem); ok {
				view.Backend = local.Below(outer.At)
			}
			views = append(views, view.below(name))
		}
		return written.below(name), views
	})
	if found {
		return errcode.Errorf(errcode.DestInvalid, "%s and %s are the same folder, or one contains the other; nothing was removed",
			src.redacted(), fileOf(dst).redacted())
	}
	return err
}

// CheckSubfolder is like [Probe.CheckApart], but allows one folder to be inside the other. It fails only if they are
// the same folder.
func (p *Probe) CheckSubfolder(ctx context.Context, src File, dst filecopy.Target) error {
	name := markerPrefix + dst.Token
	found, err := p.run(ctx, src, dst, func(written, other File) (File, []File) {
		return written.below(name), []File{other.below(name)}
	})
	if found {
		return errcode.Errorf(errcode.DestInvalid, "%s and %s are the same folder; nothing was removed", src.redacted(), fileOf(dst).redacted())
	}
	return err
}

// resolved returns a local folder with its symbolic links resolved. Other folders are returned unchanged.
func (f File) resolved() File {
	if !f.At.Scheme().IsLocal() || f.At.Path() == "/" {
		return f
	}
	if path, err := filepath.EvalSymlinks(f.At.Path()); err == nil {
		f.At.Place = place.Of(place.FileURL(strings.TrimSuffix(path, "/") + "/"))
		return f
	}
	return f.parent().resolved().below(f.name() + "/")
}

// RealPath returns a folder's absolute path, with symbolic links resolved and a trailing slash. The folder need not
// exist. The result is "" if the server does not report real paths.
func RealPath(ctx context.Context, folder File) (string, error) {
	if folder.At.Scheme().IsLocal() {
		return folder.resolved().At.Path(), nil
	}
	server, ok := folder.Backend.(backend.LinkResolver)
	if !ok {
		return "", nil
	}
	path, err := server.RealPath(ctx, folder.At)
	switch _, hasParent := place.ParentURL(folder.At.URL()); {
	case errcode.Has(err, errcode.RemoteOutside):
		return "", nil
	case strings.HasPrefix(path, "/"):
		return strings.TrimSuffix(path, "/") + "/", nil
	case err != nil, path != "", !hasParent:
		return "", err
	}
	if path, err = RealPath(ctx, folder.parent()); path == "" {
		return "", err
	}
	return path + folder.name() + "/", nil
}

// elements splits a folder's path into its components.
func elements(folder File) []string {
	return strings.FieldsFunc(folder.At.Path(), func(r rune) bool { return r == '/' })
}

// CheckDistinct fails with dest.invalid if two paths refer to the same file. It writes a marker file, like
// [Probe.CheckApart], only if both exist with the same size and at least one is remote.
func (p *Probe) CheckDistinct(ctx context.Context, src File, dst filecopy.Target) error {
	to, err := fileOf(dst).stat(ctx, content.Regular)
	isMissing := err == nil && to == nil
	cannotTell := isTemporary(err) || errcode.Has(err, errcode.Login)
	if isMissing || cannotTell {
		return err
	}
	// If the destination cannot be statted, the move will not accept it as an existing copy, and without Replace it
	// will not overwrite it either. The source is then safe even if both paths are the same file, so skip writing a
	// marker file, which the server might also reject.
	if err != nil && !dst.Replace {
		return nil
	}
	from, err := src.stat(ctx, content.Regular)
	if from == nil || (to != nil && from.Size != to.Size) {
		return err
	}
	if src.At.Scheme().IsLocal() && dst.At.Scheme().IsLocal() {
		// Errors can be ignored, because os.SameFile returns false for nil.
		a, _ := os.Stat(src.At.Path())
		b, _ := os.Stat(dst.At.Path())
		if os.SameFile(a, b) && !areSeparateLinks(src, fileOf(dst)) {
			return errSameFile()
		}
		return nil
	}
	p.SharesNames = to != nil
	marker := func(f File) File { return f.sibling(markerName(dst.Token, f.name())) }
	found, err := p.run(ctx, src, dst, func(written, other File) (File, []File) {
		return marker(written), []File{marker(other)}
	})
	if found {
		return errSameFile()
	}
	return err
}

// markerName returns a name for a marker file that ends with the given file name. That way, if a server treats two
// spellings of the file name as equal, for example by ignoring case, it also treats their marker names as equal.
func markerName(token, name string) string {
	if excess := len(markerPrefix+token+name) - maxName; excess > 0 {
		name = strings.ToValidUTF8(name[excess:], "")
	}
	return markerPrefix + token + name
}

// CheckAdoptable fails with dest.exists if an existing destination file may be the source itself, even though no marker
// file detected that.
//
// The destination may be a FUSE mount of the source folder. Its cache can hide a marker, and can keep showing a file
// after the source was renamed. The move would then mistake the source for its copy and remove it, so an existing file
// on such a mount is never accepted as a copy. See TestFileOnAMountIsNoCopy in cmd/godwit/systemtest.
func CheckAdoptable(src, found File) error {
	if !found.At.Scheme().IsLocal() || !disk.IsFUSEView(found.At.Path()) {
		return nil
	}
	// If both files are on the same mount, they share its cache, so the earlier checks would have noticed if they were
	// the same file.
	if src.At.Scheme().IsLocal() && onOneDevice(src, found) {
		return nil
	}
	return errcode.Errorf(errcode.DestExists, "source not removed: %s already existed on a FUSE mount, which may be a cached view of the source; "+
		"if the mount is a different location, pass --if-exists overwrite to copy it again (this also replaces files that differ)", found.redacted())
}

func errSameFile() error {
	return errcode.Errorf(errcode.DestInvalid, "source and destination are the same file; nothing was removed")
}
