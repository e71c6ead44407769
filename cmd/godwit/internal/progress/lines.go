package progress

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// LineInterval is how often progress is printed when the output is not a terminal.
const LineInterval = 5 * time.Second

// ManyTransfers is the number of transfers above which only the total is printed.
const ManyTransfers = 20

// Lines writes progress as plain lines: one at each change of state, and one
// every few seconds in between.
type Lines struct {
	w        io.Writer
	interval time.Duration
	now      func() time.Time
	// single is set if there is only one transfer. totalOnly is set if there are too many transfers to print a line for
	// each.
	single, totalOnly bool
	// omitsFailures is set if the command prints failures itself.
	omitsFailures bool
	// everyState enables lines for routine states too; see [Lines.isRoutine].
	everyState bool
	waits      waitNotices

	mu    sync.Mutex // guards the fields below
	seen  map[string]*line
	sum   tally
	total meter
	last  time.Time
}

// line records the last output for one transfer.
type line struct {
	meter  meter
	status pb.Transfer_Status
	error  string
	waits  bool
	at     time.Time
}

// newLines returns a display that writes plain lines, at most one per transfer and interval.
func newLines(w io.Writer, expected int, interval time.Duration, now func() time.Time) *Lines {
	return &Lines{
		w:         w,
		interval:  interval,
		now:       now,
		single:    expected == 1,
		totalOnly: expected > ManyTransfers,
		seen:      map[string]*line{},
		sum:       newTally(expected),
		last:      now(),
	}
}

// Show implements Display.
func (l *Lines) Show(t *pb.Transfer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.sum.update(t)
	switch {
	case l.omitsFailures && t.GetStatus() == pb.Transfer_FAILED:
	case l.totalOnly:
		l.showFailure(t)
	default:
		l.showOne(t)
	}
	if notice := l.waits.next(t); notice != "" {
		fmt.Fprintln(l.w, notice)
	}
	if l.sum.expected > 1 {
		l.showTotal()
	}
}

func (l *Lines) showOne(t *pb.Transfer) {
	now := l.now()
	s := l.seen[t.GetId()]
	describe := statusWithError
	if s == nil {
		describe = StatusLine
		s = &line{at: now}
		l.seen[t.GetId()] = s
	}
	s.meter.follow(now, t)
	waits := t.GetWaitReason() != ""
	beginsWait := waits && !s.waits
	changed := s.status != t.GetStatus() || s.error != t.GetError().GetCode() || beginsWait
	due := t.GetStatus() == pb.Transfer_RUNNING && now.Sub(s.at) >= l.interval
	worthShowing := changed || due
	if !worthShowing || l.isRoutine(t, now) {
		return
	}
	s.at = now
	s.status = t.GetStatus()
	s.error = t.GetError().GetCode()
	s.waits = waits
	if l.single && client.Terminal(t.GetStatus()) {
		return // the command prints the result itself
	}
	if t.GetStatus() != pb.Transfer_RUNNING || waits {
		fmt.Fprintf(l.w, "%s: %s\n", Name(t), describe(t, now))
		return
	}
	l.progress(t, &s.meter)
}

// isRoutine reports whether t is a new transfer that was just queued or, if there are several transfers, just started.
// Such a state is printed only if it persists, so that a small file produces one line of output instead of three.
func (l *Lines) isRoutine(t *pb.Transfer, now time.Time) bool {
	isNew := t.GetCreateTime() != nil && now.Sub(t.GetCreateTime().AsTime()) < l.interval
	startsInList := t.GetStatus() == pb.Transfer_RUNNING && !l.single
	begins := t.GetStatus() == pb.Transfer_QUEUED || startsInList
	return !l.everyState && isNew && begins && Reason(t) == ""
}

func (l *Lines) progress(t *pb.Transfer, m *meter) {
	pace := answerDue(t)
	if pace == "" && m.known {
		pace = cli.JoinParts(rateText(m), etaText(m, Total(t)))
	}
	node := OnNode(t.GetOwner().GetNode())
	fmt.Fprintf(l.w, "%s: running, %s\n", Name(t), cli.JoinParts(strings.TrimSpace(Percent(t)), Amount(t), pace, node))
}

// showFailure writes a line for a failed transfer, once.
func (l *Lines) showFailure(t *pb.Transfer) {
	if t.GetStatus() == pb.Transfer_FAILED && l.seen[t.GetId()] == nil {
		l.seen[t.GetId()] = &line{}
		fmt.Fprintf(l.w, "%s: %s\n", Name(t), StatusLine(t, l.now()))
	}
}

// showTotal writes the total once per interval.
func (l *Lines) showTotal() {
	now := l.now()
	l.total.observe(now, l.sum.moved)
	if now.Sub(l.last) < l.interval {
		return
	}
	l.last = now
	fmt.Fprintln(l.w, l.sum.text(&l.total))
}

// Note implements Display.
func (l *Lines) Note(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fmt.Fprintln(l.w, text)
}

// Close implements Display.
func (l *Lines) Close() {}
