package file

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/storage/disk"
	"godwit/transfer/place"
)

// Part limits for local files.
const (
	preferredPart = 4 << 20
	maxParts      = 10_000
	maxPart       = 1 << 40
)

// Backend implements [backend.FileSystem] for a node's local files. Create one with [New].
//
// A Backend keeps only its configuration between calls. Every upload is fully described by its partial file and its
// journal, so another process can resume it at any time.
type Backend struct {
	guard backend.Guard
	// mounts may be nil.
	mounts Mounts
	disk   backend.Disk
	// anchors holds the paths of the configured roots and the data folder, with symlinks resolved. Jobs do not check
	// whether the disks that contain these are mounted; see [Config.DataDir].
	anchors   []string
	lastMount *atomic.Pointer[knownMount]
	// roots is nil if any path is allowed. Paths in excluded are denied even if they are under a root.
	roots, excluded []string
	buffers         *backend.BufferPool
	syncs           *dirSync
	folders         *folders
	// top, if set, is the folder below which symlinks are not followed.
	top string
	// umask is that of the process.
	umask fs.FileMode
	// group is the group of new files and folders, or ownGroup.
	group int
	// noXattr makes the store behave as on a file system without extended
	// attributes; for tests.
	noXattr bool
	// bootTag returns a tag that identifies the current boot. It is currentBootTag unless a test replaces it.
	bootTag func() string
	// isRemote is the function of that name, except in tests.
	isRemote func(path string) bool
}

var _ backend.FileSystem = (*Backend)(nil)

// New returns a Backend restricted to files under cfg.Roots, or an unrestricted one if there are no roots. It returns
// ErrInvalid if a root is not a clean absolute path, and other error kinds if a root cannot be opened.
func New(cfg Config) (*Backend, error) {
	if cfg.Buffers == nil {
		cfg.Buffers = backend.NewBufferPool(defaultBuffers)
	}
	for _, root := range cfg.Roots {
		if !filepath.IsAbs(root) || filepath.Clean(root) != root {
			return nil, disk.Invalid("open objects", root, "file root must be a clean absolute path")
		}
		r, err := os.OpenRoot(root)
		if err != nil {
			return nil, disk.Error("open objects", root, storage.ErrUnavailable, err)
		}
		_ = r.Close()
	}
	if len(cfg.Roots) == 0 {
		cfg.Roots = nil
	}
	var anchors []string
	for _, folder := range append([]string{cfg.DataDir}, cfg.Roots...) {
		if resolved, err := filepath.EvalSymlinks(folder); err == nil {
			anchors = append(anchors, resolved)
		}
	}
	return &Backend{
		roots:     cfg.Roots,
		mounts:    cfg.Mounts,
		anchors:   anchors,
		lastMount: new(atomic.Pointer[knownMount]),
		buffers:   cfg.Buffers,
		syncs:     newDirSync(),
		folders:   newFolders(),
		umask:     Umask(),
		group:     ownGroup,
		bootTag:   currentBootTag,
		isRemote:  isRemote,
	}, nil
}

// Bind is the [backend.Driver] for files.
func (o *Backend) Bind(at backend.Location, guard backend.Guard) (backend.Backend, error) {
	bound := *o
	bound.guard = guard
	bound.disk = at.Disk
	return &bound, nil
}

// Site implements [backend.PartWriter].
func (o *Backend) Site() string { return "" }

// Limits implements [backend.PartWriter].
func (o *Backend) Limits() backend.Limits {
	return backend.Limits{
		MinPart:    1,
		MaxPart:    maxPart,
		Preferred:  preferredPart,
		MaxParts:   maxParts,
		MaxPut:     backend.StreamBuffer,
		Checkpoint: time.Second,
	}
}

// Begin implements [backend.PartWriter]. It creates the partial file, its journal, and any missing
// parent folders. If the size is known, Begin reserves the space or returns ErrFull. It returns
// ErrExists if the Token was used for this name before and Retry is not set, ErrInvalid if the name
// exists and is not a file, and ErrNotFolder if a parent is not a folder.
func (o *Backend) Begin(ctx context.Context, at backend.Location, opts backend.BeginOptions) (_ backend.Upload, err error) {
	const op = "begin"
	defer o.convert(at.Name(), &err)
	ctx, err = o.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return backend.Upload{}, err
	}
	name := at.Name()
	p, err := o.openNamed(ctx, op, name, true)
	if err != nil {
		return backend.Upload{}, err
	}
	defer p.Close()
	if err := checkToken(op, name, opts.Token); err != nil {
		return backend.Upload{}, err
	}
	if info, err := p.lstat(p.base); err != nil {
		return backend.Upload{}, o.fail(op, name, err)
	} else if info != nil && !info.Mode().IsRegular() {
		return backend.Upload{}, notFile(op, name)
	}
	up := backend.Upload{Name: name, ID: partialName(p.base, opts.Token)}
	if opts.Size <= preferredPart {
		up.ID = o.growingName(p, opts.Token)
	}
	if opts.Retry {
		if err := p.removeUpload(up.ID); err != nil {
			return backend.Upload{}, o.fail(op, name, err)
		}
	}
	if err := o.createUpload(p, up.ID, opts.Size, opts.Metadata.Sparse); err != nil {
		return backend.Upload{}, o.fail(op, name, err)
	}
	p.uploadBegun(up.ID)
	return up, nil
}

