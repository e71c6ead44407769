package transfer

import (
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestFileIsCheckedAfterItsLastPart(t *testing.T) {
	// lastPart stores the second of two parts, and then the first.
	lastPart := func(source string, inOrder bool) (*State, []Effect) {
		s := &State{
			Phase: PhaseRunning, Spec: request.Spec{Source: place.EndAt(source), Size: -1, Retries: 3},
			Gen: Generation{Number: 1, Resumable: true, Plan: parts.Plan{Size: 20, PartSize: 10}, Upload: UploadRef{Name: "a", ID: "u"}},
		}
		s.Gen.Ledger.Add(parts.Part{Number: 2, Offset: 10, Size: 10})
		effects, _ := s.Apply(PartStored{Part: parts.Part{Number: 1, Size: 10}, InOrder: inOrder}, Context{})
		return s, effects
	}
	if _, effects := lastPart("webdav://h/a", true); !slices.Contains(effects, Effect(CheckSource{})) {
		t.Errorf("a file from WebDAV is not checked: %v", effects)
	}
	for source, inOrder := range map[string]bool{"https://h/a": false, "sftp://h/a": true} {
		if s, _ := lastPart(source, inOrder); s.Phase != PhaseCompleting {
			t.Errorf("%s is %s", source, s.Phase)
		}
	}
	// Another ETag may come from another server of the host. If it stays, the file has changed.
	for failures, kept := range map[int]int64{0: 20, 3: 0} {
		s, _ := lastPart("webdav://h/a", true)
		s.Failures = failures
		s.HighWater = 20
		_, err := s.Apply(SourceChecked{Err: errcode.Errorf(errcode.OtherCopy, "no")}, Context{Now: time.Unix(1, 0)})
		if err != nil || s.Phase == PhaseFailed || s.Gen.Ledger.Bytes() != kept {
			t.Errorf("after %d failures the transfer is %s with %d bytes: %v", failures, s.Phase, s.Gen.Ledger.Bytes(), err)
		}
	}
	for _, tc := range []struct {
		code errcode.Code
		want Phase
		kept int64
	}{
		{"", PhaseCompleting, 20},
		{errcode.SourceMissing, PhaseCompleting, 20},
		{errcode.Reset, PhaseQueued, 20},
		{errcode.Login, PhaseFailed, 20},
		{errcode.SourceChanged, PhaseRunning, 0},
	} {
		s, effects := lastPart("ftp://h/a", false)
		if s.Phase != PhaseRunning || !slices.Contains(effects, Effect(CheckSource{})) {
			t.Fatalf("the transfer is %s, with %v", s.Phase, effects)
		}
		checked := SourceChecked{}
		if tc.code != "" {
			checked.Err = errcode.Errorf(tc.code, "no")
		}
		if _, err := s.Apply(checked, Context{Now: time.Unix(1, 0)}); err != nil || s.Phase != tc.want || s.Gen.Ledger.Bytes() != tc.kept {
			t.Errorf("after %q the transfer is %s with %d bytes: %v", tc.code, s.Phase, s.Gen.Ledger.Bytes(), err)
		}
	}
}

func TestFileShorterThanReportedHasAWarning(t *testing.T) {
	for reported, want := range map[int64]bool{-1: false, 0: false, 10: false, 11: true} {
		small := &State{Phase: PhaseRunning, Spec: request.Spec{Source: place.EndAt("ftp://h/a"), Size: -1}}
		stream := *small
		small.Apply(Opened{Size: 10, ReportedSize: reported}, Context{})
		stream.Apply(Opened{Size: -1, ReportedSize: reported}, Context{})
		stream.Apply(Ended{Size: 10, ReportedSize: reported}, Context{})
		if (small.Gen.Warning != nil) != want || (stream.Gen.Warning != nil) != want {
			t.Errorf("10 of %d bytes give the warnings %v and %v", reported, small.Gen.Warning, stream.Gen.Warning)
		}
	}
}

func TestResumedDownloadWithAllPartsAsksBeforeItOverwrites(t *testing.T) {
	for policy, asks := range map[request.IfExists]bool{request.IfExistsOverwrite: true, request.IfExistsFail: false} {
		s := &State{
			Phase: PhaseRunning, Spec: request.Spec{Source: place.EndAt("https://h/a"), Size: -1, IfExists: policy},
			Gen: Generation{Number: 1, Resumable: true, Plan: parts.Plan{Size: 10, PartSize: 10}, Upload: UploadRef{Name: "a", ID: "u"}},
		}
		effects, _ := s.Apply(PartsFound{Parts: []parts.Part{{Number: 1, Size: 10, CRC64: 1}}}, Context{})
		if slices.Contains(effects, Effect(CheckSource{})) != asks || (s.Phase == PhaseCompleting) == asks {
			t.Errorf("with %s, the download is %s after %v", policy, s.Phase, effects)
		}
	}
}
