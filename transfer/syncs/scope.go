package syncs

import (
	"slices"
	"strings"

	"godwit/transfer/errcode"
)

// A partial run covers only named paths. It asks both ends for those paths instead of listing them, and keeps the other
// pages of the index by reference. It deletes nothing, and does not count as the last success.

// maxScope limits the paths of a [Scope] in bytes, because they are stored in a record.
const maxScope = 512 << 10

// Scope says what a run covers, and for whom. The zero value is a scheduled run.
type Scope struct {
	// Requested means that a caller waits for the result.
	Requested bool `record:"requested"`
	// Partial means that the run covers only Files, which are sorted. An ended run does not keep them.
	Partial bool     `record:"partial"`
	Files   []string `record:"files"`
	// Retry means that Files are those that have failed in the run before.
	Retry bool `record:"retry"`
}

// requestedScope returns the scope of a request for some paths, or for all if there are none.
func requestedScope(paths []string) (Scope, *errcode.Error) {
	const field = "files"
	for _, path := range paths {
		if strings.HasSuffix(path, "/") {
			return Scope{}, errcode.Invalid(errcode.PathInvalid, field, "%.80q is a folder; name its files, or run the whole sync", path)
		}
		if e := CheckPath(path); e != nil {
			return Scope{}, errcode.Invalid(e.Code, field, "%.80q: %s; paths are relative to the source", path, e.Message)
		}
	}
	scope := Scope{Requested: true, Partial: len(paths) > 0, Files: slices.Compact(slices.Sorted(slices.Values(paths)))}
	if scope.tooLarge() {
		return Scope{}, errcode.Invalid(errcode.TooLarge, field, "the paths have more than 512 KiB; split the list, or run the whole sync")
	}
	return scope, nil
}

func (s Scope) tooLarge() bool {
	size := 0
	for _, path := range s.Files {
		size += len(path) + 1
	}
	return size > maxScope
}

// with returns the scope of one run that serves for two.
func (s Scope) with(o Scope) Scope {
	both := Scope{Requested: s.Requested || o.Requested, Partial: s.Partial && o.Partial, Retry: s.Retry && o.Retry}
	if both.Partial {
		both.Files = slices.Concat(s.Files, o.Files)
		slices.Sort(both.Files)
		both.Files = slices.Compact(both.Files)
	}
	return both
}

// restrict turns off the settings that need complete listings, if the run is partial.
func (s Scope) restrict(spec *Spec) {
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
	case ev.KeepOrder:
		m.noteStop()
		m.keepDisks()
		m.requestRun(m.allowRuns)
		return nil
	case !scope.Partial:
		m.takeDisks(ev.Disks)
		m.bind(ev.Binding)
		m.renewOrder()
		m.requestRun(m.allowRuns)
		return nil
	case m.Queued && m.QueuedScope.with(scope).tooLarge():
		return m.refuse(errcode.State, "512 KiB of paths already wait for the next run; try again when it has started")
	}
	if ev.Binding != nil {
		m.bind(ev.Binding)
	}
	if m.hasWholeRunLeft() { // a request for some paths says nothing about the others
		m.noteInterruption()
	} else {
		m.renewOrder()
	}
	m.queue(m.Spec.DryRun, scope)
	m.SupersedePreview()
	if m.OnDemand && m.Interrupted && !m.Paused {
		m.resume(m.unpause)
	}
	return nil
}

// Untouched returns the reference with which a partial run keeps a page of the index without reading it.
func (r PageRef) Untouched() PageRef {
	r.Counts = Counts{}
	return r
}
