package syncactor

import (
	"context"
	"strings"
	"time"

	"godwit/actors/record"
	"godwit/storage/pages"
	"godwit/storage/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// mirror connects the ends of the worker's run.
func (w *syncWorker) mirror(spec *syncs.Spec) (*syncio.Mirror, *errcode.Error) {
	m, err := w.cfg.OpenMirror(spec, spec.Rules(w.run.Number, w.run.Started))
	if err != nil {
		return nil, record.AsError(err)
	}
	return m, nil
}

// checkMounts fails or adds gaps if a disk that earlier runs have used is not mounted. The function
// that it returns fails if a disk has been unmounted since the call.
func (w *syncWorker) checkMounts(ctx context.Context) (stillMounted func() *errcode.Error, err *errcode.Error) {
	m, err := w.mirror(w.specOfRun())
	if err != nil { // the planner and the batches report it, or wait
		return func() *errcode.Error { return nil }, nil
	}
	known, gaps, err := m.CheckMounts(w.run.Mounts, func(folder string) []syncs.Entry { return w.sampleIndex(ctx, folder) })
	w.run.Mounts = known
	w.run.AddGaps(gaps)
	mounted := m.Mounts()
	return func() *errcode.Error { return m.CheckStillMounted(mounted) }, err
}

// sampleSize is how many files show whether a folder still has its content.
const sampleSize = 100

// sampleIndex returns the first files below a folder that the index has, as far as it can be read.
func (w *syncWorker) sampleIndex(ctx context.Context, folder string) (sample []syncs.Entry) {
	for page, err := range w.pages.Pages(ctx, w.state.Index, pages.Query{After: folder}) {
		if err != nil {
			break
		}
		for _, e := range page.Entries {
			below := strings.HasPrefix(e.Path, folder)
			if len(sample) == sampleSize || (!below && e.Path > folder) {
				return sample
			}
			if below && e.Synced != nil {
				sample = append(sample, e)
			}
		}
	}
	return sample
}

// checkEnds refuses to begin a run that would verify nothing, or fill the wrong disk.
func (p *planner) checkEnds(ctx context.Context, m *syncio.Mirror) *errcode.Error {
	if p.state.Index.Counts().HasFiles() {
		if err := m.CheckDestination(ctx); err != nil {
			return err
		}
	}
	return m.CheckChecksums(ctx)
}

// nameCacheTime is how long a FUSE or SMB mount, here or behind a server, may still report a
// deleted file under another spelling.
const nameCacheTime = 1200 * time.Millisecond

// awaitNameCaches waits until the destination has forgotten the files that the run has deleted.
func (w *syncWorker) awaitNameCaches(ctx context.Context) {
	if w.state.Spec.Template.Destination.Scheme().HasBuckets() {
		return
	}
	select {
	case <-time.After(nameCacheTime):
	case <-ctx.Done():
	}
}

// finishFolders sets the modes of folders at the end of a run, and reports whether it has succeeded.
func (w *syncWorker) finishFolders(ctx context.Context) bool {
	if !w.state.Spec.Perms {
		return true
	}
	m, err := w.mirror(&w.state.Spec)
	gaps := []syncs.Gap{{AtDestination: true, Err: err}}
	if err == nil {
		gaps = m.FinishFolders(ctx, w.cfg.Guard)
	}
	w.run.AddGaps(gaps)
	return len(gaps) == 0
}
