package filemove

import (
	"cmp"
	"context"
	"io"
	"slices"

	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// CanRename reports whether a file or folder can be renamed within one location: the backend supports it, and the paths
// are not known to be on different disks. It does not contact a server.
func CanRename(from, to File) bool {
	if _, moves := from.Backend.(backend.Mover); !moves {
		return false
	}
	return !from.At.Scheme().IsLocal() || onOneDevice(from.folder(), to.folder())
}

// folder returns f if it is a folder, and otherwise its parent.
func (f File) folder() File {
	if f.At.IsFolder() {
		return f
	}
	return f.parent()
}

// PlanRename stats a source that is about to be renamed and verifies the given checksums. It returns nil if the file
// must be copied instead: for a symbolic link, a missing source, or an existing destination that must not be replaced.
// The copy path handles these cases.
func PlanRename(ctx context.Context, from, to File, replace bool, sums ...content.Checksum) (*backend.Info, error) {
	if !CanRename(from, to) {
		return nil, nil
	}
	info, err := from.Backend.Stat(ctx, from.At)
	if err != nil || info.Size < 0 {
		return nil, unlessRefusal(err)
	}
	if !from.At.Scheme().OverHTTP() { // WebDAV does not report links
		entry, err := from.lstat(ctx)
		if err != nil || entry.Link || entry.Dir || entry.Special {
			return nil, unlessRefusal(err)
		}
	}
	if !replace {
		if there, err := to.stat(ctx, content.Regular); there != nil || unlessRefusal(err) != nil {
			return nil, err
		}
	}
	if len(sums) > 0 {
		if _, _, err := from.comparable(info.Version(), sums...).ReadTo(ctx, io.Discard); err != nil {
			return nil, err
		}
	}
	return &info, nil
}

// lstat returns information about a file or folder without following symbolic links. If it has to fall back to a folder
// listing and the name is not listed, it returns the zero value.
func (f File) lstat(ctx context.Context) (backend.Info, error) {
	if describer, ok := f.Backend.(backend.LinkDescriber); ok {
		return describer.Lstat(ctx, f.At)
	}
	lister, ok := f.Backend.(backend.Lister)
	if !ok {
		return backend.Info{}, nil
	}
	name := f.name()
	isOther := func(path string) bool { return path != name && path != name+"/" }
	for info, err := range lister.List(ctx, f.parent().At, backend.ListOptions{Skip: isOther}) {
		if info.Path == "" || !isOther(info.Path) {
			return info, err
		}
	}
	return backend.Info{}, nil
}

// IsFolder reports whether f is known to be an existing folder. It returns false for symbolic links and for the root or
// home folder of a disk or server.
func IsFolder(ctx context.Context, f File) (bool, error) {
	if slices.Contains([]string{"", "/", "/~/"}, f.At.Path()) {
		return false, nil
	}
	info, err := f.lstat(ctx)
	return err == nil && info.Dir, unlessRefusal(err)
}

// unlessRefusal ignores an error that means that the server rejected the request. It returns err only if it is
// temporary or a login failure.
func unlessRefusal(err error) error {
	if isTemporary(err) || errcode.Has(err, errcode.Login) {
		return err
	}
	return nil
}

// Rename moves a file, symbolic link or folder within one disk or server, creating parent folders as needed. It
// replaces only a file with a file, and only if replace is set. It fails with source.not_renamed if the rename is
// rejected. After any error, use [IsRenamed] to determine the outcome, because a backend may have retried a request
// whose response was lost.
func Rename(ctx context.Context, from, to File, replace bool) error {
	err := rename(ctx, from, to)
	if replace && errcode.Has(err, errcode.DestExists) {
		err = renameOver(ctx, from, to)
	}
	if err == nil || unlessRefusal(err) != nil {
		return err
	}
	return errcode.Errorf(errcode.NotRenamed, "%s", backend.AsError(err).Message)
}

// renameOver replaces a file after checking that it is not the source under another name. A WebDAV server removes the
// destination first, which would remove the source. On a disk, renaming between two hard links to the same file does
// nothing.
func renameOver(ctx context.Context, from, to File) error {
	source, err := from.stat(ctx, content.Regular)
	if err != nil {
		return err
	}
	there, err := to.stat(ctx, content.Regular)
	if err != nil {
		return err
	}
	mover, moves := from.Backend.(backend.Mover)
	isFile := func(v *content.Version) bool { return v != nil && v.Kind == content.Regular }
	bothAreFiles := isFile(source) && isFile(there)
	if !moves || !bothAreFiles {
		return errcode.Errorf(errcode.DestExists, "cannot replace %s: source and destination must both be files", to.redacted())
	}
	if from.mayBeOneFile(source, there) {
		if from.At.Scheme().IsLocal() {
			return errSameFile()
		}
		if _, err := checkEqual(ctx, from, source, to, there); !errcode.Has(err, errcode.DestExists) {
			return cmp.Or(err, errSameFile())
		}
	}
	return mover.Replace(ctx, from.At, to.Backend, to.At)
}

// mayBeOneFile reports whether a and b, which are on the same disk or server as f, could describe the same file. That
// is the case if they agree in all attributes that a rename preserves.
func (f File) mayBeOneFile(a, b *content.Version) bool {
	if f.At.Scheme().IsLocal() && a.Kind == content.Regular {
		identified := a.ETag != "" && b.ETag != ""
		if identified && !backend.SameFile(a.ETag, b.ETag) {
			return false
		}
	}
	return a.EqualAfterRename(b)
}

// IsRenamed reports whether an interrupted [Rename] of the given file version took effect. If so, and the destination
// is local, it syncs the destination folder. It fails with source.changed if the file was moved and another file now
// has its old name.
func IsRenamed(ctx context.Context, from, to File, planned content.Version) (bool, error) {
	there, err := to.stat(ctx, planned.Kind)
	if there == nil || !to.mayBeOneFile(&planned, there) {
		return false, unlessRefusal(err)
	}
	source, err := from.stat(ctx, planned.Kind)
	switch {
	case err != nil:
		return false, unlessRefusal(err)
	case source != nil && from.mayBeOneFile(&planned, source):
		return false, nil
	case source != nil:
		return false, errChanged()
	}
	if local, ok := to.Backend.(backend.FileSystem); ok {
		return true, local.SyncFolder(ctx, to.At)
	}
	return true, nil
}

// CloneParents creates the destination's missing parent folders that have the same names as the source's, copying their
// owners and modes.
func CloneParents(ctx context.Context, from, to File) error {
	cloner, ok := to.Backend.(backend.FolderCloner)
	model := from.parent()
	folder := to.parent()
	if !ok || model.name() != folder.name() || len(elements(model)) < 2 || len(elements(folder)) < 2 {
		return nil
	}
	if err := CloneParents(ctx, model, folder); err != nil {
		return err
	}
	return unlessRefusal(cloner.CloneFolder(ctx, model.At, folder.At))
}

// rename moves a file to another folder, which it creates if necessary.
func rename(ctx context.Context, from, to File) error {
	local, fromLocal := from.Backend.(backend.FileSystem)
	other, toLocal := to.Backend.(backend.FileSystem)
	if fromLocal && toLocal {
		return local.MoveTo(ctx, from.At, other, to.At)
	}
	renamer, ok := from.Backend.(backend.Renamer)
	if !ok {
		return errcode.Errorf(errcode.StoreInvalid, "renaming files is not supported for this location")
	}
	err := renamer.Rename(ctx, from.At, to.At)
	creator, ok := to.Backend.(backend.FolderCreator)
	if err == nil || !ok || errcode.Has(err, errcode.DestExists) {
		return err
	}
	// Servers report a missing folder in many ways, including as a temporary error.
	if err := creator.CreateFolders(ctx, to.parent().At); err != nil {
		return err
	}
	again := renamer.Rename(ctx, from.At, to.At)
	// The first rename may have succeeded despite its temporary error, so that the second fails because the source is
	// gone. Return the temporary error, so that the caller retries and checks.
	if again != nil && isTemporary(err) {
		return err
	}
	return again
}
