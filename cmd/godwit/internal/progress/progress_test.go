package progress

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/vbauerster/mpb/v8"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"godwit/cmd/godwit/internal/cli"
	_ "godwit/internal/seedtest"
	pb "godwit/protos/godwit/v1"
)

func TestMeter(t *testing.T) {
	var m meter
	at := time.Unix(0, 0)
	m.observe(at, 0)
	if m.known || m.remaining(100) >= 0 {
		t.Error("one sample is no rate")
	}
	for i := range 60 {
		m.observe(at.Add(time.Duration(i)*time.Second), int64(i)*1000)
	}
	if m.rate < 999 || m.rate > 1001 {
		t.Errorf("steady rate %v", m.rate)
	}
	if left := m.remaining(m.position + 5000); left.Round(time.Second) != 5*time.Second {
		t.Errorf("remaining %v", left)
	}
	m.observe(at.Add(time.Hour), 10)
	if m.known {
		t.Error("a restart must forget the rate")
	}
}

func TestMeterStaysSane(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var m meter
		at := time.Unix(0, 0)
		for range rapid.IntRange(0, 30).Draw(t, "samples") {
			at = at.Add(time.Duration(rapid.Int64Range(0, int64(time.Minute)).Draw(t, "pause")))
			m.observe(at, rapid.Int64Range(0, 1<<50).Draw(t, "position"))
			if m.rate < 0 || m.rate != m.rate {
				t.Fatalf("rate %v", m.rate)
			}
			_ = m.remaining(rapid.Int64Range(-1, 1<<60).Draw(t, "total"))
		}
	})
}

func TestTallyCountsEachTransferOnce(t *testing.T) {
	s := newTally(3)
	take := func(id string, status pb.Transfer_Status, done int64) {
		s.update(&pb.Transfer{Id: id, Status: status, Progress: &pb.Progress{BytesDone: done}})
	}
	take("a", pb.Transfer_RUNNING, 10)
	take("a", pb.Transfer_COMPLETED, 30)
	take("a", pb.Transfer_COMPLETED, 30)
	take("b", pb.Transfer_FAILED, 5)
	take("b", pb.Transfer_RUNNING, 5)
	take("b", pb.Transfer_COMPLETED, 20)
	take("c", pb.Transfer_FAILED, 0)
	if got := s.text(&meter{}); got != "2/3 files, 1 failed, 50 B/50 B, -" {
		t.Errorf(`the tally reads %q, want "2/3 files, 1 failed, 50 B/50 B, -"`, got)
	}
}

func TestTallyEstimatesTotalAndTimeLeft(t *testing.T) {
	s := newTally(4)
	size := int64(4000)
	var m meter
	take := func(second int64, tr *pb.Transfer) string {
		s.update(tr)
		m.observe(time.Unix(second, 0), s.moved)
		return s.text(&m)
	}
	running := func(done int64) *pb.Transfer {
		return &pb.Transfer{Id: "b", Status: pb.Transfer_RUNNING, Progress: &pb.Progress{BytesDone: done, BytesTotal: &size}}
	}
	take(1, running(0))
	// A file that was already at its destination adds to the total, but not to the rate.
	take(1, &pb.Transfer{Id: "a", Status: pb.Transfer_COMPLETED, Progress: &pb.Progress{BytesDone: 2000}})
	if got, want := take(2, running(1000)), "1/4 files, 2.9 KiB/~11.7 KiB, 1000 B/s, ETA 9s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBarFitsTheTerminal(t *testing.T) {
	size := int64(1023 << 20)
	tr := &pb.Transfer{
		Destination: &pb.Endpoint{Url: "file:///a-file-with-a-rather-long-name-2026-12-24.tar.gz"}, Owner: &pb.Owner{Node: "a-node-with-a-long-name"},
		Progress: &pb.Progress{BytesDone: 450 << 20, BytesTotal: &size}, PauseReasons: []pb.Transfer_PauseReason{pb.Transfer_RECOVERABLE_ERROR},
	}
	v := view{t: tr, meter: meter{known: true, rate: 10 << 20, position: 450 << 20}}
	for columns := 30; columns <= 200; columns++ {
		for _, tr.Status = range []pb.Transfer_Status{pb.Transfer_RUNNING, pb.Transfer_PAUSED, pb.Transfer_COMPLETED} {
			l := layoutFor(columns)
			if line := v.left(Name(v.t), l) + strings.Repeat("=", l.bar) + v.right(l); utf8.RuneCountInString(line) >= columns {
				t.Fatalf("too wide for %d columns: %s", columns, line)
			}
		}
	}
	tr.Status = pb.Transfer_RUNNING
	if got, want := v.right(layoutFor(80)), " 450.0 MiB/1023.0 MiB  10.0 MiB/s  ETA 57s"; got != want {
		t.Errorf("at 80 columns: got %q, want %q", got, want)
	}
}

