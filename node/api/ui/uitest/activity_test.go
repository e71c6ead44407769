//go:build integration

package uitest

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// sectionLists waits until a section has exactly these rows, in any order.
func (p *tab) sectionLists(title string, names ...string) {
	p.t.Helper()
	slices.Sort(names)
	p.until(`[...document.querySelectorAll('[aria-label=%q] tbody th > a')].map((e) => e.innerText).sort().join() === %q`,
		title, strings.Join(names, ","))
}

// Each kind of work is in the section that "godwit status" would choose, with its remedy as the button.
func TestSectionsOfActivity(t *testing.T) {
	t.Parallel()
	slow, _ := stalling(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	origin.Handle("/missing", http.NotFoundHandler())
	s := newServer(t, "n1")
	p := visit(t, s, "")
	p.shows("main", "There is no current, scheduled or recent activity.")

	s.download(t, "running", slow.URL("/running"), "running.iso")
	s.download(t, "failed", origin.URL("/missing"), "failed.iso")
	s.download(t, "done", origin.URL("/done"), "done.iso")
	tomorrow := s.transfer("tomorrow", origin.URL("/tomorrow"), "tomorrow.iso")
	tomorrow.StartTime = timestamppb.New(time.Now().Add(24 * time.Hour))
	_, err := s.Create(t.Context(), tomorrow, true)
	check(t, err)
	s.holdDeletions(t, "mirror", "a", "b")
	s.createSync(t, &pb.Sync{Name: "nightly", Cron: "0 3 * * *"}, folderServer(t, nil, "good"))
	s.createWarmSet(t, "models")
	s.idle(t, "idle", "idle.iso") // last, so that the page reads all lists at once
	p.sectionLists("Needs attention", "failed.iso", "idle.iso", "mirror", "models", "missing.bin")
	p.sectionLists("Running", "running.iso")
	p.sectionLists("Scheduled", "tomorrow.iso", "nightly")
	p.sectionLists("Recently finished", "done.iso")
	for name, remedy := range map[string]string{"failed.iso": "Retry", "idle.iso": "Start", "mirror": "Review", "models": "Run"} {
		p.rowShows(name, remedy)
	}
	p.rowShows("nightly", "Every night at 03:00")
	p.shows(".strip", "Needs attention\n5\n3 with a problem, 2 wait for you")
	if text := strings.ToLower(p.text("body")); strings.Contains(text, "node") || strings.Contains(text, "n1") {
		t.Errorf("the page speaks of the only node: %q", text)
	}

	p.press("Acknowledge failed.iso")
	p.sectionLists("Recently finished", "done.iso", "failed.iso")
	p.press("Scheduled")
	p.sectionLists("Needs attention")
	p.sectionLists("Scheduled", "tomorrow.iso", "nightly")

	// One search finds a sync by its folder, a warm set by its name, and a transfer by its file.
	p.press("All")
	p.sectionLists("Running", "running.iso")
	p.fill("search", "MIRROR/TO")
	p.sectionLists("Needs attention", "mirror")
	p.fill("search", "models")
	p.rowShows("models", "Warm set")
	p.rowShows("weights.bin", "Completed")
}

// Progress changes no count of the summary, and is shown all the same.
func TestProgressInTheSectionRunning(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1 << 30, Behavior: webtest.Behavior{Rate: 1 << 20}})
	s := newServer(t, "n1")
	s.download(t, "large", origin.URL("/large"), "large")
	p := visit(t, s, "#/activity?section=running")
	p.rowShows("large", "of 1.0 GiB")
	p.until(`(window.states ??= new Set()).add(document.querySelector('tbody .state').innerText).size > 2`)
}

func TestFifteenRowsFitALaptop(t *testing.T) {
	t.Parallel()
	slow, _ := stalling(t)
	s := newServer(t, "n1")
	s.idleMany(t, "idle", 8)
	s.download(t, "running", slow.URL("/running"), "running")
	s.createSync(t, &pb.Sync{Name: "nightly", Cron: "0 3 29 2 *"}, &pb.Endpoint{Url: nowhere})
	for range 8 {
		id := unique("canceled")
		s.idle(t, id, id)
		_, err := s.Cancel(t.Context(), id, strings.Repeat("a long reason ", 20))
		check(t, err)
	}
	p := visit(t, s, "")
	p.until(`document.querySelectorAll('table').length === 4 && document.querySelectorAll('tbody tr').length === 18`)
	visible := value[int](p, `[...document.querySelectorAll('tbody tr')].filter((e) => e.getBoundingClientRect().bottom <= innerHeight).length`)
	if visible < 15 {
		t.Errorf("%d rows of four sections fit into 1366 by 768 pixels, want 15", visible)
	}
}

