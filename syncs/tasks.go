package syncs

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// deriveID returns an id in the sync's namespace. The id is derived deterministically from the sync and parts, so that
// the next owner creates no duplicate.
func (s *State) deriveID(prefix string, parts ...any) string {
	parts = append([]any{s.Spec.Name, s.Created.UnixNano()}, parts...)
	sum := sha256.Sum256(fmt.Appendln(nil, parts...))
	hash := base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:15])
	return namespace.Qualify(namespace.Of(s.Spec.Name), prefix+"_"+strings.ToLower(hash))
}

// taskID returns the id of a task that reports a run's result. A run that is held for approval finishes twice: once
// when it is held, and again after the approval.
func (s *State) taskID(run *Run, purpose string) string {
	if s.EventSalt != "" {
		purpose += " " + s.EventSalt
	}
	return s.deriveID("sync", run.Number, run.Step, purpose)
}

// renewEventSalt picks a new salt for the run's event IDs, unless its first event may already exist. After the state
// store is restored from a backup, a run with the same number may finish again with different files, and an event with
// the old ID would be dropped as a duplicate. The salt must be persisted before the events are created. See
// TestRunThatEndsAgainHasAnotherEvent.
func (m *machine) renewEventSalt(run *Run) {
	if run.Early.Parts == 0 && run.Early.Through == "" {
		m.EventSalt = fmt.Sprintf("%x-%x", m.Now.UnixNano(), math.Float64bits(m.Random))
	}
}

// Notices builds the notifications for a finished run.
type Notices struct {
	state  State
	run    Run
	notice request.Notice
	// warning is the run's warning if it needs the user's attention, or nil.
	warning *errcode.Error
}

// Tasks returns the notification tasks. cause is the most frequent failure in the run's report, or the zero value.
func (n *Notices) Tasks(cause plan.Failure) []task.State {
	if n == nil || n.run.RepeatedBy != 0 {
		return nil
	}
	notice := n.notice
	notice.Error = namespace.PlainText(namespace.Of(n.state.Spec.Name), n.run.explanation(cause))
	if n.warning != nil && n.run.Status == StatusSucceeded {
		notice.Warning = n.warning.Text()
	}
	idOf := func(purpose string) string { return n.state.taskID(&n.run, purpose) }
	return n.state.notifications(notice, n.run.Finished, idOf)
}

// tasks returns the tasks and notifications that report a run's result. For a move, the run's event is returned in
// arrivals instead of in tasks.
func (s *State) tasks(run *Run) (tasks []task.State, notices *Notices, arrivals *Announcement) {
	total := run.Total()
	counts := map[string]int64{"extra": run.Cursor.Findings.Extra, "verified": run.Counts.Verified}
	if s.moves(run) {
		total = run.Counts // the earlier run has its own events
		counts["arrived"] = total.Arrived
		counts["removed"] = total.Removed
	}
	if s.moves(run) || s.Spec.Stability().Period > 0 {
		counts[plan.Unstable.String()] = total.Done[plan.Unstable].Files
	}
	var done int64
	for o := plan.New; o <= plan.Failed; o++ {
		counts[o.String()] = total.Done[o].Files
		done += total.Done[o].Files
	}
	failed := total.Done[plan.Failed].Files
	ns, name := namespace.Split(s.Spec.Name)
	notice := request.Notice{
		ID:        name,
		Status:    string(run.Status),
		Total:     int(done + run.Counts.Pending.Files),
		Completed: int(done - failed),
		Failed:    int(failed + run.FolderErrorCount),
	}
	reason := namespace.PlainText(ns, run.Reason)
	if run.Err != nil {
		reason = string(run.Err.Code)
	}
	concerns := s.concernsOf(run)
	if s.Spec.Task != nil {
		data := map[string]any{
			"name":            name,
			"run":             run.Number,
			"status":          run.Status,
			"reason":          reason,
			"counts":          counts,
			"unlistedFolders": run.FolderErrorCount,
			"startTime":       run.Started,
			"finishTime":      run.Finished,
			"report":          "/godwit.v1.SyncService/ListSyncEntries",
			"warnings":        append([]string{}, Warnings(&s.Spec, run)...),
		}
		if e := cmp.Or(concerns.Failure, concerns.Warning); e != nil {
			data["attention"] = map[string]any{"code": e.Code, "message": namespace.PlainText(ns, e.Message)}
		}
		t := *s.Spec.Task
		t.Tag = name
		id := cmp.Or(run.TaskID, s.taskID(run, "task")) // the run may have finished before an import
		event := task.State{ID: id, Spec: t}
		if s.moves(run) {
			data["destination"] = s.Spec.Template.Destination.Redacted()
			arrivals = &Announcement{run: run.Number, early: run.Early, first: event, data: data}
			// Omit an event that lists no files if an earlier event that lists files may still be waiting for a retry.
			// The empty event could be delivered first, and the recipient would then clear the destination, including
			// files that it was never told about. See TestNoEventWithoutFilesFollowsAnOpenEvent.
			arrivals.onlyWithFiles = run.Early.Through != "" || s.followsOpenEvent(run)
		} else {
			tasks = append(tasks, withData(event, data))
		}
	}
	return tasks, &Notices{state: *s, run: *run, notice: notice, warning: concerns.Warning}, arrivals
}

// explanation describes in one sentence why a finished run did not succeed, or what it left undone.
func (r *Run) explanation(cause plan.Failure) string {
	if r.Err != nil {
		return r.Err.Text()
	}
	var causes []string
	if failed := r.Counts.Done[plan.Failed].Files; failed > 0 {
		text := plan.CountedFiles(failed) + " failed"
		if cause.Err != nil && len(r.FolderErrors) == 0 { // otherwise cause may be the folder error reported below
			text += fmt.Sprintf("; %s: %s", cause.Path, cause.Err.Text())
		}
		causes = append(causes, text)
	}
	if len(r.FolderErrors) > 0 && r.FolderErrors[0].Err != nil {
		first := &r.FolderErrors[0]
		causes = append(causes, fmt.Sprintf("folder %s failed: %s", cmp.Or(first.Folder, "./"), first.Err.Text()))
	}
	if r.Reason != "" {
		causes = append(causes, r.Reason)
	} else if r.Status == StatusCanceled {
		causes = append(causes, "the run was canceled")
	}
	return strings.Join(causes, "; ")
}

// notifications returns the tasks that deliver notice to the configured channels. Their expiry is measured from the
// given time.
func (s *State) notifications(notice request.Notice, at time.Time, idOf func(purpose string) string) (tasks []task.State) {
	success := notice.Status == string(StatusSucceeded)
	for i, n := range s.Spec.Notifications {
		if spec, ok := task.Notifying(n, notice, success, at); ok {
			tasks = append(tasks, task.State{ID: idOf(fmt.Sprint("notification ", i)), Spec: spec})
		}
	}
	return tasks
}

func withData(event task.State, data map[string]any) task.State {
	text, _ := json.Marshal(data) // cannot fail for strings and numbers
	event.Spec.Text = string(text)
	return event
}
