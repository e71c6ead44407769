package syncs

import (
	"slices"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// A partial run covers only the given paths. It looks them up at the source and destination instead of listing the
// folders, and reuses the rest of the index without reading it. It deletes nothing and does not update the time of the
// last success.

// maxScope limits the total size in bytes of the [Scope] paths stored in a record.
const maxScope = 512 << 10

// Scope describes which paths a run covers and whether it was requested. The zero value is a scheduled run.
type Scope struct {
	// Requested is true if a caller is waiting for the result.
	Requested bool `record:"requested"`
	// Partial is true if the run covers only Files, which is sorted. Files is cleared when the run finishes.
	Partial bool     `record:"partial"`
	Files   []string `record:"files"`
	// LongList is the name of the stored list if Files is stored outside the record, or "".
	LongList string `record:"long_list"`
	// Retry is true if Files lists the files that failed in the previous run.
	Retry bool `record:"retry"`
}

// requestedScope returns the scope of a run requested for the given paths. An empty list selects all paths.
func requestedScope(paths []string) (Scope, *errcode.Error) {
	const field = "files"
	for _, path := range paths {
		if strings.HasSuffix(path, "/") {
			return Scope{}, errcode.Invalid(errcode.PathInvalid, field, "%.80q is a folder; specify its files, or run the whole sync", path)
		}
		if e := plan.CheckPath(path); e != nil {
			return Scope{}, errcode.Invalid(e.Code, field, "%.80q: %s; paths are relative to the source", path, e.Message)
		}
	}
	scope := Scope{Requested: true, Partial: len(paths) > 0}
	scope.setFiles(slices.Clone(paths))
	return scope, plan.List{Files: scope.Files}.CheckSize(field)
}

// setFiles sorts paths and assigns them to a scope that has no files yet.
func (s *Scope) setFiles(paths []string) {
	slices.Sort(paths)
	s.Files = slices.Compact(paths)
	if isLongScope(s.Files) {
		s.LongList = plan.List{Files: s.Files}.Name()
	}
}

// isLongScope reports whether a run's paths are too long to store in the record.
func isLongScope(paths []string) bool { return plan.List{Files: paths}.Size()+len(paths) > maxScope }

// dropFiles clears the paths of a finished run.
func (s *Scope) dropFiles() {
	s.Files = nil
	s.LongList = ""
}

// canJoin reports whether a request may be merged into a queued run. Merging short path lists must not produce one that
// is long enough to be stored separately. Otherwise, if a program requested one path after another during a pause, the
// whole list would be stored again for each request.
func (s Scope) canJoin(queued Scope) bool {
	both := s.with(queued)
	if s.LongList == "" {
		return both.LongList == "" || both.LongList == queued.LongList
	}
	return plan.List{Files: both.Files}.CheckSize("") == nil
}

// with returns the union of two scopes, for a single run that serves both requests.
func (s Scope) with(o Scope) Scope {
	both := Scope{Requested: s.Requested || o.Requested, Partial: s.Partial && o.Partial, Retry: s.Retry && o.Retry}
	if both.Partial {
		both.setFiles(slices.Concat(s.Files, o.Files))
	}
	return both
}

// restrict disables the settings that need complete listings, if the run is partial.
func (s Scope) restrict(spec *plan.Spec) {
	if s.Partial {
		spec.Delete = ""
		spec.DeleteExcluded = false
	}
}

// onRunRequest handles a [RequestRun], which does not unpause the sync. A request for specific paths is assumed to come
// from a program rather than a user, so its run waits while the sync is paused.
func (m *machine) onRunRequest(ev RequestRun) *errcode.Error {
	scope, err := requestedScope(ev.Files)
	scope.Retry = ev.Retry
	switch {
	case err != nil:
		return err
	case ev.DryRun:
		return m.preview(&m.Spec, m.Sealed.Sync, nil, scope)
	case ev.KeepSubmission:
		m.noteStop()
		m.keepDisks()
		m.requestRun(m.allowRuns)
		return nil
	case !scope.Partial:
		m.takeDisks(ev.Disks)
		m.bind(ev.Binding)
		m.renewSubmission()
		m.requestRun(m.allowRuns)
		return nil
	case m.Queued && !scope.canJoin(m.QueuedScope):
		return m.refuse(errcode.State, "too many paths are queued for the next run; try again after it starts")
	}
	if ev.Binding != nil {
		m.bind(ev.Binding)
	}
	if m.hasWholeRunLeft() { // a partial request does not renew the submission for other paths
		m.noteInterruption()
	} else {
		m.renewSubmission()
	}
	m.queue(m.Spec.DryRun, scope)
	m.SupersedePreview()
	if m.OnDemand && m.Interrupted && !m.Paused {
		m.resume(m.unpause)
	}
	return nil
}
