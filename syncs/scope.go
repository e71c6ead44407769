package syncs

import (
	"slices"
	"strings"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// A partial run covers only named paths. It asks both ends for those paths instead of listing them, and keeps the other
// pages of the index by reference. It deletes nothing, and does not count as the last success.

// maxScope limits the paths of a [Scope] that a record holds, in bytes.
const maxScope = 512 << 10

// Scope says what a run covers, and for whom. The zero value is a scheduled run.
type Scope struct {
	// Requested means that a caller waits for the result.
	Requested bool `record:"requested"`
	// Partial means that the run covers only Files, which are sorted. An ended run does not keep them.
	Partial bool     `record:"partial"`
	Files   []string `record:"files"`
	// LongList is the name of Files if they are stored outside the record, and otherwise "".
	LongList string `record:"long_list"`
	// Retry means that Files are those that have failed in the run before.
	Retry bool `record:"retry"`
}

// requestedScope returns the scope of a request for some paths, or for all if there are none.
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

// setFiles sorts paths, and makes them the files of a scope that has none.
func (s *Scope) setFiles(paths []string) {
	slices.Sort(paths)
	s.Files = slices.Compact(paths)
	if IsLongScope(s.Files) {
		s.LongList = plan.List{Files: s.Files}.Name()
	}
}

// IsLongScope reports whether the paths of a run are stored outside the record.
func IsLongScope(paths []string) bool { return plan.List{Files: paths}.Size()+len(paths) > maxScope }

// dropFiles forgets the paths of a run that has ended.
func (s *Scope) dropFiles() {
	s.Files = nil
	s.LongList = ""
}

// canJoin reports whether a request may share a queued run. A program that requests one path after another during
// a pause would have a long list stored again for each of them, so short lists do not add up to a long one.
func (s Scope) canJoin(queued Scope) bool {
	both := s.with(queued)
	if s.LongList == "" {
		return both.LongList == "" || both.LongList == queued.LongList
	}
	return plan.List{Files: both.Files}.CheckSize("") == nil
}

// with returns the scope of one run that serves for two.
func (s Scope) with(o Scope) Scope {
	both := Scope{Requested: s.Requested || o.Requested, Partial: s.Partial && o.Partial, Retry: s.Retry && o.Retry}
	if both.Partial {
		both.setFiles(slices.Concat(s.Files, o.Files))
	}
	return both
}

// restrict turns off the settings that need complete listings, if the run is partial.
func (s Scope) restrict(spec *plan.Spec) {
	if s.Partial {
		spec.Delete = ""
		spec.DeleteExcluded = false
	}
}

// HasPartialRun reports whether a run that has not ended covers only some paths.
func (s *State) HasPartialRun() bool {
	active := s.Active()
	return (s.Queued && s.QueuedScope.Partial) || (active != nil && active.Partial) || (s.Previewing() && s.Preview.Run.Partial)
}

// onRunRequest handles a [RequestRun], which ends no pause. A request for some paths comes from a program, so its run
// waits during a pause.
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
	if m.hasWholeRunLeft() { // a request for some paths says nothing about the others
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