func TestReasonOmitsTheHTTPCodeForSFTP(t *testing.T) {
	for source, want := range map[string]string{"sftp://h/a": "refused", "ftps://h/a": "refused", "https://h/a": "refused [http.status]", "webdav://h/a": "refused [http.status]"} {
		tr := &pb.Transfer{Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: "file:///a"}, Error: &pb.Error{Code: "http.status", Message: "refused"}}
		if got := Reason(tr); got != want {
			t.Errorf("%s: got %q, want %q", source, got, want)
		}
	}
}

// Lines has a line at each change of state, and others at intervals.
func TestLines(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(0, 0)
	l := newLines(&out, 1, 5*time.Second, func() time.Time { return now })
	show := func(after time.Duration, status pb.Transfer_Status, done int64, code string) {
		now = now.Add(after)
		size := int64(1 << 20)
		tr := &pb.Transfer{
			Id: "t", Status: status, Destination: &pb.Endpoint{Url: "file:///srv/x.iso"},
			Owner: &pb.Owner{Node: "n1"}, Progress: &pb.Progress{BytesDone: done, BytesTotal: &size},
		}
		if code != "" {
			tr.Error = &pb.Error{Code: code, Message: "the server is busy"}
		}
		l.Show(tr)
	}
	show(0, pb.Transfer_QUEUED, 0, "")
	show(0, pb.Transfer_QUEUED, 0, "")
	show(time.Second, pb.Transfer_RUNNING, 0, "")
	show(time.Second, pb.Transfer_RUNNING, 100<<10, "")
	show(4*time.Second, pb.Transfer_RUNNING, 512<<10, "")
	show(time.Second, pb.Transfer_QUEUED, 512<<10, "http.unavailable")
	show(time.Second, pb.Transfer_COMPLETED, 1<<20, "")
	l.Note("done")
	want := `x.iso: queued
x.iso: running, 0%, 0 B/1.0 MiB, on n1
x.iso: running, 50%, 512.0 KiB/1.0 MiB, 102.7 KiB/s, ETA 5s, on n1
x.iso: queued, the server is busy [http.unavailable]
done
`
	if out.String() != want {
		t.Errorf("got\n%s", out.String())
	}
}

func TestRoutineStatesGetALineOnlyIfTheyLast(t *testing.T) {
	var out bytes.Buffer
	start := time.Unix(1000, 0)
	now := start
	l := newLines(&out, 3, LineInterval, func() time.Time { return now })
	show := func(name string, status pb.Transfer_Status, reason string) {
		destination := &pb.Endpoint{Url: "file:///" + name}
		l.showOne(&pb.Transfer{Id: name, Status: status, WaitReason: reason, Destination: destination, CreateTime: timestamppb.New(start)})
	}
	for _, status := range []pb.Transfer_Status{pb.Transfer_QUEUED, pb.Transfer_RUNNING, pb.Transfer_COMPLETED} {
		show("small", status, "")
	}
	show("held", pb.Transfer_QUEUED, "the disk is full")
	show("large", pb.Transfer_RUNNING, "")
	now = now.Add(LineInterval)
	show("large", pb.Transfer_RUNNING, "")
	if want := "small: completed\nheld: queued, the disk is full\nlarge: running, 0 B, 0 B/s\n"; out.String() != want {
		t.Errorf("three transfers print\n%swant\n%s", out.String(), want)
	}
}

func TestBarsWithSimilarNamesCanBeToldApart(t *testing.T) {
	s := newBars(io.Discard, 80, 4)
	defer s.Close()
	want := map[string]string{
		"ubuntu-24.04-amd64-live-server.iso":   "amd64",
		"ubuntu-24.04-arm64-live-server.iso":   "arm64",
		"ubuntu-24.04.1-live-server-amd64.iso": "amd64",
		"ubuntu-24.04.1-live-server-arm64.iso": "arm64",
		"debian-13.1.0-amd64-netinst.iso":      "debian",
	}
	for name := range want {
		s.Show(&pb.Transfer{Id: name, Status: pb.Transfer_RUNNING, Destination: &pb.Endpoint{Url: "file:///" + name}})
	}
	for name, part := range want {
		if label := *s.drawn[name].label.Load(); !strings.Contains(label, part) || utf8.RuneCountInString(label) > s.layout.name {
			t.Errorf("%s is shown as %q, want %q within %d columns", name, label, part, s.layout.name)
		}
	}
}

