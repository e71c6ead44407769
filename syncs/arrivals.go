package syncs

import (
	"fmt"
	"iter"
	"maps"
	"time"
	"unicode/utf8"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
)

// moves reports whether the events of a run name its arrivals, as those of a move or a feed do. A run that has
// arrivals counts even if the sync has become a mirror since the run started.
func (s *State) moves(run *Run) bool { return s.Spec.DeliversOnce() || run.Counts.Arrived > 0 }

// mayHaveUnannouncedFiles reports whether files may have arrived that no event names yet. The removal of the
// sync waits until those events exist. The sources may be gone, so no other sync would announce the files.
func (s *Sync) mayHaveUnannouncedFiles() bool {
	return s.Spec.Task != nil && (s.Active() != nil || s.Work.Announce) && s.moves(s.Last())
}

// isReported reports whether the last run, which has ended, creates tasks. An outdated run of a mirror leaves
// them to the queued run; see [Work.Outdated]. A move or a feed reports each run that has arrivals or new
// failures, and no other run.
func (s *State) isReported(outdated bool) bool {
	switch run := s.Last(); {
	case run.DryRun:
		return false
	case s.moves(run):
		return run.Counts.Arrived > 0 || (run.RepeatedBy == 0 && s.hasNewTrouble())
	}
	return !outdated
}

// mayLeaveTasks reports whether a run creates no tasks if it is outdated, although it otherwise would.
func (s *State) mayLeaveTasks(run *Run) bool { return !run.DryRun && !s.moves(run) }

// hasNewTrouble reports whether the last run has more failures than the run before it, or another error.
func (s *State) hasNewTrouble() bool {
	code, failures := s.Last().trouble()
	if code == "" && failures == 0 {
		return false
	}
	for _, before := range s.Runs[1:] {
		if before.RepeatedBy != 0 { // its trouble has not been reported
			continue
		}
		knownCode, known := before.trouble()
		if code == knownCode && failures <= known {
			return false
		}
		if !before.Partial && before.Status != StatusCanceled {
			break
		}
	}
	return true
}

func (r *Run) trouble() (code errcode.Code, failures int64) {
	if r.Err != nil {
		code = r.Err.Code
	}
	return code, r.Counts.Done[plan.Failed].Files + r.FolderErrorCount
}

// Announcement makes the events that name the files which have arrived in a run.
type Announcement struct {
	run   int64
	early EarlyEvents
	first task.State
	// data is what all events have in common.
	data map[string]any
	// onlyWithFiles means that no event is made only to report the status of the run.
	onlyWithFiles bool
}

// arrival is a file in an event.
type arrival struct {
	Path string `json:"path"`
	// RawPath is set if the path is not valid UTF-8.
	RawPath []byte `json:"rawPath,omitempty"`
	Size    int64  `json:"size"`
	ModTime string `json:"modTime,omitempty"`
	CRC64   string `json:"crc64nvme,omitempty"`
	// SourceChanged means that the source no longer had the content of the copy, and was not removed.
	SourceChanged bool `json:"sourceChanged,omitempty"`
}

func arrivalOf(e *plan.Entry) arrival {
	synced := e.Synced
	a := arrival{Path: e.Path, Size: synced.Size(), SourceChanged: synced.Superseded}
	if !utf8.ValidString(e.Path) {
		a.RawPath = []byte(e.Path)
	}
	if modified := synced.Source.ModTime; !modified.IsZero() {
		a.ModTime = modified.UTC().Format(time.RFC3339Nano)
	}
	if synced.HasCRC64 {
		a.CRC64 = fmt.Sprintf("%016x", synced.CRC64)
	}
	return a
}

// After returns the last path that earlier events of the run cover.
func (a *Announcement) After() string { return a.early.After }

// Events yields the events for the pages after [Announcement.After]: at least one, unless the run continues or
// an earlier event is open. The same pages give the same events with the same ids. An error of the pages ends
// the sequence.
func (a *Announcement) Events(pages iter.Seq2[[]plan.Entry, error]) iter.Seq2[task.State, error] {
	return func(yield func(task.State, error) bool) {
		named := []arrival{}
		part := a.early.Parts + 1
		var size plan.EventSize
		for entries, err := range pages {
			if err != nil {
				yield(task.State{}, err)
				return
			}
			for _, e := range entries {
				if !e.ArrivedIn(a.run) {
					continue
				}
				if size.IsFull() {
					if !yield(a.event(part, named), nil) {
						return
					}
					named = named[:0]
					part++
					size = plan.EventSize{}
				}
				named = append(named, arrivalOf(&e))
				size.Add(e.Path)
			}
		}
		if len(named) > 0 || !a.onlyWithFiles {
			yield(a.event(part, named), nil)
		}
	}
}

// EventID returns the id of a run's event with a number from 1, given the id of the first.
func EventID(first string, part int) string {
	if part == 1 {
		return first
	}
	return fmt.Sprint(first, "_", part)
}

func (a *Announcement) event(part int, named []arrival) task.State {
	event := a.first
	event.ID = EventID(event.ID, part)
	data := maps.Clone(a.data)
	data["part"] = part
	data["files"] = named
	return withData(event, data)
}
