package warm

import (
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// maxRunDelay is how long a run that is due waits for the previous run's unfinished checks, measured from the most
// recent check result.
const maxRunDelay = 10 * time.Second

// check is the first phase of a run: it reads the list, checks the sources and creates downloads.
type check struct {
	// list holds the newly read URL list while downloads that are no longer on it are being canceled.
	list ListRead
	// open is the number of items still being checked. progress is the time of the most recent check result, or zero
	// while the list is being read.
	open     int
	progress time.Time
	// found holds the downloads that the check found to be needed but that are not created yet. admitted holds the
	// sizes of the downloads that this run has already started, keyed by item index.
	found    []Download
	admitted map[int]int64
}

func (m *machine) beginCheck() {
	m.checks++
	m.check = &check{admitted: map[int]int64{}}
	m.do(BeginCheck{})
	if m.commit() {
		m.do(ReadList{m.checks})
	}
}

func (m *machine) endCheck() {
	if m.check != nil {
		m.check = nil
		m.do(EndCheck{})
	}
}

// isChecking reports whether the check with this number is still current.
func (m *machine) isChecking(number int) bool { return m.check != nil && m.checks == number }

// onListRead cancels the downloads that are no longer on the list. Their items are removed only afterwards, so that the
// saved state tracks every download until it finishes.
func (m *machine) onListRead(ev ListRead) {
	if !m.isChecking(ev.Check) {
		return
	}
	if ev.Err != nil {
		m.failCheck(ev.Err)
		return
	}
	if unlisted := m.clone().setList(ev.List, m.Identify); len(unlisted) > 0 {
		m.check.list = ev
		m.do(CancelUnlisted{Check: ev.Check, Transfers: unlisted})
		return
	}
	m.checkItems(ev)
}

func (m *machine) onUnlistedCanceled(ev UnlistedCanceled) {
	switch {
	case !m.isChecking(ev.Check):
	case ev.Err != nil:
		m.failCheck(ev.Err)
	default:
		m.checkItems(m.check.list)
	}
}

func (m *machine) failCheck(err *errcode.Error) {
	m.do(LogRun{Err: err})
	m.endCheck()
	m.do(CloseGroup{m.group()})
	m.failRun(err, m.Now)
	m.commit()
}

// checkItems updates the set's items to match the URL list, and starts checking which of them have changed at the
// source. Items that already have a download or an outcome are skipped.
func (m *machine) checkItems(list ListRead) {
	m.setList(list.List, m.Identify)
	m.ListWarnings = list.Warnings
	var candidates []Download
	for i := range m.Items {
		item := &m.Items[i]
		if item.Outcome != "" || item.Transfer != "" {
			continue
		}
		spec, e := m.Request(item)
		if e != nil {
			item.fail(e)
			continue
		}
		candidates = append(candidates, Download{Item: i, Request: spec, Size: spec.Size, Latest: item.Latest()})
	}
	m.check.open = len(candidates)
	m.check.progress = m.Now
	if len(candidates) == 0 {
		m.startDownloads()
		return
	}
	m.do(CheckItems{Check: m.checks, Downloads: candidates})
}

func (m *machine) onItemChecked(ev ItemChecked) {
	if !m.isChecking(ev.Check) {
		return
	}
	item := &m.Items[ev.Download.Item]
	item.Outcome = ev.Outcome
	item.Err = ev.Err
	if ev.Outcome == "" {
		m.check.found = append(m.check.found, ev.Download)
	}
	m.check.progress = m.Now
	m.check.open--
	if m.check.open == 0 {
		m.startDownloads()
	} else {
		m.checkpointSoon()
	}
}

// startDownloads starts downloads for the items found to need one. It saves their IDs before creating them.
func (m *machine) startDownloads() {
	c := m.check
	sizes := map[int]int64{}
	for _, d := range c.found {
		sizes[d.Item] = d.Size
	}
	m.applyMaxBytes(sizes, c.admitted)
	var requests []request.Spec
	for _, d := range c.found {
		if item := &m.Items[d.Item]; item.Outcome == "" {
			item.Transfer = d.Request.ID
			c.admitted[d.Item] = d.Size
			requests = append(requests, d.Request)
		}
	}
	c.found = nil
	if len(requests) > 0 {
		if !m.commit() {
			return
		}
		m.do(CreateDownloads{Run: m.Run, Requests: requests})
	}
	if c.open == 0 {
		m.do(Then{checkFinished{m.checks}})
	}
}

// onCheckFinished ends a run's check phase once all its downloads are created.
func (m *machine) onCheckFinished(ev checkFinished) {
	if !m.isChecking(ev.check) {
		return
	}
	m.endCheck()
	m.Fetching = true
	if len(m.pending()) == 0 || m.commit() {
		m.do(CloseGroup{m.group()})
	}
}
