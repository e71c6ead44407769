package syncs

import (
	"cmp"
	"slices"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// This file implements --expect-every. A sync is considered silent, or overdue, if it has not delivered a file for that
// long. Each period of silence is reported once.

// statusSilent is the status in reports of a missed --expect-every deadline. Runs never have this status.
const statusSilent = "SILENT"

// Expectation tracks the wait for the next file. It is zero unless [plan.Spec.ExpectEvery] is set.
type Expectation struct {
	// Since is when a file was last delivered or, failing that, when the sync started expecting files or was resumed.
	Since time.Time `record:"awaited_since"`
	// Reported is true once the notifications for the missed deadline have been created.
	Reported bool `record:"silence_reported"`
}

// tally is the highest number of delivered files seen so far in a run. When another node takes over, the counts drop
// until it has polled the batches. Without this high-water mark, the counts catching up would look like new files and
// reset the --expect-every deadline.
type tally struct{ run, arrivals int64 }

// SilentFrom returns the deadline for the next file to arrive. It returns zero if no file is expected, for example
// during a pause.
func (s *State) SilentFrom() time.Time {
	if s.Spec.ExpectEvery == 0 || s.Spec.DryRun || s.Paused {
		return time.Time{}
	}
	return s.Expectation.Since.Add(s.Spec.ExpectEvery)
}

// Silent reports whether no file has arrived for [plan.Spec.ExpectEvery].
func (s *State) Silent(now time.Time) bool {
	from := s.SilentFrom()
	return !from.IsZero() && !now.Before(from)
}

// SilenceReason returns the message for a sync that missed its --expect-every deadline.
func (s *State) SilenceReason() string {
	return "no file has arrived since " + s.Expectation.Since.UTC().Format(time.RFC3339)
}

// tally counts the files delivered by the last run. Repaired files are excluded, because if a mirror's copies keep
// being deleted, every run repairs them, which would hide the fact that the source has nothing new.
func (s *State) tally() tally {
	run := s.Last()
	if run == nil || run.DryRun {
		return tally{}
	}
	copied := run.Counts.Done[plan.New].Files + run.Counts.Done[plan.Changed].Files
	return tally{run.Number, max(copied, run.Counts.Arrived) + run.RenamedFolders}
}

// noteArrivals updates LastArrival if the last run has delivered more files.
func (m *machine) noteArrivals() {
	counted := m.tally()
	alreadyCounted := counted.run == m.counted.run && counted.arrivals <= m.counted.arrivals
	if counted.arrivals == 0 || alreadyCounted {
		return
	}
	m.counted = counted
	m.LastArrival = m.Now.UTC()
	if m.Spec.ExpectEvery == 0 {
		return
	}
	wasSilent := m.Silent(m.Now)
	m.Expectation = Expectation{Since: m.LastArrival}
	if wasSilent {
		m.persist()
	} else if m.activity != nil {
		// Make sure that the next checkpoint saves the new time. Otherwise, a node that takes over during a long batch
		// would see only the old time and report a missed deadline.
		m.activity.dirty = true
	}
}

// expect updates the --expect-every deadline after the settings change. If the sync is still overdue, it is not
// reported a second time.
func (m *machine) expect() {
	switch e := &m.Expectation; {
	case m.Spec.ExpectEvery == 0:
		*e = Expectation{}
	case e.Since.IsZero():
		e.Since = cmp.Or(m.LastArrival, m.Now.UTC())
	case m.Now.Sub(e.Since) < m.Spec.ExpectEvery:
		e.Reported = false
	}
}

// unpause unpauses the sync. No file could arrive during the pause, so the wait for the next file restarts, unless a
// missed deadline was already reported.
func (m *machine) unpause() {
	if m.Paused && m.Spec.ExpectEvery != 0 && !m.Expectation.Reported {
		m.Expectation.Since = m.Now.UTC()
	}
	m.Paused = false
	m.AllowedRun = 0
}

// silenceDue returns the time at which this node must report a missed deadline, or zero for never. Without a server, it
// is reported only during a run, so that a read-only command does not call a webhook.
func (s *Sync) silenceDue() time.Time {
	bystander := s.OnDemand && s.wanted() != runActivity
	deferred := s.deferredSilence.Equal(s.SilentFrom()) && s.defersSilenceEvent()
	switch {
	case s.Expectation.Reported, s.reportingSilence, s.Work.Removing, bystander, deferred:
		return time.Time{}
	}
	return s.SilentFrom()
}

// defersSilenceEvent reports whether the missed-deadline notification must wait. It must if running batches may have
// copied files that are not counted yet, since the recipient could delete them on being notified.
func (s *Sync) defersSilenceEvent() bool { return s.Spec.AwaitsEvents() && len(s.Work.Open) > 0 }

// checkSilence reports a missed deadline when it is due. It works independently of the current activity, because a run
// may be stuck.
func (m *machine) checkSilence() {
	if !m.reached(m.silenceDue()) {
		return
	}
	m.reportingSilence = true
	// Save the sync's record before creating the notifications, because their IDs are derived from it. A node that
	// takes over then derives the same IDs and does not create duplicates.
	m.persist()
	report := ReportSilence{From: m.SilentFrom()}
	if !m.deferredSilence.Equal(report.From) {
		notice := request.Notice{ID: m.Name, Status: statusSilent, Error: m.SilenceReason()}
		report.Notifications = m.notifications(notice, m.Now.UTC(), m.silenceID)
	}
	m.deferredSilence = time.Time{}
	// The recipient of a move may clear the destination after any notification, even one about a missed deadline. So
	// omit or delay that notification while the destination may contain files that have not been reported yet.
	awaited := m.Spec.AwaitsEvents()
	unannounced := awaited && m.mayHaveUnannouncedFiles() && m.Last().Counts.Arrived > 0
	switch {
	case m.Spec.Task == nil, unannounced:
	case m.defersSilenceEvent():
		m.deferredSilence = report.From
	default:
		report.Event = new(m.silenceEvent())
		m.silenceHoldsRun = awaited
	}
	if awaited {
		namesNothing := func(series EventSeries) bool { return !series.NamesFiles }
		report.Unless = slices.DeleteFunc(slices.Clone(m.OpenEvents), namesNothing)
	}
	m.do(report)
}

func (s *State) silenceID(purpose string) string {
	return s.deriveID("sync", statusSilent, s.SilentFrom().UnixNano(), purpose)
}

func (s *State) silenceEvent() task.State {
	event := task.State{ID: s.silenceID("task"), Spec: *s.Spec.Task}
	event.Spec.Tag = namespace.Plain(s.Spec.Name)
	event.Spec.Silence = true
	data := map[string]any{
		"name":        event.Spec.Tag,
		"status":      statusSilent,
		"reason":      s.SilenceReason(),
		"destination": s.Spec.Template.Destination.Redacted(),
		"files":       []arrival{}, // for inbox scripts that do not check the event type
		"attention":   map[string]any{"code": errcode.SyncSilent, "message": s.SilenceReason()},
	}
	if !s.LastArrival.IsZero() {
		data["arrivalTime"] = s.LastArrival
	}
	return withData(event, data)
}

func (m *machine) onSilenceReported(ev SilenceReported) {
	m.reportingSilence = false
	m.silenceHoldsRun = false
	if !m.Exists() || m.Work.Removing {
		return
	}
	m.openEvents(EventSeries{First: ev.Event, Part: 1})
	// A file may have arrived while the report was being created. That starts a new deadline, which must be reported
	// separately if it is missed.
	sameWait := m.Expectation.Since.Add(m.Spec.ExpectEvery).Equal(ev.From)
	m.Expectation.Reported = sameWait && m.deferredSilence.IsZero()
	m.persist()
}
