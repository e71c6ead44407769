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

// This file implements --expect-every. A sync is silent when no file has arrived for that time, and each
// silence is reported once.

// statusSilent is the status in the reports of a silence. No run has it.
const statusSilent = "SILENT"

// Expectation is the wait for the next file. It is the zero value without [plan.Spec.ExpectEvery].
type Expectation struct {
	// Since is the last arrival, or else when the sync began to expect files or was resumed.
	Since time.Time `record:"awaited_since"`
	// Reported means that the tasks which report the silence exist.
	Reported bool `record:"silence_reported"`
}

// tally is the highest number of arrivals that the counts of a run have shown. After a takeover, the counts
// drop until the new owner has heard from the batches. Without the highest number, their return would look
// like new arrivals, and would end a silence.
type tally struct{ run, arrivals int64 }

// SilentFrom returns when the sync is silent unless a file arrives. It returns zero if no file is expected,
// as during a pause.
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

// SilenceReason describes the silence of a silent sync.
func (s *State) SilenceReason() string {
	return "no file has arrived since " + s.Expectation.Since.UTC().Format(time.RFC3339)
}

// tally counts the arrivals of the last run. Repaired files are left out: a mirror whose copies are taken
// away repairs them in every run, which would hide that the source has nothing new.
func (s *State) tally() tally {
	run := s.Last()
	if run == nil || run.DryRun {
		return tally{}
	}
	copied := run.Counts.Done[plan.New].Files + run.Counts.Done[plan.Changed].Files
	return tally{run.Number, max(copied, run.Counts.Arrived) + run.RenamedFolders}
}

// noteArrivals notices that the counts of the last run have grown.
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
		// The next checkpoint must record the arrival. Otherwise a new owner would see only the old time
		// during a long batch, and would report a silence.
		m.activity.dirty = true
	}
}

// expect adapts the expectation to new settings. If the sync is still silent under them, the silence is not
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

// unpause ends a pause. No file could arrive during the pause, so the wait for the next file begins again,
// unless a silence has already been reported.
func (m *machine) unpause() {
	if m.Paused && m.Spec.ExpectEvery != 0 && !m.Expectation.Reported {
		m.Expectation.Since = m.Now.UTC()
	}
	m.Paused = false
	m.AllowedRun = 0
}

// silenceDue returns when this node has to report a silence, zero for never. The node of a command does so
// only during a run, so that a command which only reads calls no webhook.
func (s *Sync) silenceDue() time.Time {
	bystander := s.OnDemand && s.wanted() != runActivity
	deferred := s.deferredSilence.Equal(s.SilentFrom()) && s.defersSilenceEvent()
	if s.Expectation.Reported || s.reportingSilence || s.Work.Removing || bystander || deferred {
		return time.Time{}
	}
	return s.SilentFrom()
}

// defersSilenceEvent reports whether an inbox may have copies that its counts do not show yet. The recipient of
// an event could clear them.
func (s *Sync) defersSilenceEvent() bool { return s.Spec.AwaitsEvents() && len(s.Work.Open) > 0 }

// checkSilence reports a silence that is due. It needs no activity, because a run may be stuck.
func (m *machine) checkSilence() {
	if !m.reached(m.silenceDue()) {
		return
	}
	m.reportingSilence = true
	// The ids of the tasks are derived from the record. It is written first, so that the next owner derives
	// the same ids and creates no duplicates.
	m.persist()
	report := ReportSilence{From: m.SilentFrom()}
	if !m.deferredSilence.Equal(report.From) {
		notice := request.Notice{ID: m.Name, Status: statusSilent, Error: m.SilenceReason()}
		report.Notifications = m.notifications(notice, m.Now.UTC(), m.silenceID)
	}
	m.deferredSilence = time.Time{}
	// The recipient of an inbox may clear the destination after any event, even one about a silence. That
	// event is therefore omitted or delayed while the destination may have files that no event has named.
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
		"files":       []arrival{}, // for the script of an inbox, which may not check the type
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
	// A file may have arrived while the report was being made. A new wait has then begun, and its silence must
	// be reported separately.
	sameWait := m.Expectation.Since.Add(m.Spec.ExpectEvery).Equal(ev.From)
	m.Expectation.Reported = sameWait && m.deferredSilence.IsZero()
	m.persist()
}
