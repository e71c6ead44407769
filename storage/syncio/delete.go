package syncio

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// Delete executes the action Delete, as [Syncer.Apply] executes the other actions, and removes the
// folders that become empty. A file is kept if it has changed at the destination since the listing.
// An entry fails if the source turns out to have the file, because the listing was wrong or is out
// of date.
func (s *Syncer) Delete(ctx context.Context, entries []syncs.Entry, hooks Hooks) error {
	p := s.newPage(entries, hooks)
	if err := p.run(ctx, entries, func(e *syncs.Entry) bool { return e.Action == syncs.Delete }, (*task).delete); err != nil {
		return err
	}
	folders := map[string]bool{}
	for _, e := range entries {
		for folder := path.Dir(e.Path); e.Outcome == syncs.Deleted && folder != "." && folder != "/"; folder = path.Dir(folder) {
			folders[folder] = true
		}
	}
	// Iterate in reverse order, so that subfolders are removed before their parents.
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(folders))) {
		if err := p.guard(ctx); err != nil {
			return err
		}
		p.removeIfEmpty(ctx, folder)
	}
	return nil
}

// removeIfEmpty removes an empty folder that the source does not have. A folder that stays does no
// harm, so errors are ignored.
func (p *page) removeIfEmpty(ctx context.Context, folder string) {
	if p.source.local != nil && !p.rules.Filter.SkipsFolder(folder+"/") {
		if info, err := p.source.describe(ctx, folder); err == nil && info.Dir {
			return
		}
	}
	if x := p.destination; !x.scheme.HasBuckets() || x.keepsFolders(ctx) {
		x.removeEmpty(ctx, folder+"/")
	}
}

// keepsFolders reports whether the end is a bucket with real folders.
func (x *end) keepsFolders(ctx context.Context) bool {
	keeper, ok := x.backend.(backend.FolderKeeper)
	return ok && keeper.KeepsFolders(ctx, x.at(""))
}

// removeEmpty tries to remove a folder if it is empty. Its path ends in a slash, or is "" for the end itself.
// In a bucket it also removes an object that only marks the folder. It reports whether the folder stays
// because its server may hide files.
func (x *end) removeEmpty(ctx context.Context, folder string) (mayHide bool) {
	at := x.at(folder)
	at.Place = place.Of(strings.TrimSuffix(at.URL(), "/"))
	switch remover, removes := x.backend.(backend.FolderRemover); {
	case x.at(folder).Path() == "/":
	case x.local != nil && folder == "":
		_ = x.wholeLocal.RemoveFolder(ctx, at)
	case x.local != nil:
		_ = x.local.RemoveFolder(ctx, at)
	case removes && x.scheme.HasBuckets():
		if strings.Contains(at.Name(), "/") { // the bucket itself stays
			_ = remover.RemoveFolder(ctx, at)
		}
	case removes && !x.scheme.IsStore():
		// Some servers remove folders together with their content.
		if empty, _ := x.isEmpty(ctx, x.at(folder)); empty {
			err := remover.RemoveFolder(ctx, at)
			return errcode.Has(err, errcode.ListHidden)
		}
	}
	return false
}

func (t *task) delete(ctx context.Context) error {
	// A version with narrower patterns may have planned the deletion.
	if !t.rules.DeleteExcluded && !t.rules.Filter.SelectsPath(t.Path) {
		t.Succeed(syncs.Skipped, t.Synced)
		return nil
	}
	if err := t.checkShown(ctx); err != nil {
		return err
	}
	if err := t.connect(ctx); err != nil {
		return err
	}
	switch present, err := t.sourceHas(ctx); {
	case err != nil:
		return err
	case present:
		return errcode.Errorf(errcode.ListFailed, "the source has this file although its listing did not; the file was not deleted")
	}
	x := t.destination
	now, err := x.stat(ctx, t.Path)
	switch {
	case err != nil:
		return err
	case now == nil && x.mayBeGarbled(t.Path):
		t.Succeed(syncs.Skipped, nil)
		return nil
	case now == nil && t.Destination.Kind == content.Regular:
		t.Succeed(syncs.Deleted, nil)
		return nil
	case now == nil, t.Destination.Kind == content.Link && x.local == nil: // a server describes the target of a link
		now = t.Destination
	case !t.unchanged(now):
		t.Succeed(syncs.Skipped, nil)
		return nil
	}
	switch wanted, err := t.isWantedAsAlias(ctx); {
	case err != nil:
		return err
	case wanted:
		t.Succeed(syncs.Skipped, nil)
		return nil
	}
	if err := t.guard(ctx); err != nil {
		return err
	}
	if err := x.checkDispensable(t.Path); err != nil {
		return err
	}
	t.openFolders(ctx)
	if t.backup != nil {
		if err := t.backUp(ctx, now); err != nil {
			// What is missing may also be a part of the backup folder.
			if there, statErr := x.stat(ctx, t.Path); !isMissing(err) || statErr != nil || there != nil {
				return err
			}
		}
	}
	switch err := t.remove(ctx, now); {
	case storage.KindOf(err) == storage.ErrMismatch:
		t.Succeed(syncs.Skipped, nil)
	case err != nil:
		return err
	default:
		t.Succeed(syncs.Deleted, nil)
	}
	return nil
}

// remove removes the file of the entry. Where the place allows it, the request names the version, so
// that it cannot remove the copy of a later run if it is delayed.
func (t *task) remove(ctx context.Context, version *content.Version) error {
	x := t.destination
	if x.local != nil {
		t.disconnect()
		return x.local.Unlink(ctx, x.at(t.Path))
	}
	if remover, ok := x.backend.(backend.VersionRemover); ok {
		return remover.RemoveVersion(ctx, x.at(t.Path), version.ETag)
	}
	return x.backend.(backend.Remover).Remove(ctx, x.at(t.Path))
}

// sourceHas asks the source for the file of the entry.
func (t *task) sourceHas(ctx context.Context) (bool, error) {
	if !t.rules.SourceMayHave(t.Path) || (t.rules.DeleteExcluded && t.isExcluded(ctx)) {
		return false, nil
	}
	present, err := t.source.isFile(ctx, t.Path)
	switch {
	case err == nil && present:
		marker, err := t.isMarker(ctx, t.Path)
		return !marker, err
	case err == nil:
		return present, nil
	case backend.AsError(err).Code == errcode.PathInvalid: // a folder or a link is in the way
		return false, nil
	case !concernsAll(backend.AsError(err)) && t.source.hasFileAbove(ctx, t.Path):
		return false, nil
	}
	return false, err
}

// isExcluded reports whether the filter excludes the file of the entry, by its path or by the size and
// the age that it has at the source now.
func (t *task) isExcluded(ctx context.Context) bool {
	if t.rules.Excludes(t.Path, nil) {
		return true
	}
	source, err := t.source.stat(ctx, t.Path)
	return err == nil && t.rules.Excludes(t.Path, source)
}

// unchanged reports whether the destination is still the file that was listed. If the sync deletes
// only its own files, the destination must also be the file that the sync wrote.
func (t *task) unchanged(now *content.Version) bool {
	listed := *t.Destination
	if !exact(&listed) && t.rules.Delete == syncs.DeleteOwn && t.Synced != nil {
		listed = t.Synced.Destination
	}
	if t.maybeWritten && t.backup != nil {
		listed.Changed = now.Changed // an earlier attempt may have linked the file to its backup
	}
	return matches(&listed, now)
}
