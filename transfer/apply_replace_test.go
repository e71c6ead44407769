package transfer

import (
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// stoppedDownload returns a paused download with a stored part.
func stoppedDownload() State {
	spec := request.Spec{ID: "x", Direction: request.Download, Source: place.EndAt("http://a/f.iso?sig=old"), Destination: place.EndAt("file:///f.iso"), Size: content.UnknownSize}
	s := State{Spec: spec, Phase: PhasePaused, Pauses: []PauseReason{PauseApplication}, Traits: Traits{ReadBack: true}}
	s.Gen = Generation{
		Number: 1, Plan: parts.Plan{PartSize: 10, Size: 30}, Resumable: true, Token: "t", Upload: UploadRef{Name: "f"},
		Validator: content.Validator{ETag: `"v1"`},
	}
	s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 10})
	return s
}

func TestReplaceKeepsWhatMayBeGoneOnWith(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*request.Spec)
		keeps  bool
	}{
		"a renewed link": {func(s *request.Spec) { s.Source.Place = place.Of("http://a/f.iso?sig=new") }, true},
		"another host":   {func(s *request.Spec) { s.Source.Place = place.Of("http://b/pub/f.iso") }, true},
		"another token":  {func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: "Authorization", Value: "new"}} }, true},
		// Servers derive entity tags from time and length, which two files can share.
		"another name": {func(s *request.Spec) { s.Source.Place = place.Of("http://a/g.iso") }, false},
		"another name with a checksum": {func(s *request.Spec) {
			s.Source.Place = place.Of("http://a/g.iso")
			s.SHA256 = "00"
		}, true},
		"another request": {func(s *request.Spec) {
			s.Method = "POST"
			s.Body = []byte("q")
		}, false},
	} {
		s := stoppedDownload()
		spec := s.Spec
		spec.ID = "y"
		spec.Destination.Place = place.Of("file:///elsewhere")
		tc.change(&spec)
		s, _, err := Apply(s, Replace{Spec: spec}, Context{})
		if err != nil || s.Spec.ID != "x" || s.Spec.Destination.URL() != "file:///f.iso" || s.Spec.Source.Place != spec.Source.Place || s.Phase != PhasePaused {
			t.Errorf("%s: Apply(Replace) = %+v in phase %s, %v; want the old id and destination, the new source and PAUSED, nil",
				name, s.Spec, s.Phase, err)
		}
		if kept := s.Gen.Ledger.Count() == 1; kept != tc.keeps || s.Restarts == 0 != tc.keeps {
			t.Errorf("%s: kept %v, %d restarts", name, kept, s.Restarts)
		}
	}
}

// The token of a result identifies the request that produced it. After Replace, bytes that were
// already stored keep their token. Content that was fetched entirely with the new request gets a
// new token.
func TestReplaceNamesItsOwnContent(t *testing.T) {
	s := stoppedDownload()
	s.Nonce = "old"
	spec := s.Spec
	spec.Source.Place = place.Of("http://b/pub/f.iso")
	s, _, err := Apply(s, Replace{Spec: spec, Nonce: "new"}, Context{})
	if err != nil || s.Gen.Token != "t" {
		t.Fatalf("token %s, %v", s.Gen.Token, err)
	}
	s.Phase = PhaseRunning
	s, _, _ = Apply(s, Opened{Validator: content.Validator{ETag: `"v2"`}, Size: 40, Ranges: true}, Context{})
	if s.Gen.Token != "new.1" {
		t.Errorf("other content has the token %s", s.Gen.Token)
	}
}

// If Replace changes the digest algorithms, hashing starts again at the first byte.
func TestReplaceKeepsDigestsOfTheSameAlgorithms(t *testing.T) {
	for name, tc := range map[string]struct {
		declared content.Checksum
		want     int64
	}{
		"the server's digest still counts": {content.Checksum{}, 10},
		"another is declared":              {content.Checksum{Algorithm: "sha512", Digits: "00"}, 0},
	} {
		s := stoppedDownload()
		s.Spec.WantSHA256 = true
		s.Gen.ServerChecksum = content.Checksum{Algorithm: "md5", Digits: "00"}
		s.Gen.Hashed = content.NewDigester(s.Digests()...).State()
		s.Gen.HashedBytes = 10
		spec := s.Spec
		spec.Declare(tc.declared)
		if s, _, err := Apply(s, Replace{Spec: spec}, Context{}); err != nil || s.Gen.HashedBytes != tc.want {
			t.Errorf("%s: %d bytes are hashed, want %d; %v", name, s.Gen.HashedBytes, tc.want, err)
		}
	}
}

func TestReplaceIsForDownloadsAtRest(t *testing.T) {
	for _, phase := range []Phase{PhaseRunning, PhaseVerifying, PhaseCompleting, PhaseCompleted, PhaseCanceled} {
		s := stoppedDownload()
		s.Phase = phase
		if _, _, err := Apply(s, Replace{Spec: s.Spec}, Context{}); err == nil || err.Code != errcode.State {
			t.Errorf("Apply(Replace) in phase %s: %v, want %s", phase, err, errcode.State)
		}
	}
	s := stoppedDownload()
	upload := s.Spec
	upload.Direction = request.Upload
	if _, _, err := Apply(s, Replace{Spec: upload}, Context{}); err == nil || err.Code != errcode.State {
		t.Errorf("an upload: %v", err)
	}
}

func TestReplaceRecordsTheAccountOfANewSource(t *testing.T) {
	s := stoppedDownload()
	s.Spec.Site = "http://first?"
	spec := s.Spec
	spec.Source.Place = place.Of("az://box/f.iso")
	account := place.SiteLine("az", "http://account")
	spec.Site = "?region=x" + account
	if s, _, err := Apply(s, Replace{Spec: spec}, Context{}); err != nil || s.Spec.Site != "http://first?"+account {
		t.Errorf("site %q, %v", s.Spec.Site, err)
	}
}
