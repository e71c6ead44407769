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

// This file implements --expect-every. A sync is silent (overdue) if no file has arrived for that long. Each such
// period, called a silence, is reported once.

// statusSilent is the status in reports of a missed --expect-every deadline. Runs never have this status.
const statusSilent = "SILENT"

// Expectation tracks the wait for the next file. It is zero unless [plan.Spec.ExpectEvery] is set.
type Expectation struct {
	// Since is the time of the last arrival, or else the time when the sync started expecting files or was resumed.
	Since time.Time `record:"awaited_since"`
	// Reported is true once the tasks that report the missed deadline are created.
	Reported bool `record:"silence_reported"`
}

// tally is the high-water mark of a run's arrival count. After a takeover, the counts drop until the new owner has
// polled the batches. Without the high-water mark, their recovery would look like new arrivals and reset the
// --expect-every deadline.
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

// tally counts the last run's arrivals. Repaired files are excluded: if a mirror's copies keep being removed, every run
// repairs them, which would hide that the source has nothing new.
func (s *State) tally() tally {
	run := s.Last()
	if run == nil || run.DryRun {
		return tally{}
	}
	copied := run.Counts.Done[plan.New].Files + run.Counts.Done[plan.Changed].Files
	return tally{run.Number, max(copied, run.Counts.Arrived) + run.RenamedFolders}
}

// noteArrivals updates LastArrival if the last run's arrival count increased.
func (m *machine) noteArrivals() {
	counted := m.tally()
	if counted.arrivals == 0 || (counted.run == m.counted.run && counted.arrivals <= m.counted.arrivals) {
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
		// The next checkpoint must record the arrival. Otherwise, during a long batch, a new owner would see only the
		// old time and report a missed deadline.
		m.activity.dirty = true
	}
}

// expect updates the expectation for new settings. If the sync is still past its deadline, that is not reported again.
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

// silenceDue returns the time at which this node must report a missed deadline, or zero for never. An on-demand node
// reports it only during a run, so that a read-only command does not call a webhook.
func (s *Sync) silenceDue() time.Time {
	bystander := s.OnDemand && s.wanted() != runActivity
	deferred := s.deferredSilence.Equal(s.SilentFrom()) && s.defersSilenceEvent()
	if s.Expectation.Reported || s.reportingSilence || s.Work.Removing || bystander || deferred {
		return time.Time{}
	}
	return s.SilentFrom()
}

// defersSilenceEvent reports whether an inbox may have copies that are not counted yet, which an event's recipient
// could clear.
func (s *Sync) defersSilenceEvent() bool { return s.Spec.AwaitsEvents() && len(s.Work.Open) > 0 }

// checkSilence reports a missed deadline when it is due. It does not use an activity, because a run may be stuck.
func (m *machine) checkSilence() {
	if !m.reached(m.silenceDue()) {
		return
	}
	m.reportingSilence = true
	// Task ids are derived from the record. Write it first, so that the next owner derives the same ids and creates no
	// duplicates.
	m.persist()
	report := ReportSilence{From: m.SilentFrom()}
	if !m.deferredSilence.Equal(report.From) {
		notice := request.Notice{ID: m.Name, Status: statusSilent, Error: m.SilenceReason()}
		report.Notifications = m.notifications(notice, m.Now.UTC(), m.silenceID)
	}
	m.deferredSilence = time.Time{}
	// An inbox's recipient may clear the destination after any event, even one about a missed deadline. Omit or delay
	// that event while the destination may contain files that no event has listed.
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
