package warm

import (
	"slices"
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// checkpointDelay is how long results are batched before they are saved. It is also the longest that a download waits
// for other items to be checked before it starts.
const checkpointDelay = 2 * time.Second

// advance finishes the current run if it is complete, or starts a new run if one is due.
func (m *machine) advance() {
	if !m.Exists() || m.stopping {
		return
	}
	if m.Fetching && len(m.pending()) == 0 {
		if m.finishing != m.Run && (len(m.Obsolete) == 0 || m.commit()) {
			m.removeObsolete()
			m.finishing = m.Run
			m.do(Then{runFinished{m.Run}})
		}
		return
	}
	due := m.Next
	if due.IsZero() {
		return
	}
	if c := m.check; c != nil {
		if c.progress.IsZero() {
			return
		}
		if limit := c.progress.Add(maxRunDelay); due.Before(limit) {
			due = limit
		}
	}
	if m.Now.Before(due) {
		m.do(WakeAt{due})
		return
	}
	m.begin()
}

// begin starts a run, which takes over the unfinished downloads of the previous one.
func (m *machine) begin() {
	if m.Running {
		m.endCheck()
		m.do(CloseGroup{m.group()})
	}
	m.beginRun(m.Now)
	m.beginCheck()
}

// onRecovered looks for downloads that the previous owner recorded but did not create.
func (m *machine) onRecovered(ev Recovered) {
	m.Set = Set{Name: m.Name, State: ev.State, committed: ev.State.clone()}
	find := FindDownloads{Run: m.Run}
	if m.Running && !m.Fetching {
		find.Transfers = m.pending()
	}
	m.do(find)
}

// onFound resumes a run that was loaded from its record, once it is known which of its downloads exist.
func (m *machine) onFound(ev Found) {
	if m.stopping {
		return
	}
	m.recoverRun(ev.Missing)
	m.follow(m.pending())
	m.removeObsolete()
	switch {
	case m.Fetching:
		m.do(CloseGroup{m.group()})
	case m.Running && m.check == nil:
		m.beginCheck()
	}
}

func (m *machine) group() Group {
	if !m.Running {
		return Group{}
	}
	return Group{ID: m.Run, HasMembers: slices.ContainsFunc(m.Items, m.inRun)}
}

func (m *machine) onCreated(ev Created) {
	for id, e := range ev.Refused {
		m.refuse(id, e)
	}
	m.follow(slices.DeleteFunc(ev.Transfers, func(id string) bool { return ev.Refused[id] != nil }))
}

func (m *machine) follow(transfers []string) {
	if len(transfers) > 0 {
		m.do(Follow{transfers})
	}
}

// recordResult records a download's outcome and reports whether an item was waiting for it.
func (m *machine) recordResult(id string, end *transfer.State) bool {
	item := m.awaiting(id)
	switch {
	case item == nil:
		return false
	case end == nil:
		item.fail(errcode.Errorf(errcode.NotFound, "download was deleted"))
	case end.Phase == transfer.PhaseFailed:
		item.fail(end.Err)
	case end.Phase != transfer.PhaseCompleted:
		item.fail(errcode.Errorf(errcode.State, "download was canceled"))
		m.discard(item, end.Spec.Destination.URL())
	default:
		if end.Gen.Warning != nil {
			m.do(LogWarning{Transfer: id, Warning: end.Gen.Warning})
		}
		m.addVersion(item, Version{
			Destination: end.Spec.Destination.URL(),
			Requested:   m.Identify(item.URL),
			Validator:   end.Gen.Validator,
			Size:        end.Done(),
			CRC64:       end.CRC64,
			HasCRC64:    end.HasCRC64,
			Warning:     end.Gen.Warning,
			Checksum:    item.Checksum,
			Stored:      end.Gen.Stored,
			Time:        m.Started,
		})
	}
	return true
}

func (m *machine) checkpointSoon() {
	if !m.collecting {
		m.collecting = true
		m.do(CheckpointAt{m.Now.Add(checkpointDelay)})
	}
}

func (m *machine) onCheckpoint() {
	if !m.collecting { // the results were saved when the run finished
		return
	}
	m.collecting = false
	switch {
	case m.stopping:
	case m.check != nil && len(m.check.found) > 0:
		m.startDownloads()
	case m.commit():
		m.removeObsolete()
	}
}

// removeObsolete removes old versions of items. The state must be committed first, so that the versions that replace
// them are already saved.
func (m *machine) removeObsolete() {
	if len(m.Obsolete) > 0 {
		m.do(RemoveVersions{slices.Clone(m.Obsolete)})
	}
}

func (m *machine) onRunFinished(ev runFinished) {
	if m.finishing == ev.run {
		m.finishing = ""
	}
	if m.Run != ev.run || !m.Running || m.stopping {
		return
	}
	m.collecting = false
	m.endRun(m.Now)
	if !m.commit() {
		return
	}
	counts := map[Outcome]int{}
	for i := range m.Items {
		counts[m.Items[i].Outcome]++
	}
	m.do(LogRun{Counts: counts})
	m.do(Then{Tick{}})
}
