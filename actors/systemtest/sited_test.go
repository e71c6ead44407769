package systemtest

import (
	"errors"
	"testing"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/internal/copying/ends"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// server is the store of a process whose settings select an S3 server.
type server struct {
	backend.PartWriter
	site  string
	sites map[string]backend.PartWriter
}

func (s server) Site() string                      { return s.site }
func (s server) At(site string) backend.PartWriter { return s.sites[site] }

// A command without S3 settings resumes a transfer at the server where the transfer began. It must
// contact no other server, so the test provides no store for the server that the command would
// choose. For a command that names a different server, the same URL is a different destination.
func TestSameCommandWithOtherSettings(t *testing.T) {
	t.Parallel()
	InBubble(t, 2, func(b *Bubble) {
		const private, other = "http://private?", "http://other?"
		node := func(site string) *actors.System {
			b.Config = func(c *actors.Config) {
				store := ends.Stores{Backends: c.Backends}.At("file:///")
				actorstest.UseStore(c.Backends, "file", server{store, site, map[string]backend.PartWriter{private: store, other: store}})
			}
			return b.Node()
		}
		sys := node(private)
		b.Create(sys, b.Spec("a"), false)
		sys.Abandon()

		sys = node("?region=x")
		if _, err := sys.Replace(b.Context(), b.Spec("a", func(s *request.Spec) { s.Retries = 3 }), true); err != nil {
			b.Fatal(err)
		}
		if view, err := sys.Get(b.Context(), "a"); err != nil || view.State.Spec.Site != private {
			b.Errorf("it is at %q, %v", view.State.Spec.Site, err)
		}
		sys.Abandon()

		sys = node(other)
		page, err := sys.List(b.Context(), actors.Query{Destination: b.Spec("a").Destination.URL(), Limit: 1})
		if err != nil || len(page.Transfers) != 0 {
			b.Errorf("found %d transfers to the same name at another server, %v", len(page.Transfers), err)
		}
		_, _, err = sys.Create(b.Context(), b.Spec("a"), false)
		if e, ok := errors.AsType[*errcode.Error](err); !ok || e.Code != errcode.IDConflict {
			b.Errorf("the same id at another server: %v", err)
		}
	})
}

// The large file of a sync that has moved to AWS must not resume at the earlier server.
func TestGivenSiteIsNotReplacedByTheRecordedOne(t *testing.T) {
	w := newWorld(t, "file", 1)
	sys := w.node(nil)
	defer sys.Abandon()
	spec := w.spec("a")
	spec.Site = w.origin.URL("?region=x")
	if _, _, err := sys.Create(t.Context(), spec, false); err != nil {
		t.Fatal(err)
	}
	spec.Site = "?region=x"
	if _, err := sys.Replace(t.Context(), spec, false); !errcode.Has(err, errcode.IDConflict) {
		t.Errorf("got %v, want a conflict", err)
	}
}