// createUpload creates an upload's partial file and journal; on failure, it leaves neither behind. Small files need no
// journal and no preallocation. Sparse files are not preallocated either.
func (o *Backend) createUpload(p *objectFolder, id string, size int64, sparse bool) error {
	partial, err := p.createFile(id)
	if err != nil {
		return err
	}
	defer partial.Close()
	o.giveGroup(p.Root, id)
	sparse = sparse && makeSparse(partial, size)
	if 0 <= size && size <= preferredPart {
		return nil
	}
	var journal *os.File
	if !sparse {
		err = reserve(partial, size)
	}
	if err == nil && o.syncs.isFAT(p.handle) {
		err = o.syncClusters(p, partial)
	}
	if err == nil {
		o.markDurable(partial, 0)
		journal, err = p.createFile(journalName(id))
	}
	if err != nil {
		return errors.Join(err, p.remove(id))
	}
	return journal.Close()
}

func (p *objectFolder) createFile(name string) (*os.File, error) {
	return p.openFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
}

// removeUpload removes an upload's partial file and journal, if they exist. It unlinks them and never truncates,
// because the partial file may already be published under its final name.
func (p *objectFolder) removeUpload(id string) error {
	return errors.Join(p.remove(id), p.remove(journalName(id)))
}

// Sync implements [backend.PartWriter]. It syncs the data, then the journal, then the folder. If the data or the
// journal cannot be written, no part can be trusted, so Sync discards all parts. It then returns ErrFull if the disk is
// full, and ErrPartLost otherwise.
func (o *Backend) Sync(ctx context.Context, up backend.Upload) (err error) {
	const op = "sync"
	defer o.convert(up.Name, &err)
	// Don't wait for the root to be mounted. A transfer calls Sync before it pauses, so waiting here would keep the
	// transfer from handling further commands.
	if err := o.checkMount(up.Name, false); err != nil {
		return err
	}
	ctx, err = o.guard.Permit(ctx, backend.Read, place.FileURL(up.Name))
	if err != nil {
		return err
	}
	p, partial, err := o.openPartial(ctx, op, up, os.O_RDWR)
	if err != nil {
		return err
	}
	defer p.Close()
	defer partial.Close()
	if err := o.syncParts(p, partial, up.ID); err != nil {
		return o.discardParts(p, op, up, err)
	}
	return o.fail(op, up.Name, o.syncs.Sync(filepath.Dir(up.Name)))
}

// syncParts syncs the partial file and its journal. If there is no journal, it does a full sync of the partial file,
// because a data-only sync might skip its extended attributes.
func (o *Backend) syncParts(p *objectFolder, partial *os.File, id string) error {
	journal, err := p.openFile(journalName(id), os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return partial.Sync()
	}
	if err != nil {
		return err
	}
	defer journal.Close()
	info, err := journal.Stat() // entries are written after their data
	if err != nil {
		return err
	}
	if err := errors.Join(disk.SyncData(partial), disk.SyncData(journal)); err != nil {
		return err
	}
	o.markDurable(partial, info.Size())
	return nil
}

// discardParts discards all parts after a failed sync or close. The kernel marks pages that it failed to write as
// clean, so a second sync would succeed without writing them.
func (o *Backend) discardParts(p *objectFolder, op string, up backend.Upload, err error) error {
	err = errors.Join(err, o.forgetParts(p, up.ID))
	return disk.Error(op, up.Name, backend.ErrPartLost, err)
}

// Abort implements [backend.PartWriter].
func (o *Backend) Abort(ctx context.Context, up backend.Upload) (err error) {
	const op = "abort"
	defer o.convert(up.Name, &err)
	ctx, err = o.permit(ctx, backend.CleanUp, place.FileURL(up.Name))
	if err != nil {
		return err
	}
	p, err := o.openUpload(ctx, op, up)
	if errors.Is(err, backend.ErrNoUpload) {
		return nil
	}
	if err != nil {
		return err
	}
	defer p.Close()
	p.uploadEnded(up.ID)
	if err := p.removeUpload(up.ID); err != nil {
		return o.fail(op, up.Name, err)
	}
	p.dropClaim(up.ID, false)
	return o.fail(op, up.Name, o.syncs.Sync(filepath.Dir(up.Name)))
}

