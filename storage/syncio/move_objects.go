package syncio

import (
	"context"
	"maps"
	"slices"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/transfer/syncs"
)

// This file keeps what a bucket has besides content when its objects are moved.

// movesAttributes reports whether the copies have to get all that their source objects have.
func (s *Syncer) movesAttributes() bool {
	return s.rules.RemoveSource && s.source.scheme.HasBuckets() && !s.spec.Template.NoMetadata
}

// inherit adds the attributes of a moved object to its target.
func (t *task) inherit(ctx context.Context, to *filecopy.Target) error {
	if !t.movesAttributes() {
		return nil
	}
	err := filecopy.Inherit(ctx, t.source.file(t.Path, t.Source), to)
	t.keptAll = to.HasAll || (t.keptAll && !t.destination.scheme.HasBuckets())
	return err
}

// noteAttributes saves the requests for the attributes of an object that becomes a file, if the response with its
// content shows that it has none.
func (t *task) noteAttributes(source *backend.Info) {
	names := len(source.Metadata.User)
	if _, dated := source.Metadata.User["mtime"]; dated {
		names--
	}
	t.keptAll = names == 0 && !source.Tagged
}

// keepingAttributes executes an action. If that finds or makes the copy of a moved object, the entry succeeds only if
// the copy has what the object has, or is in a place that cannot have it.
func (t *task) keepingAttributes(ctx context.Context, action func(*task, context.Context) error) error {
	if !t.movesAttributes() {
		return action(t, ctx)
	}
	before := t.Clone()
	t.keptAll = false
	if err := action(t, ctx); err != nil {
		return err
	}
	delivers := before.Action == syncs.Copy || before.Action == syncs.Verify || before.Action == syncs.Stat || before.Action == syncs.RecoverCopy
	if !delivers || t.keptAll || t.Action != syncs.NoAction || t.Outcome == syncs.Failed || !t.Synced.AllowsRemoval() {
		return nil
	}
	warning, err := filecopy.CheckAttributes(ctx, t.source.file(t.Path, &t.Synced.Source), t.target(), t.Synced.Destination.ETag)
	if err != nil {
		t.Entry = before
		return err
	}
	t.Stripped = warning != nil && t.archive == nil // the archived object keeps them
	return nil
}

// emptiesIntoBucket reports whether the run removes all empty folders of its source, and its destination is a bucket.
func (s *Syncer) emptiesIntoBucket() bool {
	return s.rules.RemoveSourceDirs && !s.rules.Filter.Restricts() && s.destination.scheme.HasBuckets()
}

// movesMarkers reports whether the run removes the folders of a bucket that another bucket has to get.
func (s *Syncer) movesMarkers() bool { return s.emptiesIntoBucket() && s.source.scheme.HasBuckets() }

// unmovedFolders returns the innermost empty folders of the source that the destination lacks, including the source
// itself with withRoot. The folder errors are those of the source.
func (s *Syncer) unmovedFolders(ctx context.Context, withRoot bool) (folders []string, folderErrs []syncs.FolderError) {
	want := s.listTree(ctx, s.source)
	maps.DeleteFunc(want.folders, func(folder string, _ bool) bool { return want.occupied[folder] || (folder == "" && !withRoot) })
	if len(want.folders) == 0 {
		return nil, want.folderErrs
	}
	have := s.listTree(ctx, s.destination).folders
	for _, folder := range slices.Backward(slices.Sorted(maps.Keys(want.folders))) {
		if !have[folder] {
			folders = append(folders, folder)
		}
		for above := range foldersOf(folder) {
			have[above] = true
		}
	}
	return folders, want.folderErrs
}

// DroppedFolders counts the empty folders that a move is about to remove, and that its destination does not get
// because it is a bucket and the source is not. It returns 0 if a recipient may have emptied them.
func (s *Syncer) DroppedFolders(ctx context.Context) int64 {
	if !s.emptiesIntoBucket() || s.movesMarkers() || s.rules.HandsOver {
		return 0
	}
	folders, _ := s.unmovedFolders(ctx, false) // a folder that cannot be listed is not removed
	return int64(len(folders))
}

// copyMarkers makes the empty folders of the source exist at the destination, and returns those that have failed.
func (p *page) copyMarkers(ctx context.Context) []syncs.FolderError {
	x := p.destination
	store, ok := x.backend.(backend.FolderMarker)
	if !ok {
		return nil
	}
	folders, folderErrs := p.unmovedFolders(ctx, p.source.folder.Path() != "") // a whole bucket stays
	for _, folder := range folders {
		to := p.targetIn(x, folder)
		to.Header = placement(p.header)
		err := store.MarkFolder(ctx, to.At, to.CompleteOptions)
		if err == nil {
			continue
		}
		e := backend.AsError(err)
		folderErrs = append(folderErrs, syncs.FolderError{Folder: folder, AtDestination: true, Err: e})
		if StopsRun(e) || ctx.Err() != nil || len(folderErrs) >= syncs.MaxFolderErrors {
			break
		}
	}
	return folderErrs
}
