//go:build integration

package uitest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// lateOrigin has any file, but those whose names begin with "late" only after publish is called. requests counts the
// requests for these.
func lateOrigin(t *testing.T) (url string, publish func(), requests *atomic.Int32) {
	t.Helper()
	var published atomic.Bool
	requests = new(atomic.Int32)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/late") {
			if !published.Load() {
				w.WriteHeader(http.StatusNotFound)
			}
			requests.Add(1)
		}
		_, _ = fmt.Fprint(w, r.URL.Path)
	}))
	t.Cleanup(origin.Close)
	return origin.URL, func() { published.Store(true) }, requests
}

// listsMembers waits until the screen of a group has exactly these rows, each as a name and a status.
func (p *tab) listsMembers(rows ...string) {
	p.t.Helper()
	p.until(`[...document.querySelectorAll('.members tbody tr')].map((row) => row.querySelector('th').innerText + ' ' + row.querySelector('.badge').innerText)
		.join() === %q`, strings.Join(rows, ","))
}

// downloadAll enters URLs of a site in the dialog New.
func (p *tab) downloadAll(site, folder string, names ...string) {
	p.t.Helper()
	p.fill("urls", site+"/"+strings.Join(names, "\n"+site+"/"))
	p.fill("destination", folder)
	p.press("Download")
}

func TestSeveralURLsAreOneGroupThatFollowsItsRetries(t *testing.T) {
	t.Parallel()
	site, publish, requests := lateOrigin(t)
	s := newServer(t, "n1")
	p := visit(t, s, "#/add")
	p.fill("then", "channel")
	p.downloadAll(site, s.files, "a.bin", "late.bin", "c.bin")
	p.listsMembers("a.bin Completed", "late.bin Failed", "c.bin Completed")
	id := p.text("h1")
	p.shows(".steps", "On failure: "+id+" finished: 1 of 3 files failed.")
	p.pictures("group-failed")

	p.press("Retry " + id)
	p.shows(".steps", id+"-r1 finished: 1 of 1 files failed.")
	p.listsMembers("a.bin Completed", "late.bin Failed", "c.bin Completed")
	p.shows(".figures", "3 of 3 transfers\nFailed\n1")
	p.goTo("#/activity")
	p.sectionLists("Recently finished", id)
	p.rowShows(id, "1 of 3 transfers failed")
	p.sectionLists("Needs attention", "late.bin")
	p.pictures("group-failed-row")
	publish()
	p.press("Retry " + id)
	p.rowShows(id, "3 of 3 transfers succeeded")
	p.press("Members of " + id)
	p.sectionLists("Recently finished", id, "a.bin", "late.bin", "c.bin")

	p.goTo("#/sets/" + id + "-r1") // the screen of a retry is that of the whole group
	p.listsMembers("a.bin Completed", "late.bin Completed", "c.bin Completed")
	p.shows(".figures", "3 of 3 transfers\nFailed\n0")
	p.shows(".steps", "3 of 3 succeeded.")
	p.shows("main .facts", id+"-r1, "+id+"-r2")
	p.wantControls("main .buttons")
	p.pictures("group-retried")
	if got := requests.Load(); got != 3 {
		t.Errorf("the file was requested %d times, want once for each of three rounds", got)
	}
}

func TestGroupCountsAMemberThatWasRetriedSingly(t *testing.T) {
	t.Parallel()
	site, _, _ := lateOrigin(t)
	s := newServer(t, "n1")
	p := visit(t, s, "#/add")
	p.downloadAll(site, s.files, "a.bin", "late.bin")
	p.shows(".figures", "2 of 2 transfers\nFailed\n1")
	id := p.text("h1")
	p.press("Edit late.bin")
	p.fill("url", site+"/b.bin")
	p.press("Save")
	p.listsMembers("a.bin Completed", "b.bin Completed")
	p.shows(".figures", "2 of 2 transfers\nFailed\n0")
	p.wantControls("main .buttons")
	p.goTo("#/activity")
	p.rowShows(id, "2 of 2 transfers succeeded")
	p.wantControls("tbody .act")
}

// The retry of a group that missed its policy takes all members.
func TestRetryOfAStrictGroup(t *testing.T) {
	t.Parallel()
	site, publish, _ := lateOrigin(t)
	s := sharedServer(t)
	id := unique("strict")
	s.enabledGroup(t, &pb.CompletionGroup{Id: id, Policy: pb.CompletionGroup_ALL_SUCCEEDED}, site, "a", "late")
	p := visit(t, s, "#/sets/"+id)
	p.listsMembers(id+"-a Completed", id+"-late Failed")
	p.shows(".head .badge", "Failed")
	publish()
	p.press("Retry " + id)
	p.shows(".head .badge", "Done")
	p.listsMembers(id+"-a Completed", id+"-late Completed")
	p.shows(".figures", "2 of 2 transfers\nFailed\n0")
	p.wantControls("main .buttons")
}

