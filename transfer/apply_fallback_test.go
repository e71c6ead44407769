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

func TestConnectionsToFileServers(t *testing.T) {
	for from, want := range map[string]int{"https://h/a": 0, "sftp://h/a": 8, "ftps://h/a": 8} {
		s := State{Spec: request.Spec{Source: place.EndAt(from)}}
		if got := s.MaxConnections(); got != want {
			t.Errorf("MaxConnections for %s = %d, want %d", from, got, want)
		}
		s.Spec.Connections = 12
		if s.MaxConnections() != 12 {
			t.Errorf("%s: the user's choice does not count", from)
		}
	}
}

func TestStoreWithFewerPartsGetsLargerOnes(t *testing.T) {
	for size, want := range map[int64]int{5000 << 20: 1000, content.UnknownSize: 0} {
		s := &State{
			Phase:  PhaseQueued,
			Traits: Traits{Limits: parts.Limits{MinPart: 1, MaxPart: 1 << 30, PreferredPart: 1 << 20, MaxParts: 10000}},
			Spec:   request.Spec{Source: place.EndAt("http://h/a"), Size: content.UnknownSize},
		}
		apply := func(ev Event) { _, _ = s.Apply(ev, Context{Now: time.Unix(1e9, 0)}) }
		opened := Opened{Size: size, Ranges: true, Validator: content.Validator{ETag: `"a"`}}
		apply(Granted{})
		apply(opened)
		apply(Begun{Upload: UploadRef{Name: "a", ID: "1"}})
		apply(StoreFailed{MaxParts: 1000, Err: errcode.Errorf(errcode.StoreInvalid, "part 1001")})
		if failed := s.Phase == PhaseFailed; failed != (want == 0) {
			t.Fatalf("size %d: the transfer is %s", size, s.Phase)
		}
		apply(Granted{})
		apply(opened)
		if got := s.Gen.Plan.Count(); got != want {
			t.Errorf("size %d: got %d parts, want %d", size, got, want)
		}
	}
}
