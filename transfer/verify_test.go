package transfer

import (
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func digested(sha256 string) Digested {
	return Digested{Sums: content.Checksums{{Algorithm: "sha256", Digits: sha256}}}
}

func queuedDownload(url string) *State {
	return &State{
		Phase:  PhaseQueued,
		Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, MaxParts: 100}, ReadBack: true},
		Spec:   request.Spec{Source: place.EndAt(url), Size: content.UnknownSize, Retries: 5},
	}
}

func TestDamagedDownloadIsTriedOnceMore(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(*request.Spec)
		requests int
	}{
		"default":    {func(*request.Spec) {}, 2},
		"one retry":  {func(s *request.Spec) { s.Retries = 1 }, 2},
		"bucket":     {func(s *request.Spec) { s.Source = place.EndAt("s3://bucket/a") }, 2},
		"no retries": {func(s *request.Spec) { s.Retries = 0 }, 1},
		"POST":       {func(s *request.Spec) { s.Method = "POST" }, 1},
		"pipe":       {func(s *request.Spec) { s.WindowSize = 1 << 30 }, 1},
		"local file": {func(s *request.Spec) { s.Source = place.EndAt("file:///a") }, 1},
	} {
		s := queuedDownload("http://h/a")
		s.Spec.SHA256 = "good"
		tc.change(&s.Spec)
		if asked := fetchFrom(t, s, []string{"damaged"}); len(asked) != tc.requests || s.Err.Code != errcode.Mismatch {
			t.Errorf("%s: ended with %v after %d requests, want %d", name, s.Err, len(asked), tc.requests)
		}
	}
}

func TestEveryDeclaredChecksumIsCompared(t *testing.T) {
	declared := content.Checksums{{Algorithm: "sha256", Digits: "a"}, {Algorithm: "sha1", Digits: "b"}, {Algorithm: "md5", Digits: "c"}}
	s := queuedDownload("http://h/a")
	for _, sum := range declared {
		s.Spec.Declare(sum)
	}
	if err := s.compare(Digested{Sums: declared}); err != nil || len(s.Digests()) != len(declared) {
		t.Errorf("computes %v and fails with %v", s.Digests(), err)
	}
	for i := range declared {
		found := append(content.Checksums{}, declared...)
		found[i].Digits = "other"
		if s.compare(Digested{Sums: found}) == nil {
			t.Errorf("a wrong %s passes", found[i].Algorithm)
		}
	}
}

func TestServerChecksumOfManyPartsToBucket(t *testing.T) {
	sum := content.Checksum{Algorithm: "md5", Digits: "00"}
	for url, want := range map[string]content.Checksum{"https://h/a": sum, "hf://org/model/a": sum, "s3://bucket/a": {}} {
		s := queuedDownload(url)
		s.Traits.ReadBack = false
		s.Traits.PreferredPart = 10
		for _, ev := range []Event{Granted{}, Opened{Size: 100, Ranges: true, Validator: content.Validator{ETag: `"1"`}, Checksum: sum}} {
			_, _ = s.Apply(ev, Context{Now: time.Unix(1e9, 0)})
		}
		if s.Gen.Plan.Count() < 2 || s.Gen.ServerChecksum != want {
			t.Errorf("%s: expects %q of %d parts, want %q", url, s.Gen.ServerChecksum, s.Gen.Plan.Count(), want)
		}
	}
}
