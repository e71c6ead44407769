package transfer

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// fetchFrom runs a download of 10 bytes from sources that behave according to their names, and
// returns the sources that received requests.
func fetchFrom(t *testing.T, s *State, sources []string) (asked []int) {
	t.Helper()
	now := time.Unix(1e9, 0)
	apply := func(ev Event) { _, _ = s.Apply(ev, Context{Now: now, Random: 0.5}) }
	for !s.Phase.Terminal() {
		if asked = append(asked, s.SourceIndex); len(asked) > 100 {
			t.Fatalf("the download does not end: %v", asked)
		}
		apply(Granted{})
		opened := Opened{Size: 10, Ranges: true, Validator: content.Validator{ETag: fmt.Sprintf(`"%d"`, s.SourceIndex)}}
		switch kind := sources[s.SourceIndex]; kind {
		case "missing":
			apply(OpenFailed{Err: errcode.Errorf(errcode.SourceMissing, "missing")})
			continue
		case "down":
			apply(OpenFailed{Err: errcode.Errorf(errcode.Reset, "down")})
		case "old":
			opened.Size = 7
			apply(opened)
		default:
			apply(opened)
			apply(Begun{Upload: UploadRef{Name: "a", ID: fmt.Sprint(len(asked))}})
			apply(PartStored{Part: parts.Part{Number: 1, Size: 10}, InOrder: true})
			apply(digested(kind))
			apply(Published{})
		}
		if s.NotBefore.After(now) && s.Failures == 0 {
			t.Errorf("the download waits after source %d", asked[len(asked)-1])
		}
	}
	return asked
}

// Begin creates the destination's folders, which would remain after the failure.
func TestSmallFileWithAWrongChecksumIsNeverStored(t *testing.T) {
	s := &State{
		Phase: PhaseQueued, Traits: Traits{Limits: parts.Limits{MinPart: 10, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true, MaxPut: 100},
		Spec: request.Spec{Source: place.EndAt("http://h/a"), Size: 10, SHA256: "good", Retries: 2, Connections: 1},
	}
	attempt := []Event{
		Granted{}, Opened{Size: 10, Entire: true}, PartStored{Part: parts.Part{Number: 1, Size: 10}, InOrder: true}, digested("bad"),
	}
	for i, ev := range slices.Repeat(attempt, 2) {
		effects, _ := s.Apply(ev, Context{Now: time.Unix(1e9, 0).Add(time.Duration(i) * time.Minute)})
		for _, e := range effects {
			if _, begins := e.(Begin); begins {
				t.Fatalf("event %d creates a partial file", i)
			}
		}
	}
	if s.Phase != PhaseFailed || s.Err.Code != errcode.Mismatch || s.Changes != 1 {
		t.Errorf("the download is %s with %v after %d restarts, want a second mismatch", s.Phase, s.Err, s.Changes)
	}
}

func TestMirrorsWithWrongContentAreDropped(t *testing.T) {
	for _, tt := range []struct {
		sources string
		asked   []int
		want    errcode.Code
	}{
		{"old good", []int{0, 1}, ""},
		{"damaged old missing damaged good", []int{0, 1, 2, 3, 4}, ""},
		{"down down down down good", []int{0, 1, 2, 3, 4}, ""},
		{"damaged", []int{0, 0}, errcode.Mismatch},
		{"damaged damaged", []int{0, 1, 1}, errcode.Mismatch},
		{"missing damaged", []int{0, 1, 0}, errcode.Mismatch},
		{"damaged down", []int{0, 1, 1, 1}, errcode.Mismatch},
	} {
		sources := strings.Fields(tt.sources)
		s := &State{
			Phase: PhaseQueued, Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true},
			Spec: request.Spec{Source: place.EndAt("http://h/a"), Mirrors: slices.Repeat([]place.Place{place.Of("http://m/a")}, len(sources)-1), Size: 10, SHA256: "good", Retries: 2},
		}
		s.Spec.Connections = 1 // one source at a time
		asked := fetchFrom(t, s, sources)
		var got errcode.Code
		if s.Phase != PhaseCompleted {
			got = s.Err.Code
		}
		if got != tt.want || !slices.Equal(asked, tt.asked) {
			t.Errorf("%s: asked %v and ended with %v", tt.sources, asked, s.Err)
		}
		if tt.want == "" || len(sources) == 1 {
			continue
		}
		if !strings.Contains(s.Err.Message, "dropped") {
			t.Errorf("%s: the error hides the wrong content: %v", tt.sources, s.Err)
		}
		// The damaged source now has the correct content.
		sources[slices.Index(sources, "damaged")] = "good"
		_, _ = s.Apply(Retry{}, Context{})
		fetchFrom(t, s, sources)
		if s.Phase != PhaseCompleted {
			t.Errorf("%s: the retry ends with %v", tt.sources, s.Err)
		}
	}
}

