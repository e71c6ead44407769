package progress

import (
	"cmp"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/vbauerster/mpb/v8"
	"github.com/vbauerster/mpb/v8/decor"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

const (
	// maxBars is the maximum number of bars shown at once. The total line still counts all transfers.
	maxBars = 8
	// BarInterval is how often progress on a terminal is updated.
	BarInterval = 200 * time.Millisecond
	// totalPriority is the sort priority that places the line with the totals below all other bars.
	totalPriority = 1 << 20
)

// Bars draws a bar for each running transfer, and a total if there are several.
//
// The library draws in its own goroutines. They get immutable views through atomic pointers, so
// they need no lock.
type Bars struct {
	w      io.Writer
	p      *mpb.Progress
	layout layout
	waits  waitNotices

	mu        sync.Mutex // guards the fields below
	drawn     map[string]*bar
	sum       tally
	meter     meter
	order     int
	total     *mpb.Bar
	totalText atomic.Pointer[string]
}

// bar is the progress bar for one transfer.
type bar struct {
	b     *mpb.Bar
	meter meter
	view  atomic.Pointer[view]
	// name is the transfer's name. label is the name shortened to fit the line.
	name  string
	label atomic.Pointer[string]
}

// view is the content of a bar. It is immutable.
type view struct {
	t     *pb.Transfer
	meter meter
}

// newBars returns a display for a terminal with the given number of columns, or 0 if unknown. expected is the number of
// transfers, or 0 if unknown.
func newBars(w io.Writer, columns, expected int, options ...mpb.ContainerOption) *Bars {
	l := layoutFor(cmp.Or(columns, 80))
	options = append(options, mpb.WithOutput(w), mpb.WithWidth(l.bar), mpb.WithRefreshRate(BarInterval))
	s := &Bars{
		w:      w,
		drawn:  map[string]*bar{},
		sum:    newTally(expected),
		layout: l,
		p:      mpb.New(options...),
	}
	if expected > 1 {
		s.totalText.Store(new(string))
		s.total = s.p.New(0, mpb.NopStyle(), mpb.BarPriority(totalPriority),
			mpb.PrependDecorators(decor.Any(func(decor.Statistics) string { return *s.totalText.Load() })))
	}
	return s
}

// Show implements Display.
func (s *Bars) Show(t *pb.Transfer) {
	s.mu.Lock()
	note := s.update(t)
	s.mu.Unlock()
	if note != "" {
		s.Note(note)
	}
	if notice := s.waits.next(t); notice != "" {
		s.Note(notice)
	}
}

// update updates the bars and returns a line to print permanently, or "".
func (s *Bars) update(t *pb.Transfer) string {
	now := time.Now()
	s.sum.update(t)
	s.meter.observe(now, s.sum.moved)
	text := s.sum.text(&s.meter)
	s.totalText.Store(&text)
	b := s.drawn[t.GetId()]
	if b == nil {
		if b = s.draw(t); b == nil {
			return ""
		}
	}
	before := Reason(b.view.Load().t)
	b.meter.follow(now, t)
	if t.GetDestination() != nil { // brief states omit the destination, and so the name
		b.view.Store(&view{t: t, meter: b.meter})
		s.rename(b, Name(t))
	}
	b.b.SetTotal(max(Total(t), 0), false)
	b.b.SetCurrent(Position(t))
	if client.Terminal(t.GetStatus()) {
		s.end(b, t)
	}
	if after := Reason(t); after != "" && after != before && t.GetStatus() != pb.Transfer_FAILED {
		return Name(t) + ": " + StatusLine(t, now)
	}
	return ""
}

// draw adds a bar if there is space for it. With several transfers, only running transfers get a
// bar.
func (s *Bars) draw(t *pb.Transfer) *bar {
	several := s.total != nil
	if client.Terminal(t.GetStatus()) || (several && (len(s.drawn) >= maxBars || t.GetStatus() != pb.Transfer_RUNNING)) {
		return nil
	}
	b := &bar{}
	b.view.Store(&view{t: t})
	b.label.Store(new(Name(t)))
	s.order++
	b.b = s.p.New(max(Total(t), 0), mpb.BarStyle().Lbound("[").Filler("=").Tip(">").Padding(" ").Rbound("]"),
		mpb.BarPriority(s.order), mpb.BarFillerTrim(),
		mpb.BarOptional(mpb.BarRemoveOnComplete(), several),
		mpb.PrependDecorators(decor.Any(func(decor.Statistics) string { return b.view.Load().left(*b.label.Load(), s.layout) })),
		mpb.AppendDecorators(decor.Any(func(decor.Statistics) string { return b.view.Load().right(s.layout) })))
	s.drawn[t.GetId()] = b
	return b
}

// rename sets a bar's name and recomputes all labels so that they stay distinguishable.
func (s *Bars) rename(b *bar, name string) {
	if b.name == name {
		return
	}
	b.name = name
	var names []string
	for _, each := range s.drawn {
		names = append(names, each.name)
	}
	for _, each := range s.drawn {
		each.label.Store(new(shortName(each.name, names, s.layout.name)))
	}
}

// end stops updating a transfer's bar. If there are several transfers, it also removes the bar from the screen.
func (s *Bars) end(b *bar, t *pb.Transfer) {
	if t.GetStatus() == pb.Transfer_COMPLETED {
		b.b.SetTotal(-1, true)
	} else {
		b.b.Abort(s.total != nil)
	}
	delete(s.drawn, t.GetId())
}

// Note implements Display.
func (s *Bars) Note(line string) {
	if _, err := fmt.Fprintln(s.p, line); err != nil {
		fmt.Fprintln(s.w, line) // the bars are already closed
	}
}

// Close implements Display.
func (s *Bars) Close() {
	// Return to the start of the line, where the progress bar library expects the cursor. The terminal may have moved
	// it by echoing ^C.
	fmt.Fprint(s.w, "\r")
	s.mu.Lock()
	for _, b := range s.drawn {
		b.b.Abort(s.total != nil)
	}
	if s.total != nil {
		s.total.Abort(true)
	} else {
		// The library prints pending notes only while it has a bar.
		s.p.New(0, mpb.NopStyle(), mpb.BarPriority(totalPriority)).Abort(true)
	}
	s.mu.Unlock()
	s.p.Wait()
}
