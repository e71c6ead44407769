package batch

import (
	"cmp"
	"math"
	"time"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxFileWait is the maximum delay before individual files are retried, for the default number of retries. It is short
// because a file that always fails holds up its batch, and thus the run, for the sum of these delays, and does so again
// when the run retries failed files.
const maxFileWait = time.Second

// FileBackoff returns the delay before small files are retried when their servers are available.
func FileBackoff(failures int, random float64) time.Duration {
	limit := maxFileWait
	if failures > request.DefaultRetries { // the user asked for more retries, so wait longer
		limit = maxProblemWait
	}
	return min(errcode.Backoff(failures, random), limit)
}

// Concurrency returns how many files to copy at a time, up to limit. Under a rate limit, in bytes per second, it
// returns the number of files that can be copied in two seconds. More would be no faster and would hold connections
// that other jobs need.
func Concurrency(entries []plan.Entry, rate int64, limit int) int {
	var files, bytes int64
	for i := range entries {
		if e := &entries[i]; e.Action == plan.Copy && e.Size() <= plan.LargeFile {
			files++
			bytes += e.Size()
		}
	}
	if rate == 0 || bytes == 0 || 2*files < int64(len(entries)) {
		return limit
	}
	inTwoSeconds := 2 * float64(rate) * float64(files) / float64(bytes)
	return int(min(max(inTwoSeconds, 2), float64(limit)))
}

// MaxConnections returns how many connections the pending small files can use, at least 1.
func (s *State) MaxConnections() int {
	t := &s.Spec.Template
	most := max(1, int(s.remainingSmall()))
	most = min(most, cmp.Or(t.Connections, most))
	if t.RateLimit == 0 || t.RateSchedule != "" { // a schedule may lift the limit at any time
		return most
	}
	entries, _ := s.pendingSmall()
	return Concurrency(entries, t.RateLimit, most)
}

// attempt is a single attempt to process a batch's small files, which need no separate transfer. It occupies one of the
// node's scheduler slots.
type attempt struct {
	phase attemptPhase
	began time.Time
	// files is the number of entries that this attempt has finished. bytes is the part of [Context.Read] that was read
	// for those entries.
	files, bytes int64
	// retrying is the reason files are waiting for a retry, or "".
	retrying string
}

type attemptPhase uint8

const (
	noAttempt attemptPhase = iota
	awaitingSlot
	copying
	stopping
)

func (a *attempt) running() bool { return a.phase == copying || a.phase == stopping }

// inFlight returns the number of bytes read for pending entries.
func (a *attempt) inFlight(read int64) int64 {
	if !a.running() {
		return 0
	}
	return max(0, read-a.bytes)
}

// restricted reports whether small files remain but cannot be copied right now.
func (s *State) restricted() bool { return s.restriction != "" && s.remainingSmall() > 0 }

// advanceSmall requests a scheduler slot if small files remain and nothing prevents copying them.
func (m *machine) advanceSmall() {
	switch {
	case m.restricted():
		m.Spec = m.Spec.AfterWait()
		m.stopSmall()
	case m.small.phase == noAttempt && m.remainingSmall() > 0:
		m.small.phase = awaitingSlot
		m.do(RequestSlot{Started: m.interrupted, Size: m.smallBytes(), NotBefore: m.problem.notBefore})
	}
}

// stopSmall stops the attempt and reports whether it has already stopped.
func (m *machine) stopSmall() bool {
	switch m.small.phase {
	case awaitingSlot:
		m.releaseSlot()
	case copying:
		m.small.phase = stopping
		m.do(StopSmall{})
	case noAttempt, stopping:
	}
	return m.small.phase == noAttempt
}

func (m *machine) releaseSlot() {
	m.small = attempt{}
	m.do(ReleaseSlot{})
}

func (m *machine) onSlotGranted() {
	if m.small.phase != awaitingSlot { // the request was withdrawn
		return
	}
	m.small = attempt{phase: copying, began: m.Now}
	entries, indexes := m.pendingSmall()
	m.do(CopySmall{Entries: entries, Indexes: indexes, Interrupted: m.interrupted})
}

// pendingSmall returns copies of the pending entries without a transfer, and their indexes.
func (s *State) pendingSmall() (entries []plan.Entry, indexes []int) {
	for i := range s.entries {
		e := &s.entries[i]
		if e.Action != plan.NoAction && (e.Action == plan.Delete) == s.Deletes && s.large[i] == nil {
			entries = append(entries, e.Clone())
			indexes = append(indexes, i)
		}
	}
	return entries, indexes
}

// leftovers returns the entries for which an interrupted attempt may have left a temporary file.
func (m *machine) leftovers() []plan.Entry {
	if !m.interrupted || m.Deletes {
		return nil
	}
	entries, _ := m.pendingSmall()
	return entries
}

func (m *machine) onSmallDone(ev SmallDone) {
	m.small.files++
	m.small.bytes = min(m.small.bytes+ev.Entry.Size(), m.Read)
	m.small.retrying = ""
	m.finish(ev.Index, ev.Entry)
}

func (m *machine) onSmallEnded(ev SmallEnded) {
	if !ev.Unsent {
		m.transferred += m.Read
	}
	err := ev.Err
	if ev.Stopped || err != nil {
		m.interrupted = true
	} else if m.remainingSmall() > 0 {
		err = errcode.Errorf(errcode.Internal, "batch %s contains unsupported entries", m.ID)
	}
	if err != nil {
		m.onProblem(err)
		m.do(HostFailed{Wait: min(err.RetryAfter, maxHostBusy), Status: err.Status})
	}
	m.releaseSlot()
}

// reportProgress reports how much is left to copy. It does nothing until the host has responded.
func (m *machine) reportProgress() {
	a := &m.small
	responded := a.files != 0 || m.Read != 0
	if !a.running() || !responded {
		return
	}
	pending := m.smallBytes()
	p := ReportProgress{
		Files:     m.remainingSmall(),
		Size:      pending + a.bytes,
		Remaining: max(0, pending-a.inFlight(m.Read)),
		Movable:   m.movable(),
		Unsaved:   max(1, a.inFlight(m.Read)), // requests in flight are lost too
	}
	if a.files > 0 {
		p.Estimated = true
		p.Left = m.Now.Sub(a.began) / time.Duration(a.files) * time.Duration(p.Files)
	}
	if m.Read > 0 { // the largest files finish last
		byBytes := m.Now.Sub(a.began).Seconds() * float64(p.Remaining) / float64(m.Read)
		p.Left = max(p.Left, time.Duration(min(byBytes, math.MaxInt32)*float64(time.Second)))
	}
	m.do(p)
}

// smallBytes returns the size of the pending small files.
func (s *State) smallBytes() (bytes int64) {
	for i := range s.entries {
		e := &s.entries[i]
		copies := e.Action != plan.NoAction && e.Action != plan.Delete
		if copies && e.Size() <= plan.LargeFile && s.large[i] == nil {
			bytes += e.Size()
		}
	}
	return bytes
}

// movable reports whether copying small files may be interrupted just to migrate the batch to a faster node. It returns
// false if the batch removes files, must not deliver a file twice, or reads from an SFTP or FTP server, which may
// delete files on read.
func (s *State) movable() bool {
	return !s.Deletes && !s.Spec.DeliversOnce() && !s.Spec.Template.Source.Scheme().ReadsUnchecked()
}