func TestNoRetryWithoutItsMember(t *testing.T) {
	t.Parallel()
	site, _, _ := lateOrigin(t)
	s := sharedServer(t)
	for _, policy := range []pb.CompletionGroup_Policy{pb.CompletionGroup_ALL_FINISHED, pb.CompletionGroup_ALL_SUCCEEDED} {
		id := unique("lost")
		s.enabledGroup(t, &pb.CompletionGroup{Id: id, Policy: policy}, site, "late")
		p := visit(t, s, "#/sets/"+id)
		p.until(`%s !== undefined`, control("Retry "+id))
		check(t, s.Delete(t.Context(), id+"-late"))
		p.until(`%s === undefined`, control("Retry "+id))
		p.shows(".figures", "Failed\n1")
	}
}

func TestRejectedURLsLeaveNoGroup(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	id := unique("rejected")
	p := visit(t, s, "#/add")
	p.fill("completionGroup", id)
	p.downloadAll("htp://127.0.0.1", s.files+"/", "a.bin", "b.bin")
	p.blames("urls", "must start with")
	if g, err := s.CompletionGroup(t.Context(), id); client.CodeOf(err) != string(errcode.CompletionNotFound) {
		t.Errorf("got the group %v and the error %v, want no group", g, err)
	}
}

func TestCorrectedURLJoinsTheNamedGroup(t *testing.T) {
	t.Parallel()
	site, _, _ := lateOrigin(t)
	s := sharedServer(t)
	id := unique("named")
	p := visit(t, s, "#/add")
	withTypo := func(group string) {
		p.fill("completionGroup", group)
		p.fill("urls", site+"/a.bin\nhtp://127.0.0.1/b.bin")
		p.fill("destination", s.files+"/"+group+"/")
		p.press("Download")
		p.blames("urls", "Added 1 download.")
	}
	withTypo(id)
	p.downloadAll(site, s.files+"/"+id+"/", "b.bin")
	p.listsMembers("a.bin Completed", "b.bin Completed")
	p.shows(".head", id)
	p.shows(".head .badge", "Done")

	// The group does not wait for a correction that never comes.
	abandoned := unique("abandoned")
	p.press("New")
	withTypo(abandoned)
	p.press("Cancel")
	p.goTo("#/sets/" + abandoned)
	p.shows("h1", abandoned)
	p.shows(".head .badge", "Done")

	// Somebody else's group stays open.
	foreign := unique("foreign")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: foreign})
	check(t, err)
	p.press("New")
	p.fill("completionGroup", foreign)
	p.downloadAll(site, s.files+"/"+foreign+"/", "c.bin", "d.bin")
	p.listsMembers("c.bin Completed", "d.bin Completed")
	p.wantControls("main .buttons", "Enable")
}

func TestLargeGroupListsItsFailedMemberFirst(t *testing.T) {
	t.Parallel()
	site, _, _ := lateOrigin(t)
	s := newServer(t, "n1")
	_, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "large"})
	check(t, err)
	idle := make([]*pb.Transfer, 210)
	for n := range idle {
		id := fmt.Sprint("idle-", n)
		idle[n] = s.transfer(id, nowhere+id, id)
		idle[n].CompletionGroup = "large"
	}
	_, err = s.CreateMany(t.Context(), &pb.CreateTransfersRequest{Transfers: idle, Start: new(false)})
	check(t, err)
	last := s.transfer("late", site+"/late", "late")
	last.CompletionGroup = "large"
	_, err = s.Create(t.Context(), last, true)
	check(t, err)
	p := visit(t, s, "#/sets/large")
	p.shows(".members tbody tr", "Failed")
	p.press("Show more transfers")
	p.until(`document.querySelectorAll('.members tbody tr').length === 211 && !%s`, control("Show more transfers"))
}

func TestTransferGroupKeepsItsFinishedMembers(t *testing.T) {
	t.Parallel()
	site, publish, _ := lateOrigin(t)
	s := sharedServer(t)
	name := unique("queue")
	p := visit(t, s, "#/add")
	p.fill("group", name)
	p.downloadAll(site, s.files+"/"+name+"/", "a.bin", "late.bin")
	p.shows(".figures", "2 of 2 transfers")
	p.goTo("#/groups/" + name)
	p.listsMembers("late.bin Failed", "a.bin Completed")
	p.shows(".head .badge.warn", "Done")
	p.shows(".figures", "Failed\n1")
	p.until(`document.querySelector('[aria-label="Progress of %s"]').position === 1`, name)
	p.wantControls("main .buttons", "Edit", "Retry")
	p.pictures("queue-failed")
	publish()
	p.press("Retry late.bin")
	p.shows(".head .badge.ok", "Done")
}
