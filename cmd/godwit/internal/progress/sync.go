package progress

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"strings"
	"time"
	"unicode/utf8"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// minSyncBarColumns is the minimum terminal width for showing a sync's progress bar.
const minSyncBarColumns = 76

// Sync displays the progress of a sync run. On a terminal it redraws a single line; otherwise it prints a line every
// few seconds. It is not safe for concurrent use.
type Sync struct {
	w io.Writer
	// width is the width of the terminal, or 0 if w is not a terminal.
	width        int
	bytes, files meter
	first        *pb.SyncProgress
	last         time.Time
	drawn        bool
	// reason is that of the last state shown.
	reason string
}

// NewSync returns a display for a sync run, starting at now.
func NewSync(w io.Writer, now time.Time) *Sync {
	return &Sync{w: w, width: cli.TerminalWidth(w), last: now}
}

// observe records a progress sample for estimating the rate. Byte counts are ignored until they first change, because
// the time before that is spent connecting and listing, and the first jump includes data that resumed files already
// had.
func (s *Sync) observe(p *pb.SyncProgress, now time.Time) {
	s.first = cmp.Or(s.first, p)
	if p.GetBytesDone() != s.first.GetBytesDone() {
		s.bytes.observe(now, p.GetBytesDone())
	}
	s.files.observe(now, int64(p.GetFilesDone()))
}

// Show displays the latest state.
func (s *Sync) Show(m *pb.Sync, now time.Time) {
	s.observe(m.GetProgress(), now)
	// No update follows while a run waits, so that state must not be skipped.
	hasNewReason := m.GetReason() != "" && m.GetReason() != s.reason
	beginsWait := hasNewReason && (s.reason == "" || m.GetCounts().GetUnstable() > 0)
	switch passed := now.Sub(s.last); {
	case s.width > 0 && (beginsWait || passed >= BarInterval):
		line := []rune(s.line(m))
		fmt.Fprintf(s.w, "\r%s\x1b[K", string(line[:min(len(line), s.width-1)]))
		s.drawn = true
	case s.width == 0 && (beginsWait || passed >= LineInterval):
		fmt.Fprintln(s.w, s.line(m))
	default:
		return
	}
	s.last = now
	s.reason = m.GetReason()
}

// Close removes the line from a terminal.
func (s *Sync) Close() {
	if s.drawn {
		fmt.Fprint(s.w, "\r\x1b[K")
		s.drawn = false
	}
}

func (s *Sync) line(m *pb.Sync) string {
	p := m.GetProgress()
	pace := ""
	switch {
	case m.GetStatus() == pb.Sync_PAUSED:
		pace = "paused"
	case p.GetListing():
		pace = cli.JoinParts(s.rate(), "still listing")
	case p.GetFilesDone() == p.GetFilesTotal() && m.GetPendingDeletions() > 0:
		pace = fmt.Sprintf("%d to delete", m.GetPendingDeletions())
	default:
		pace = cli.JoinParts(s.rate(), s.timeLeft(p))
	}
	line := s.bar(m) + cli.JoinParts(SyncAmount(p), pace,
		cli.CountedIf(int(m.GetCounts().GetFailed()), "failed"), cli.Printable(m.GetReason()), ErrorText(m.GetError()))
	unchanged := cli.CountedIf(int(m.GetCounts().GetUnchanged()), "unchanged")
	file := cli.Printable(p.GetCurrentFile())
	whole := cli.JoinParts(line, unchanged, file)
	if s.width == 0 || file == "" || utf8.RuneCountInString(whole) < s.width {
		return whole
	}
	room := s.width - 1 - utf8.RuneCountInString(line+", ")
	if room < minNameWidth {
		return line
	}
	return line + ", " + cli.Shorten(path.Base(file), room)
}

// bar returns a progress bar such as " 45% [===>    ] ". It returns "" on a narrow terminal, while the total is
// unknown, or when the space is needed for a reason or an error.
func (s *Sync) bar(m *pb.Sync) string {
	p := m.GetProgress()
	totalUnknown := p.GetListing() || p.GetFilesTotal() == 0
	hasMessage := m.GetReason() != "" || m.GetError() != nil
	if s.width < minSyncBarColumns || totalUnknown || hasMessage {
		return ""
	}
	share := float64(p.GetFilesDone()) / float64(p.GetFilesTotal())
	if p.GetBytesDone() < p.GetBytesTotal() { // otherwise the listing may have no sizes
		share = float64(p.GetBytesDone()) / float64(p.GetBytesTotal())
	}
	width := min(minBarWidth+(s.width-minSyncBarColumns)/4, maxBarWidth)
	filled := strings.Repeat("=", int(share*float64(width))) + ">"
	return fmt.Sprintf("%3d%% [%-*.*s] ", int(share*100), width, width, filled)
}

func (s *Sync) rate() string {
	if !s.bytes.stable() {
		return ""
	}
	return rateText(&s.bytes)
}

// timeLeft estimates the remaining time from the bytes or, if the listing has no sizes, from the
// number of files.
func (s *Sync) timeLeft(p *pb.SyncProgress) string {
	left := s.bytes.remaining(p.GetBytesTotal())
	if p.GetBytesDone() == p.GetBytesTotal() {
		left = s.files.remaining(int64(p.GetFilesTotal()))
	}
	rateVaries := s.bytes.known && !s.bytes.stable()
	if left < 0 || rateVaries {
		return ""
	}
	return "ETA " + cli.ShortDuration(left)
}

// SyncAmount formats a sync's progress, such as "120/2000 files, 450.0 MiB/1.0 GiB".
func SyncAmount(p *pb.SyncProgress) string {
	return fmt.Sprintf("%d/%d files, %s/%s", p.GetFilesDone(), p.GetFilesTotal(), cli.HumanBytes(p.GetBytesDone()), cli.HumanBytes(p.GetBytesTotal()))
}