func TestLastNoteIsPrinted(t *testing.T) {
	for _, expected := range []int{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			var out bytes.Buffer
			s := newBars(&out, 80, expected, mpb.WithAutoRefresh()) // as on a terminal
			s.Note("the last note")
			s.Close()
			if !strings.Contains(out.String(), "the last note\n") {
				t.Errorf("with %d transfers, the output is %q", expected, &out)
			}
		})
	}
}

func TestLinesOfMany(t *testing.T) {
	var out bytes.Buffer
	now := time.Unix(0, 0)
	l := newLines(&out, 100, 5*time.Second, func() time.Time { return now })
	for _, id := range []string{"a", "b", "c"} {
		now = now.Add(3 * time.Second)
		l.Show(&pb.Transfer{Id: id, Status: pb.Transfer_COMPLETED, Progress: &pb.Progress{BytesDone: 1024}})
	}
	l.Show(&pb.Transfer{Id: "d", Status: pb.Transfer_FAILED, Destination: &pb.Endpoint{Url: "file:///d"}, Error: &pb.Error{Code: "http.status", Message: "404"}})
	if got := out.String(); !strings.Contains(got, "2/100 files, 2.0 KiB/~100.0 KiB") || !strings.Contains(got, "d: failed, 404 [http.status]\n") || strings.Count(got, "\n") != 2 {
		t.Errorf("got\n%s", got)
	}
}

// An upload that has sent all bytes waits for the response, and is not shown as stalled.
func TestAnswerDue(t *testing.T) {
	running := func(direction pb.Transfer_Direction, inFlight, size int64) *pb.Transfer {
		return &pb.Transfer{
			Id: "a", Direction: direction, Status: pb.Transfer_RUNNING,
			Progress: &pb.Progress{BytesInFlight: inFlight, BytesTotal: &size},
		}
	}
	const words = "waiting for response"
	for _, tc := range []struct {
		t    *pb.Transfer
		want bool
	}{
		{running(pb.Transfer_UPLOAD, 5, 5), true},
		{running(pb.Transfer_UPLOAD, 4, 5), false},
		{running(pb.Transfer_UPLOAD, 0, 0), false},
		{running(pb.Transfer_DOWNLOAD, 5, 5), false},
	} {
		var out strings.Builder
		newLines(&out, 1, time.Second, time.Now).Show(tc.t)
		v := view{t: tc.t}
		for where, text := range map[string]string{"line": out.String(), "bar": v.right(layoutFor(80))} {
			if strings.Contains(text, words) != tc.want {
				t.Errorf("%s of %v: %q", where, tc.t, text)
			}
		}
	}
}

func TestShortDuration(t *testing.T) {
	for d, want := range map[time.Duration]string{
		0: "0s", 12 * time.Second: "12s", 110 * time.Second: "1m50s", 200 * time.Minute: "3h20m", 102 * time.Hour: "4d6h",
	} {
		if got := cli.ShortDuration(d); got != want {
			t.Errorf("ShortDuration(%v) = %s, want %s", d, got, want)
		}
	}
}

func TestFit(t *testing.T) {
	if got := fit("short", 8); got != "short   " {
		t.Errorf(`fit("short", 8) = %q, want "short   "`, got)
	}
	if got := fit("a-very-long-name.tar.gz", 12); got != "a-very-…r.gz" {
		t.Errorf(`fit("a-very-long-name.tar.gz", 12) = %q, want "a-very-…r.gz"`, got)
	}
}

func TestLinesSayWhyARunningTransferWaits(t *testing.T) {
	var out bytes.Buffer
	l := newLines(&out, 1, 0, time.Now)
	l.Show(&pb.Transfer{Id: "a", Status: pb.Transfer_RUNNING})
	l.Show(&pb.Transfer{Id: "a", Status: pb.Transfer_RUNNING, WaitReason: "no store"})
	if got := out.String(); !strings.HasSuffix(got, "running, no store\n") {
		t.Errorf("got\n%s", got)
	}
}
