package syncio

import (
	"context"
	"path"
	"slices"

	"godwit/storage/backend"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// explainObstacle returns a specific error if a write failed because of a conflicting destination file or folder, and
// err otherwise. Each kind of server reports that case differently.
func (p *preparer) explainObstacle(ctx context.Context, e *plan.Entry, err error) error {
	if !failsOneFile(err) {
		return err
	}
	if cause := backend.AsError(err); backend.IsPathTaken(cause) {
		return p.explainFailure(cause)
	}
	if obstacle := p.obstacle(ctx, e); obstacle != nil {
		return obstacle
	}
	return err
}

// explainFailure returns the error for an entry whose write failed with err. Most S3 servers let the objects "a" and
// "a/b" coexist, so only the response to a write reveals a conflict.
func (p *pair) explainFailure(err *errcode.Error) *errcode.Error {
	if !backend.IsPathTaken(err) {
		return err
	}
	return p.folderInTheWay("a folder where a file is expected, or a file where a parent folder is expected")
}

// inTheWay returns the error for a file whose path conflicts with the obstacle described by what.
func inTheWay(rules *plan.Rules, what string) *errcode.Error {
	remedy := "; remove it"
	if rules.Delete == "" {
		remedy += policyOf(rules).suggestDelete(", or use 'godwit sync --delete' if this sync created it")
	}
	return plan.InTheWay(errcode.PathInvalid, "the destination has "+what+remedy)
}

// folderInTheWay is like inTheWay, but for a conflict that may be with a folder. If backups are stored next to their
// originals, the error explains that the folder contains backups, which would be lost if it were removed.
func (p *pair) folderInTheWay(what string) *errcode.Error {
	if !p.rules.BackupsInPlace {
		return inTheWay(p.rules, what)
	}
	return plan.InTheWay(errcode.PathInvalid, "the destination has "+what+
		"; the folder contains backups of deleted files, which may be the only copies; "+
		"move it elsewhere, and use --backup-dir to avoid this")
}

// obstacle returns an error if the destination has a folder at the file's path, or a non-folder at one of its
// ancestors.
func (p *preparer) obstacle(ctx context.Context, e *plan.Entry) error {
	x := p.destination
	switch {
	case x.Scheme.HasBuckets() || e.Destination != nil:
		return nil
	case x.IsFolder(ctx, e.Path):
		return p.folderInTheWay("a folder where a file is expected")
	case x.HasFileAbove(ctx, e.Path):
		return inTheWay(p.rules, "a file or symlink where a parent folder is expected")
	}
	return nil
}

// clearFolder handles a copy that failed with cause. If a folder without files is in the way and the sync may replace
// or delete files, clearFolder removes the folder and returns nil. Otherwise it returns the attempt's error. A killed
// run can leave such a folder behind, and no file deletion would remove it.
func (p *preparer) clearFolder(ctx context.Context, e *plan.Entry, cause error) error {
	mayRemove := p.rules.Delete != "" || p.rules.MayReplace()
	if !mayRemove || !plan.IsInTheWay(cause) || !p.destination.IsFolder(ctx, e.Path) {
		return cause
	}
	// If the removal fails temporarily, for example because the connection is lost, return that error instead of cause.
	// cause is permanent and would fail the file without a retry. See TestRemovalOfEmptyFoldersIsRetried.
	if err := p.removeEmptyFolders(ctx, e.Path); filework.IsStop(err) || backend.IsTemporary(err) {
		return err
	}
	if p.destination.HasFolder(ctx, e.Path) {
		return cause
	}
	return nil
}

// removeEmptyFolders removes a destination folder unless it contains a file at any depth. A sync with --delete also
// removes the partial files in it, which listings omit. The folder may remain even if the result is nil.
func (p *preparer) removeEmptyFolders(ctx context.Context, folder string) error {
	x := p.destination
	remover, removes := x.Backend.(backend.Remover)
	var partials []string
	opts := backend.ListOptions{Recursive: true, Folders: true, Probes: true}
	opts.Temporary = func(name string) {
		deletable := p.rules.Delete != "" && path.Ext(name) != ".godwit-old" // a file whose replacement was interrupted is kept
		if removes && deletable {
			partials = append(partials, path.Join(folder, name))
		}
	}
	folders := []string{folder}
	for info, err := range x.Lister.List(ctx, x.At(folder+"/"), opts) {
		if err != nil || !info.Dir {
			return err
		}
		folders = append(folders, path.Join(folder, info.Path))
	}
	for _, partial := range partials {
		if err := p.guard.check(ctx); err != nil {
			return err
		}
		if err := remover.Remove(ctx, x.At(partial)); backend.IsTemporary(err) {
			return err
		}
	}
	for _, empty := range slices.Backward(folders) {
		if err := p.guard.check(ctx); err != nil {
			return err
		}
		if err := p.removeIfEmpty(ctx, empty, nil); backend.IsTemporary(err) {
			return err
		}
	}
	return nil
}
