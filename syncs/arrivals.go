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

// moves reports whether a run's events list the files that arrived, as for a move or a feed. It is true for any run
// with arrivals, even if the sync was changed to a mirror after the run started.
func (s *State) moves(run *Run) bool { return s.Spec.DeliversOnce() || run.Counts.Arrived > 0 }

// mayHaveUnannouncedFiles reports whether files may have arrived that no event lists yet. Removing the sync waits until
// those events are created, because the sources may be gone and no other sync would announce the files.
func (s *Sync) mayHaveUnannouncedFiles() bool {
	return s.Spec.Task != nil && (s.Active() != nil || s.Work.Announce) && s.moves(s.Last())
}

// isReported reports whether the last run, which must be finished, creates tasks. An outdated mirror run leaves that to
// the queued run; see [Work.Outdated]. A move or a feed reports only runs with arrivals or new failures.
func (s *State) isReported(outdated bool) bool {
	switch run := s.Last(); {
	case run.DryRun:
		return false
	case s.moves(run):
		return run.Counts.Arrived > 0 || (run.RepeatedBy == 0 && s.hasNewTrouble())
	}
	return !outdated
}

// mayLeaveTasks reports whether a run skips creating its tasks when it is outdated.
func (s *State) mayLeaveTasks(run *Run) bool { return !run.DryRun && !s.moves(run) }

// hasNewTrouble reports whether the last run has more failures than the previous run, or a different error.
func (s *State) hasNewTrouble() bool {
	code, failures := s.Last().trouble()
	if code == "" && failures == 0 {
		return false
	}
	for _, before := range s.Runs[1:] {
		if before.RepeatedBy != 0 { // its failures were not reported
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

// Announcement builds the events that list the files that arrived in a run.
type Announcement struct {
	run   int64
	early EarlyEvents
	first task.State
	// data holds the fields common to all events.
	data map[string]any
	// onlyWithFiles suppresses events that would only report the run's status.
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
	// SourceChanged is true if the source no longer matched the copy and was therefore not removed.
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

// After returns the last path covered by the run's earlier events.
func (a *Announcement) After() string { return a.early.After }

// Events yields the events for the pages after [Announcement.After]. It yields at least one, unless the run is still in
// progress or an earlier event is open. The same pages always produce the same events and ids. An error from pages ends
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

// EventID returns the id of a run's event, given the first event's id and a 1-based part number.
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
