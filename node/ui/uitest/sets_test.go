package uitest

import (
	"net/http"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// A delivery that failed is seen with its reason, and made again.
func TestDeliverAgain(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	calls := make(chan struct{}, 10)
	origin.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if len(calls) == 0 {
			w.WriteHeader(http.StatusGone) // nobody tries again by itself
		}
		calls <- struct{}{}
	}))
	s := newServer(t, "n1")
	if _, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "nightly", Webhook: &pb.Webhook{Url: origin.URL("/hook")}}); err != nil {
		t.Fatal(err)
	}
	s.download(t, "one", origin.URL("/one"), "one")
	if _, err := s.AddTransfers(t.Context(), "nightly", "one"); err != nil {
		t.Fatal(err)
	}
	p := visit(t, s, "#/sets")
	p.press("Enable nightly")
	p.shows(".set", "1 of 1 transfer ended")
	p.shows(".set", "Delivery: dead letter after 1 attempt")
	p.press("Deliveries of nightly")
	p.shows(".timeline", "410")
	p.press("Deliver again nightly")
	p.shows(".set", "Delivery: succeeded")
	if len(calls) != 2 {
		t.Errorf("%d deliveries", len(calls))
	}
}

func TestOrderOfAGroup(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	if _, err := s.CreateGroup(t.Context(), &pb.Group{Name: "images", Behavior: pb.Group_SERIALIZED}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.PauseGroup(t.Context(), "images"); err != nil {
		t.Fatal(err)
	}
	for _, id := range []string{"a", "b", "c"} {
		s.download(t, id, "http://127.0.0.1:1/"+id, id)
		group := "images"
		if _, err := s.Update(t.Context(), &pb.UpdateTransferRequest{Id: id, Group: &group}); err != nil {
			t.Fatal(err)
		}
	}
	p := visit(t, s, "#/sets")
	p.press("Order of images")
	p.until(`[...document.querySelectorAll('.order a')].map((e) => e.innerText).join('') === 'abc'`)
	p.press("Up c")
	p.until(`[...document.querySelectorAll('.order a')].map((e) => e.innerText).join('') === 'acb'`)
	p.press("Down a")
	p.until(`[...document.querySelectorAll('.order a')].map((e) => e.innerText).join('') === 'cab'`)
	p.press("Resume images")
	p.shows(".set", "On")
}
