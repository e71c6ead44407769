package transfer

import (
	"reflect"
	"strings"
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// windowedDownload returns a running download of 1 TiB with 128 MiB of disk space. Its first part is stored.
func windowedDownload() State {
	s := State{
		Phase:  PhaseRunning,
		Spec:   request.Spec{Direction: request.Download, Source: place.EndAt("https://a.test/f"), Destination: place.EndAt("file:///f"), Size: -1, WindowSize: 128 << 20},
		Traits: Traits{ReadBack: true},
		Gen:    Generation{Number: 1, Resumable: true, Plan: parts.Plan{Size: 1 << 40, PartSize: 32 << 20}, Upload: UploadRef{Name: "/f", ID: "part"}},
	}
	s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 32 << 20, ETag: "1", CRC64: 1})
	return s
}

func TestWindow(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*State)
		want   int64
	}{
		"resumable":          {func(*State) {}, 64 << 20},
		"not resumable":      {func(s *State) { s.Gen.Resumable = false }, 128 << 20},
		"one byte too large": {func(s *State) { s.Gen.Plan.Size = 128<<20 + 1 }, 64 << 20},
		"nearly full disk":   {func(s *State) { s.Spec.WindowSize = 21 << 20 }, minWindow},
		"no room for a part": {func(s *State) { s.Spec.WindowSize = 20 << 20 }, 0},
		"small file on a small disk": {func(s *State) {
			s.Spec.WindowSize = 8 << 20
			s.Gen.Plan = parts.Plan{Size: 20 << 20, PartSize: 2 << 20}
		}, minWindow},
		"large disk":            {func(s *State) { s.Spec.WindowSize = 1 << 39 }, maxResumableWindow},
		"no size":               {func(s *State) { s.Gen = Generation{Plan: parts.Plan{Size: -1, Growing: true}} }, 128 << 20},
		"no size until its end": {func(s *State) { s.Gen = Generation{Plan: parts.Plan{Size: 1, Growing: true}} }, 128 << 20},

		"fits exactly":         {func(s *State) { s.Gen.Plan.Size = 128 << 20 }, 0},
		"small file":           {func(s *State) { s.Gen.Plan.Size = minWindow }, 0},
		"no response yet":      {func(s *State) { s.Gen = Generation{} }, 0},
		"ordinary download":    {func(s *State) { s.Spec.WindowSize = 0 }, 0},
		"random access":        {func(s *State) { s.Spec.RandomAccess = true }, 0},
		"move":                 {func(s *State) { s.Spec.RemoveSource = true }, 0},
		"continues a file":     {func(s *State) { s.Spec.ContinueFrom = place.Of("file:///g") }, 0},
		"download to a bucket": {func(s *State) { s.Spec.Destination = place.EndAt("s3://b/f") }, 0},
	} {
		s := windowedDownload()
		tc.change(&s)
		if got := s.Window(); got != tc.want {
			t.Errorf("%s: got a window of %d bytes, want %d", name, got, tc.want)
		}
	}
}

func TestConsumedBytesAreRecordedBeforeTheyAreDiscarded(t *testing.T) {
	s, effects, _ := Apply(windowedDownload(), Consumed{Offset: 8 << 20}, Context{})
	want := []Effect{Persist{}, Discard{Upload: s.Gen.Upload, Size: 8 << 20}}
	if !reflect.DeepEqual(effects, want) || s.Gen.Discarded != 8<<20 {
		t.Fatalf("got %v and %d discarded bytes, want %v", effects, s.Gen.Discarded, want)
	}
	if _, effects, _ := Apply(s, Consumed{Offset: 8 << 20}, Context{}); len(effects) > 0 {
		t.Errorf("a repeated event caused %v", effects)
	}
	if (&machine{State: &s}).completeEffect(true).Check {
		t.Error("Complete would read the discarded parts")
	}
	s.Phase = PhaseQueued
	_, effects, _ = Apply(s, Granted{}, Context{})
	if want := []Effect{Open{URL: "https://a.test/f", Offset: 32 << 20}}; !reflect.DeepEqual(effects, want) {
		t.Errorf("a retry began with %v, want %v", effects, want)
	}
}

func TestMismatchDoesNotDenyOutput(t *testing.T) {
	s := windowedDownload()
	s.Spec.Declare(content.Checksum{Algorithm: "md5", Digits: "00"})
	if err := s.compare(Digested{Sums: content.Checksums{{Algorithm: "md5", Digits: "01"}}}); err == nil || strings.Contains(err.Message, "nothing was written") {
		t.Errorf("got %v", err)
	}
}