// halfFrom returns a download that has its first part from the first source and is requesting the
// rest from the mirror.
func halfFrom(validator content.Validator) *State {
	s := &State{
		Phase: PhaseRunning, SourceIndex: 1, Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true},
		Spec: request.Spec{Source: place.EndAt("http://h/a"), Mirrors: []place.Place{place.Of("http://m/a")}, Size: -1, SHA256: "good", Retries: 10},
		Gen:  Generation{Number: 1, Resumable: true, Validator: validator, Plan: parts.Plan{Size: 20, PartSize: 10}, Upload: UploadRef{Name: "a", ID: "u"}},
	}
	s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 10})
	return s
}

func TestNoMirrorIsBlamedForMixedContent(t *testing.T) {
	same := content.Validator{ETag: `"1"`}
	s := halfFrom(same)
	for _, ev := range []Event{Opened{Size: 20, Offset: 10, Ranges: true, Validator: same}, PartStored{Part: parts.Part{Number: 2, Offset: 10, Size: 10}}, digested("bad")} {
		_, _ = s.Apply(ev, Context{})
	}
	if s.Phase != PhaseQueued || s.Restarts != 1 || len(s.Fallbacks) > 0 || s.SourceIndex != 1 {
		t.Errorf("the download is %s at source %d after %d restarts, with %v", s.Phase, s.SourceIndex, s.Restarts, s.Fallbacks)
	}
}

func TestCombinedMirrorsAreTriedAloneAfterAMismatch(t *testing.T) {
	s := &State{
		Phase: PhaseQueued, Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true},
		Spec: request.Spec{Source: place.EndAt("http://h/a"), Mirrors: place.OfAll([]string{"http://m/a", "http://n/a"}), Size: 10, SHA256: "good"},
	}
	asked := fetchFrom(t, s, []string{"damaged", "good", "good"})
	if !slices.Equal(asked, []int{0, 0, 1}) || s.Phase != PhaseCompleted || len(s.Fallbacks) != 1 || !s.dropped(0) {
		t.Errorf("asked %v and ended %s with %v", asked, s.Phase, s.Fallbacks)
	}
}

func TestWhenMirrorsAreCombined(t *testing.T) {
	for name, tt := range map[string]struct {
		change func(*State)
		want   string
	}{
		"checksum":             {func(*State) {}, "http://h/a http://m/a http://n/a"},
		"two connections":      {func(s *State) { s.Spec.Connections = 2 }, "http://h/a http://m/a http://n/a"},
		"the first has failed": {func(s *State) { s.SourceIndex = 1 }, "http://m/a http://n/a"},
		"a dropped mirror":     {func(s *State) { s.Fallbacks = []Fallback{{Kind: FallbackDropped, Source: 1}} }, "http://h/a http://n/a"},
		"no checksum":          {func(s *State) { s.Spec.SHA256 = "" }, ""},
		"no mirror":            {func(s *State) { s.Spec.Mirrors = nil }, ""},
		"one connection":       {func(s *State) { s.Spec.Connections = 1 }, ""},
		"one part":             {func(s *State) { s.Spec.PartSize = 20 }, ""},
		"after a mismatch":     {func(s *State) { s.Changes = 1 }, ""},
		"random access":        {func(s *State) { s.Spec.RandomAccess = true }, ""},
		"hashed in order":      {func(s *State) { s.Traits.ReadBack = false }, ""},
		"from an FTP server":   {func(s *State) { s.SourceIndex = 2 }, ""},
	} {
		s := &State{
			Phase: PhaseRunning, Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true},
			Spec: request.Spec{Source: place.EndAt("http://h/a"), Mirrors: place.OfAll([]string{"http://m/a", "ftp://f/a", "http://n/a"}), Size: -1, SHA256: "good", PartSize: 10},
		}
		tt.change(s)
		_, _ = s.Apply(Opened{Size: 20, Ranges: true, Validator: content.Validator{ETag: `"1"`}}, Context{})
		if got := strings.Join(s.CombinedSources(), " "); got != tt.want || s.Gen.Number == 0 || s.Gen.Mixed != (got != "") {
			t.Errorf("%s: the sources are %q, want %q; the generation is %+v", name, got, tt.want, s.Gen)
		}
	}
}