// Remove implements [backend.Remover]. It returns ErrInvalid if the path is not a regular file.
func (o *Backend) Remove(ctx context.Context, at backend.Location) (err error) {
	const op = "delete"
	defer o.convert(at.Name(), &err)
	ctx, err = o.permit(ctx, backend.Change, at.URL())
	if err != nil {
		return err
	}
	name := at.Name()
	p, err := o.openNamed(ctx, op, name, false)
	switch storage.KindOf(err) {
	case storage.ErrNotFound, storage.ErrNotFolder:
		return o.checkMount(name, false)
	}
	if err != nil {
		return err
	}
	defer p.Close()
	info, err := p.lstat(p.base)
	switch {
	case err != nil:
		return o.fail(op, name, err)
	case info == nil:
		return o.checkMount(name, false)
	case !info.Mode().IsRegular():
		return notFile(op, name)
	}
	return o.fail(op, name, o.removeObject(ctx, p))
}

// openNamed validates a path and opens its parent folder.
func (o *Backend) openNamed(ctx context.Context, op, name string, create bool) (*objectFolder, error) {
	if err := ctx.Err(); err != nil {
		return nil, disk.Error(op, name, storage.ErrUnavailable, err)
	}
	if err := checkName(op, name); err != nil {
		return nil, err
	}
	if o.isExcluded(name) {
		return nil, o.fail(op, name, backend.ErrOutside)
	}
	p, err := o.open(name, create)
	if err != nil {
		return nil, o.fail(op, name, err)
	}
	return p, nil
}

// openUpload validates an upload handle and opens its folder. It returns ErrNoUpload if the folder is missing or a
// power failure may have damaged the upload.
func (o *Backend) openUpload(ctx context.Context, op string, up backend.Upload) (*objectFolder, error) {
	if err := checkUpload(op, up); err != nil {
		return nil, err
	}
	p, err := o.openNamed(ctx, op, up.Name, false)
	if errors.Is(err, storage.ErrNotFound) || errors.Is(err, storage.ErrNotFolder) {
		return nil, noUpload(op, up, err)
	}
	if err == nil && o.mayBeDamaged(p, up) {
		_ = p.Close()
		return nil, noUpload(op, up, fs.ErrNotExist)
	}
	return p, err
}

// openPartial is like openUpload, but also opens the partial file with flag. The caller must close both.
func (o *Backend) openPartial(ctx context.Context, op string, up backend.Upload, flag int) (*objectFolder, *os.File, error) {
	p, err := o.openUpload(ctx, op, up)
	if err != nil {
		return nil, nil, err
	}
	partial, err := p.openFile(up.ID, flag, 0)
	if err != nil {
		_ = p.Close()
		return nil, nil, noUpload(op, up, err)
	}
	return p, partial, nil
}

// tooShort returns the error for a partial file that lacks bytes that were written to it.
func tooShort(op string, up backend.Upload) error {
	return &storage.Error{Op: op, Name: up.Name, Kind: backend.ErrPartLost, Err: errors.New("partial file is too short")}
}

// noUpload returns the error to report when an upload's partial file or journal cannot be opened.
func noUpload(op string, up backend.Upload, err error) error {
	switch disk.KindOf(err, "") {
	case storage.ErrNotFound, storage.ErrNotFolder:
		return &storage.Error{Op: op, Name: up.Name, Kind: backend.ErrNoUpload}
	}
	return disk.Error(op, up.Name, storage.ErrUnavailable, err)
}

// fail converts a file system error to a storage error, and returns nil for nil. A path that escapes its root results in
// ErrInvalid.
func (o *Backend) fail(op, name string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrExist):
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrExists, Err: err}
	case errors.Is(err, backend.ErrLinkOutside), isEscape(err):
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: backend.ErrLinkOutside}
	case errors.Is(err, backend.ErrOutside):
		return &storage.Error{Op: op, Name: name, Kind: storage.ErrInvalid, Err: backend.ErrOutside}
	}
	return diskError(op, name, err)
}

// isEscape reports whether os.Root rejected a path for escaping the root. Package os does not export that error.
func isEscape(err error) bool {
	path, ok := errors.AsType[*fs.PathError](err)
	return ok && path.Err != nil && path.Err.Error() == "path escapes from parent"
}

// checkPart returns a description of the problem with a part's range, or "" if there is none.
func checkPart(number int, offset, size int64) string {
	switch {
	case number < 1 || number > maxParts:
		return "part number out of range"
	case size < 0 || size > maxPart:
		return "part size out of range"
	case offset < 0 || offset > math.MaxInt64-size:
		return "part offset out of range"
	}
	return ""
}
