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

// moves reports whether a run's notifications list the delivered files, as they do for a move or a feed. It is true for
// any run that delivered files that way, even if the sync was changed to a mirror after the run started.
func (s *State) moves(run *Run) bool { return s.Spec.DeliversOnce() || run.Counts.Arrived > 0 }

// mayHaveUnannouncedFiles reports whether files may have been delivered without being listed in a notification yet.
// Removing the sync waits until those notifications are created, because the source files may be gone and no other sync
// would report them.
func (s *Sync) mayHaveUnannouncedFiles() bool {
	return s.Spec.Task != nil && (s.Active() != nil || s.Work.Announce) && s.moves(s.Last())
}

// isReported reports whether the last run, which must be finished, sends notifications. An outdated mirror run leaves
// that to the queued run; see [Work.Outdated]. A move or a feed reports only runs that delivered files or had new
// failures.
func (s *State) isReported(outdated bool) bool {
	switch run := s.Last(); {
	case run.DryRun:
		return false
	case s.moves(run):
		return run.Counts.Arrived > 0 || (run.RepeatedBy == 0 && s.hasNewTrouble())
	}
	return !outdated
}

// mayLeaveTasks reports whether run may skip its notifications if its listing is stale, and let the next run report for
// both. This is not allowed for dry runs, or for runs whose notifications list the delivered files.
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

// Announcement builds the notification events that list the files delivered by a run.
type Announcement struct {
	run   int64
	early EarlyEvents
	first task.State
	// data holds the fields common to all events.
	data map[string]any
	// onlyWithFiles is set if an event should be created only when it has files to list, not just to report the run's
	// status.
	onlyWithFiles bool
}

// arrival describes a delivered file in a notification.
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

// Events yields the notification events for the files after [Announcement.After]. It yields at least one, unless the
// run is still in progress or an earlier event is undelivered. The same pages always produce the same events and IDs.
// An error from pages ends the sequence.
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