func TestMirrorWithoutRangesReplacesALostSource(t *testing.T) {
	for refusals, kept := range []int64{10, 0} {
		s := halfFrom(content.Validator{ETag: `"1"`})
		s.SourcesTried = refusals
		_, _ = s.Apply(Opened{Size: 20, Validator: content.Validator{ETag: `"2"`}}, Context{})
		if s.Gen.Ledger.Bytes() != kept {
			t.Errorf("after %d refusals %d bytes are kept", refusals, s.Gen.Ledger.Bytes())
		}
	}
}

func TestMirrorMustProveItsVersion(t *testing.T) {
	tag := content.Validator{ETag: `"1"`}
	date := content.Validator{LastModified: "Mon, 01 Jan 2024 00:00:00 GMT"}
	for name, tt := range map[string]struct {
		first, mirror content.Validator
		refusals      int
		joins         bool
		kept          int64
	}{
		"same date":           {first: date, mirror: date, refusals: 1, joins: true, kept: 10},
		"no validator":        {first: date, refusals: 1},
		"tag and date":        {first: tag, mirror: date, refusals: 1},
		"first source is off": {first: tag, mirror: date, kept: 10},
	} {
		s := halfFrom(tt.first)
		s.Spec.SHA256 = ""
		s.SourcesTried = tt.refusals
		effects, _ := s.Apply(Opened{Size: 20, Offset: 10, Ranges: true, Validator: tt.mirror}, Context{})
		joins := slices.ContainsFunc(effects, func(e Effect) bool { _, ok := e.(Fetch); return ok })
		if joins != tt.joins || s.Gen.Ledger.Bytes() != tt.kept || s.Phase.Terminal() {
			t.Errorf("%s: the download is %s with %d bytes; effects %v", name, s.Phase, s.Gen.Ledger.Bytes(), effects)
		}
	}
}

func pageOf(size int64, refusal *errcode.Error) Opened {
	return Opened{Size: size, PageErr: refusal, Response: content.Response{StatusCode: 200, Headers: []place.Header{{Name: "Content-Type", Value: "text/html"}}}}
}

func TestMirrorReplacesAPage(t *testing.T) {
	s := halfFrom(content.Validator{})
	s.Spec.SHA256 = ""
	s.Gen = Generation{}
	s.SourceIndex = 0
	_, _ = s.Apply(pageOf(5, errcode.Errorf(errcode.WebPage, "a page")), Context{})
	if s.SourceIndex != 1 || s.Phase != PhaseRunning {
		t.Errorf("the download is %s at source %d", s.Phase, s.SourceIndex)
	}
}

func TestPageNeverReplacesTheFirstBytes(t *testing.T) {
	for name, tt := range map[string]struct {
		page   Opened
		stored int64
	}{
		"less than a part": {pageOf(5, nil), 3},
		"no length":        {pageOf(content.UnknownSize, nil), 3},
		"after a restart":  {pageOf(5, errcode.Errorf(errcode.WebPage, "a page")), 0},
	} {
		s := halfFrom(content.Validator{ETag: `"1"`})
		s.Spec.SHA256 = ""
		s.Spec.Mirrors = nil
		s.SourceIndex = 0
		s.Gen.Ledger = parts.Ledger{}
		if tt.stored > 0 {
			s.Gen.Ledger.AddBeginning(parts.Part{Number: 1, Size: tt.stored})
		} else {
			s.Gen = Generation{}
			s.Restarts = 1
		}
		for run := range 2 {
			s.Phase = PhaseRunning
			_, _ = s.Apply(tt.page, Context{})
			if s.Phase != PhaseFailed || s.Gen.Ledger.Bytes() != tt.stored {
				t.Errorf("%s: run %d is %s with %d bytes", name, run, s.Phase, s.Gen.Ledger.Bytes())
			}
		}
	}
}
