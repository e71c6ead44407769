package transferactor_test

import (
	"strings"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/systemtest"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// TestFindResult recreates a transfer whose record has expired, with variations. Only an identical
// request is completed by the existing result.
func TestFindResult(t *testing.T) {
	t.Parallel()
	const from = "file:///sources/a"
	derived := request.DeriveID("source", "destination")
	stored := func(s *request.Spec) { s.Source.Place = place.Of(from) }
	header := func(name, value string) func(*request.Spec) {
		return func(s *request.Spec) { s.Server().Headers = []place.Header{{Name: name, Value: value}} }
	}
	for name, c := range map[string]struct {
		id            string
		first, second func(*request.Spec)
		// between happens before the second request.
		between func(*systemtest.Bubble)
		other   bool
	}{
		"the same": {},
		"with other options": {second: func(s *request.Spec) {
			s.Priority = request.PriorityHigh
			s.Retries = 9
		}},
		"another URL":   {second: func(s *request.Spec) { s.Source.Place = place.Of(s.Source.URL() + "?v=2") }, other: true},
		"another form":  {second: header("Accept", "text/csv"), other: true},
		"another token": {first: header("Authorization", "Bearer a"), second: header("Authorization", "Bearer b")},
		"another id":    {second: func(s *request.Spec) { s.ID = "b" }, other: true},
		// A command repeats a request, not a call. Ensure then downloads the file again, because it may be outdated.
		"the next derived id":    {id: derived, second: func(s *request.Spec) { s.ID += "-2" }, other: true},
		"a checksum":             {second: func(s *request.Spec) { s.SHA256 = strings.Repeat("0", 64) }, other: true},
		"another file":           {between: func(b *systemtest.Bubble) { b.Objects.Publish("/results/a", []byte("other")) }, other: true},
		"a stored source":        {first: stored},
		"a stored source, newer": {first: stored, between: func(b *systemtest.Bubble) { b.Objects.Publish("/sources/a", make([]byte, 9)) }, other: true},
	} {
		t.Run(name, func(t *testing.T) {
			systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
				b.Objects.Publish("/sources/a", make([]byte, 9))
				b.Config = func(c *actors.Config) {
					systemtest.RareRenewals(c)
					c.Retention = time.Hour
					c.ResultKeys = func() [][]byte { return [][]byte{[]byte("key")} }
				}
				if c.id == "" {
					c.id = "a"
				}
				changes := []func(*request.Spec){func(s *request.Spec) { s.Destination.Place = place.Of(systemtest.Dest("a")) }}
				if c.first != nil {
					changes = append(changes, c.first)
				}
				sys := b.Node()
				b.Create(sys, b.Spec(c.id, changes...), true)
				first := b.Await(sys, c.id)
				systemtest.Settle(2 * time.Hour)
				_, err := sys.Get(b.Context(), c.id)
				b.Code(err, errcode.NotFound)
				if c.between != nil {
					c.between(b)
				}
				if c.second != nil {
					changes = append(changes, c.second)
				}
				requests := len(b.Source.Requests())
				view, created, err := sys.Create(b.Context(), b.Spec(c.id, changes...), true)
				if c.other {
					b.Code(err, errcode.DestExists)
					return
				}
				if err != nil || !created || view.State.Phase != transfer.PhaseCompleted || !view.State.Skipped || view.State.Done() != first.State.Done() {
					t.Fatalf("%+v, created %v, %v", view, created, err)
				}
				if len(b.Source.Requests()) != requests {
					t.Error("the source was asked")
				}
				// Its record expires, too.
				systemtest.Settle(2 * time.Hour)
				_, err = sys.Get(b.Context(), view.State.Spec.ID)
				b.Code(err, errcode.NotFound)
			})
		})
	}
}

// TestResultsKeepURLsSecret compares tokens of results of the same URL with different keys.
func TestResultsKeepURLsSecret(t *testing.T) {
	t.Parallel()
	systemtest.InBubble(t, 1, func(b *systemtest.Bubble) {
		hashes := map[string]bool{}
		for _, key := range []string{"one", "two", "two"} {
			b.Config = func(c *actors.Config) { c.ResultKeys = func() [][]byte { return [][]byte{[]byte(key)} } }
			sys := b.Node()
			b.Create(sys, b.Spec("a", func(s *request.Spec) { s.IfExists = request.IfExistsOverwrite }), true)
			b.Completed(sys, "a")
			b.Command(sys, "a", transfer.Purge{})
			info, err := b.Objects.Stat(b.Context(), storagetest.At("/results/a"))
			if err != nil {
				t.Fatal(err)
			}
			nonce, _, _ := strings.Cut(info.Token, ".")
			hashes[nonce[16:]] = true
			sys.Abandon()
			systemtest.Settle(time.Second)
		}
		if len(hashes) != 2 {
			t.Errorf("two keys make %d hashes", len(hashes))
		}
	})
}
