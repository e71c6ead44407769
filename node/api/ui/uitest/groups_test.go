//go:build integration

package uitest

import (
	"net/http"
	"slices"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// A failed delivery is shown with its reason, and can be repeated.
func TestRedeliver(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	calls := make(chan struct{}, 10)
	origin.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if len(calls) == 0 {
			w.WriteHeader(http.StatusGone) // not retried automatically
		}
		calls <- struct{}{}
	}))
	s := sharedServer(t)
	id := unique("nightly")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: id, Webhook: &pb.Webhook{Url: origin.URL("/hook")}})
	check(t, err)
	s.download(t, id, origin.URL("/one"), id)
	_, err = s.AddTransfers(t.Context(), id, id)
	check(t, err)
	p := visit(t, s, "#/sets/"+id)
	p.press("Enable " + id)
	p.shows(".figures", "Finished\n1 of 1 transfer")
	p.shows(".steps", "Not delivered after 1 attempt")
	p.shows(".timeline", "410")
	p.press("Redeliver " + id)
	p.shows(".steps", "Delivered ")
	if len(calls) != 2 {
		t.Errorf("%d deliveries", len(calls))
	}
}

func TestOrderOfAGroup(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("images")
	_, err := s.CreateGroup(t.Context(), &pb.Group{Name: name, Behavior: pb.Group_SERIALIZED})
	check(t, err)
	_, err = s.PauseGroup(t.Context(), name)
	check(t, err)
	for _, file := range []string{"a", "b", "c"} {
		member := s.transfer(name+file, nowhere+file, name+"/"+file)
		member.Group = name
		_, err := s.Create(t.Context(), member, true)
		check(t, err)
	}
	p := visit(t, s, "#/sets?search="+name)
	const order = `[...document.querySelectorAll('.members tbody a')].map((e) => e.innerText).join('') === %q`
	p.press(name)
	p.until(order, "abc")
	p.press("Up c")
	p.until(order, "acb")
	p.press("Down a")
	p.until(order, "cab")
	p.shows(".head", "Paused")
	p.press("Resume " + name)
	p.until(`/^(Running|Queued|Waiting)$/.test(document.querySelector('.head .badge').innerText)`)
}

func TestRetryOfAGroupAsksBeforeItOverwrites(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	id := unique("again")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: id, Policy: pb.CompletionGroup_ALL_SUCCEEDED})
	check(t, err)
	member := s.transfer(id, folderServer(t, nil).GetUrl()+"404-gone", id)
	member.CompletionGroup = id
	member.IfExists = pb.ExistsPolicy_OVERWRITE
	_, err = s.Create(t.Context(), member, true)
	check(t, err)
	p := visit(t, s, "#/sets?search="+id)
	p.press("Enable " + id)
	p.press("Retry " + id)
	p.shows("dialog", id+", whatever it holds now")
	if calls := value[[]string](p, apiCalls); slices.Contains(calls, "RetryCompletionGroup") {
		t.Errorf("before the answer, the page has made the calls %q", calls)
	}
	p.press("Retry")
	p.shows(".outcome", "Retry "+id+": done")
}
