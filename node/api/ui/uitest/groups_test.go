//go:build integration

package uitest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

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
	p.shows("dialog", id+", even if it has changed")
	if calls := value[[]string](p, apiCalls); slices.Contains(calls, "RetryCompletionGroup") {
		t.Errorf("before the answer, the page has made the calls %q", calls)
	}
	p.press("Retry")
	p.shows(".outcome", "Retry "+id+": started")
}

// enabledGroup creates and enables a group with a download of each path, whose ID is that of the group followed by the path.
func (s *server) enabledGroup(t *testing.T, g *pb.CompletionGroup, origin string, paths ...string) {
	t.Helper()
	_, err := s.CreateCompletionGroup(t.Context(), g)
	check(t, err)
	for _, path := range paths {
		id := g.GetId() + "-" + path
		member := s.transfer(id, origin+"/"+path, id)
		member.CompletionGroup = g.GetId()
		_, err = s.Create(t.Context(), member, true)
		check(t, err)
	}
	_, err = s.EnableCompletionGroup(t.Context(), g.GetId())
	check(t, err)
}

// groupOrigin has any file but /missing. Its webhook /hook is unavailable, and /later also asks for an hour's patience.
func groupOrigin(t *testing.T) string {
	t.Helper()
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/missing":
			w.WriteHeader(http.StatusNotFound)
		case "/hook":
			w.WriteHeader(http.StatusServiceUnavailable)
		case "/later":
			w.Header().Set("Retry-After", "3600")
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(origin.Close)
	return origin.URL
}

// inRowOfGroup is the expression for an element in the row of a completion group.
func inRowOfGroup(id, selector string) string {
	return fmt.Sprintf(`document.querySelector('[data-row="sets/%s"] %s')`, id, selector)
}

// cutStates lists the states of groups that do not fit their cells.
const cutStates = `[...document.querySelectorAll('[data-row^="sets/"]:not(.child) .state')]
	.filter((e) => e.scrollWidth > e.clientWidth || e.scrollHeight > e.clientHeight).map((e) => e.innerText)`

// columnsOfButtons lists the distinct horizontal positions of the buttons that a selector finds in the rows.
const columnsOfButtons = `[...new Set([...document.querySelectorAll('tbody .act > %s')]
	.map((e) => e.getBoundingClientRect()).map(({ left, right }) => left + ' to ' + right))]`

// keepsRowsInOrder fails if the state of a group is cut, or if buttons of one kind do not stand in one column.
func (p *tab) keepsRowsInOrder(picture string, kinds ...string) {
	p.t.Helper()
	for _, width := range []int64{390, 1280} {
		p.do(chromedp.EmulateViewport(width, 768))
		p.fits()
		p.picture(fmt.Sprintf("%s-%d", picture, width))
		for _, state := range value[[]string](p, cutStates) {
			p.t.Errorf("at %d px, %q is cut", width, state)
		}
		for _, kind := range kinds {
			if columns := value[[]string](p, columnsOfButtons, kind); len(columns) != 1 {
				p.t.Errorf("at %d px, the buttons %s stand at %q", width, kind, columns)
			}
		}
	}
}

func TestRowsOfGroupsWithFailedMembers(t *testing.T) {
	t.Parallel()
	origin := groupOrigin(t)
	s := newServer(t, "n1")
	s.enabledGroup(t, &pb.CompletionGroup{Id: "whole"}, origin, "a", "b")
	s.enabledGroup(t, &pb.CompletionGroup{Id: "lenient"}, origin, "a", "missing")
	s.enabledGroup(t, &pb.CompletionGroup{Id: "strict", Policy: pb.CompletionGroup_ALL_SUCCEEDED}, origin, "a", "missing")
	s.download(t, "lone", origin+"/missing", "lone")
	p := visit(t, s, "")
	p.press("Acknowledge lone")
	p.press("Members of lenient")
	p.sectionLists("Recently finished", "whole", "lenient", "lenient-a", "lenient-missing", "lone")
	p.rowShows("strict", "Failed")
	p.keepsRowsInOrder("groups", ":not(.quiet)", ".quiet:nth-last-child(2)")

	strict, err := s.WaitCompletionGroup(t.Context(), "strict", nil)
	check(t, err)
	for id, want := range map[string]string{
		"whole":   "Done · 2 of 2 transfers succeeded",
		"lenient": "Done · 1 of 2 transfers failed",
		"strict":  "Failed · " + strict.GetError().GetMessage(),
	} {
		if got := value[string](p, `%s.innerText`, inRowOfGroup(id, ".state")); got != want {
			t.Errorf("the state of %s is %q, want %q", id, got, want)
		}
		if green := value[bool](p, `%s !== null`, inRowOfGroup(id, ".pick .ok")); green != (id == "whole") {
			t.Errorf("%s has a green mark: %v", id, green)
		}
	}
	p.goTo("#/sets/lenient")
	p.shows(".steps", "The group finished")
	p.picture("group-lenient")
	if value[bool](p, `document.querySelector('.head .ok, .steps .ok') !== null`) {
		t.Error("the screen of a group with a failed member has a green mark")
	}
}

func TestCanceledGroupOffersNoRetry(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "mistake"})
	check(t, err)
	member := s.transfer("a", groupOrigin(t)+"/missing", "a")
	member.CompletionGroup = "mistake"
	_, err = s.Create(t.Context(), member, true)
	check(t, err)
	p := visit(t, s, "")
	p.rowShows("mistake", "1 failed")
	_, err = s.CancelCompletionGroup(t.Context(), "mistake")
	check(t, err)
	p.goTo("#/sets/mistake")
	p.shows(".head", "Canceled")
	p.shows(".steps", "The group was canceled")
	if value[bool](p, `document.querySelector('.head').innerText.includes('Retry')`) {
		t.Error("a canceled group has a Retry button")
	}
}

// A task needs attention only after its second failure, but its group tells of the first one too.
func TestRowsOfGroupsWithFailingWebhooks(t *testing.T) {
	t.Parallel()
	origin := groupOrigin(t)
	s := newServer(t, "n1")
	s.enabledGroup(t, &pb.CompletionGroup{Id: "once", Webhook: &pb.Webhook{Url: origin + "/later"}}, origin, "a")
	s.enabledGroup(t, &pb.CompletionGroup{Id: "twice", Webhook: &pb.Webhook{Url: origin + "/hook"}}, origin, "a", "missing")
	p := visit(t, s, "")
	p.sectionLists("Needs attention", "twice", "twice-missing")
	p.keepsRowsInOrder("webhooks", ":not(.quiet)", ".quiet:nth-last-child(2)")
	p.sectionLists("Running", "once")
	for _, id := range []string{"once", "twice"} {
		for _, text := range []string{"The task is failing", "503", "it will be tried again in "} {
			p.rowShows(id, text)
		}
	}
	p.rowShows("twice", "1 of 2 transfers failed")
	p.goTo("#/sets/once")
	p.shows(".head", "The task is failing")
}