// A group is one row with its task. It shows its running member, and unfolds into all.
func TestGroupInActivity(t *testing.T) {
	t.Parallel()
	slow, release := stalling(t)
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	var deliveries atomic.Int32
	origin.Handle("/hook", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if deliveries.Add(1) == 1 {
			w.WriteHeader(http.StatusGone) // not retried automatically
		}
	}))
	s := newServer(t, "n1")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "set", Webhook: &pb.Webhook{Url: origin.URL("/hook")}})
	check(t, err)
	for id, source := range map[string]string{"slow": slow.URL("/slow"), "quick": origin.URL("/quick")} {
		member := s.transfer(id, source, id)
		member.CompletionGroup = "set"
		_, err := s.Create(t.Context(), member, true)
		check(t, err)
	}
	p := visit(t, s, "")
	p.press("Enable set")
	p.rowShows("set", "1 of 2 transfers")
	p.rowShows("set", "Calls 127.0.0.1")
	// The member with one byte has finished, and the other has stalled before its middle. Equal shares would give more than half.
	p.until(`((bar) => bar?.position > 0.2 && bar.position < 0.51)(document.querySelector('[aria-label="Progress of set"]'))`)
	p.sectionLists("Running", "set", "slow")
	p.sectionLists("Recently finished")
	p.press("Members of set")
	p.sectionLists("Running", "set", "slow", "quick")
	release()
	p.rowShows("set", "Not delivered after 1 attempt")
	p.press("Redeliver set")
	p.rowShows("set", "Called 127.0.0.1")
	p.sectionLists("Recently finished", "set", "slow", "quick")
}

// A page that nobody touches notices other clients' work, but does not repeat the list of warm sets, which is
// read from the state store.
func TestUntouchedActivityStaysCurrent_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "idle", "idle")
	s.holdDeletions(t, "mirror", "a", "b")
	s.createSync(t, &pb.Sync{Name: "nightly", Cron: "0 3 29 2 *"}, &pb.Endpoint{Url: nowhere})
	s.createWarmSet(t, "models")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "set"})
	check(t, err)
	p := visit(t, s, "")
	p.rowShows("nightly", "Sync")

	// A new sync changes no transfer.
	s.createSync(t, &pb.Sync{Name: "unannounced"}, &pb.Endpoint{Url: nowhere})
	p.rowShows("unannounced", "Not run yet")
	if reads := value[int](p, apiCalls+`.filter((name) => name === 'ListWarmSets').length`); reads != 1 {
		t.Errorf("the idle page has listed the warm sets %d times, want once", reads)
	}
}

// A small file in a folder has no transfer, and is found even after a later run that copied nothing.
func TestSearchFindsACopiedFile(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	const name, file = "album", "Scan-17.jpg"
	s.write(t, name+"/from/2026/"+file, name+"/from/other.jpg")
	s.createSync(t, &pb.Sync{Name: name}, s.place(name+"/from/"))
	s.runSync(t, name)
	s.runSync(t, name)
	p := visit(t, s, "")
	p.fill("search", strings.ToLower(file))
	p.sectionLists("Recently finished", "2026/"+file)
	p.rowShows("2026/"+file, name+"/to/")
	p.press("2026/" + file)
	p.shows("main", "Files of run 1")
	p.shows("main", "other.jpg")
}

func TestFoldedGroupLeadsToItsOtherMembers(t *testing.T) {
	t.Parallel()
	slow, _ := stalling(t)
	s := newServer(t, "n1")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "set"})
	check(t, err)
	for _, id := range []string{"a", "b", "c", "d"} {
		member := s.transfer(id, slow.URL("/"+id), id)
		member.CompletionGroup = "set"
		_, err := s.Create(t.Context(), member, true)
		check(t, err)
	}
	p := visit(t, s, "")
	p.press("Show all transfers of set")
	p.sectionLists("Running", "a", "b", "c", "d")
}

func TestRemotesAreListedOnceForAllRows(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	names := []string{"box", "lake", "partner"}
	for _, name := range names {
		_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: nowhere + name + "/"})
		check(t, err)
		s.createSync(t, &pb.Sync{Name: name}, &pb.Endpoint{Url: name + ":out/"})
	}
	p := visit(t, s, "")
	for _, name := range names {
		p.rowShows(name, name+":out/")
	}
	if calls := value[int](p, apiCalls+`.filter((name) => name === 'ListRemotes').length`); calls != 1 {
		t.Errorf("for syncs from three remotes, the page has listed the remotes %d times, want once", calls)
	}
}
