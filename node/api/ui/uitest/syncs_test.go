//go:build integration

package uitest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

// folderServer serves an index page with files. A file named like "403-a" has that number as its
// status, and a file named "slow" blocks until released is closed.
func folderServer(t *testing.T, released <-chan struct{}, names ...string) *pb.Endpoint {
	t.Helper()
	folder := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := path.Base(r.URL.Path)
		status := 0
		if name == "/" {
			w.Header().Set("Content-Type", "text/html")
			page := "<html><title>Index of /</title><body><pre>"
			for _, name := range names {
				page += fmt.Sprintf("<a href=%q>%s</a>\n", name, name)
			}
			_, _ = w.Write([]byte(page + "</pre></body></html>"))
			return
		}
		if _, err := fmt.Sscanf(name, "%d-", &status); err == nil {
			w.WriteHeader(status)
			return
		}
		if name == "slow" && r.Method == http.MethodGet {
			select {
			case <-released:
			case <-r.Context().Done():
				return
			}
		}
		http.ServeContent(w, r, name, time.Unix(1e9, 0), strings.NewReader(name))
	}))
	t.Cleanup(func() {
		folder.CloseClientConnections()
		folder.Close()
	})
	return &pb.Endpoint{Url: folder.URL + "/"}
}

// createSync creates a sync from a source to the folder NAME/to.
func (s *server) createSync(t *testing.T, sync *pb.Sync, source *pb.Endpoint) {
	t.Helper()
	sync.Template = &pb.Transfer{Source: source, Destination: s.place(sync.GetName() + "/to/")}
	_, err := s.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: sync})
	check(t, err)
}

// runSync runs a sync to its end.
func (s *server) runSync(t *testing.T, name string) (ended *pb.Sync) {
	t.Helper()
	started, err := s.RunSync(t.Context(), name, false)
	check(t, err)
	for ended, err = range s.WatchSync(t.Context(), name, started.GetRun()) {
		check(t, err)
	}
	return ended
}

// holdDeletions runs a new sync that copies one file and waits for approval to delete others.
func (s *server) holdDeletions(t *testing.T, name string, extra ...string) {
	t.Helper()
	s.write(t, name+"/from/kept")
	for _, file := range extra {
		s.write(t, name+"/to/"+file)
	}
	s.createSync(t, &pb.Sync{Name: name, Delete: pb.Sync_ALL, MaxDelete: "1"}, s.place(name+"/from/"))
	s.runSync(t, name)
}

// The page resumes such a sync with a bound run, and a run alone ends no pause.
func TestResumeEndsThePauseOfASyncThatReplacesFiles(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("sync")
	released := make(chan struct{})
	defer close(released)
	s.createSync(t, &pb.Sync{Name: name}, folderServer(t, released, "slow"))
	p := visit(t, s, "#/syncs")
	p.press("Run " + name)
	p.rowShows(name, "0 of 1 file")
	p.press(name)
	p.press("Pause " + name)
	p.shows(".summary", "Paused")
	p.press("Resume " + name)
	p.shows("body", "Resume "+name+": started.")
	if sync, err := s.Sync(t.Context(), name); err != nil || sync.GetPaused() {
		t.Errorf("the sync is %v, %v; want it resumed", sync, err)
	}
}

func TestControlTheRunsOfASync(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("sync")
	released := make(chan struct{})
	s.createSync(t, &pb.Sync{Name: name, IfExists: pb.ExistsPolicy_FAIL}, folderServer(t, released, "slow"))
	p := visit(t, s, "#/syncs")
	p.rowShows(name, "Not run yet")
	p.press("Run " + name)
	p.rowShows(name, "0 of 1 file")
	p.press(name)
	p.shows(".underway", "0 of 1 file")
	p.press("Pause " + name)
	p.shows(".summary", "Paused")
	p.press("Resume " + name)
	p.shows(".summary", "Running")
	p.press("Cancel " + name)
	p.press("Cancel the run")
	p.shows(".summary", "Canceled")

	close(released)
	p.press("Dry run " + name)
	p.shows(".outcomes", "dry run 2")
	if s.has(name + "/to/slow") {
		t.Error("the dry run has copied the file")
	}
	p.press("Run " + name)
	p.shows(".outcomes", "Files of run 3")
	p.press("New 1")
	p.shows(".outcomes .files", "slow")
	for run, text := range map[string]string{"#1": "Canceled", "#2": "dry run", "#3": "Completed\n\t1\t0\t0"} {
		p.rowShows(run, text)
	}

	p.press("Delete sync " + name)
	p.press("Delete sync")
	p.until(`document.querySelector('h1')?.innerText === 'Activity' && !document.querySelector('main').innerText.includes(%q)`, name)
	if !s.has(name + "/to/slow") {
		t.Error("the copied file is missing")
	}
}

func TestFailedFilesOfASyncByCause(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("failing")
	s.write(t, name+"/to/blocked/file") // a folder where the source has a file
	s.createSync(t, &pb.Sync{Name: name}, folderServer(t, nil, "403-a", "403-b", "blocked", "good"))
	failures := s.runSync(t, name).GetFailures()
	if len(failures) != 2 || failures[0].GetCount() != 2 {
		t.Fatalf("the failures are %v", failures)
	}
	p := visit(t, s, "#/syncs/"+name)
	p.shows(".summary", "Incomplete")
	for _, f := range failures {
		p.rowShows(f.GetError().GetCode(), fmt.Sprintf("%d\t%s", f.GetCount(), f.GetPath()))
	}
	const listed = `[...document.querySelectorAll('.files bdi')].map((e) => e.innerText).join() === %q`
	p.press(failures[0].GetError().GetCode())
	p.until(listed, "403-a,403-b")
	p.press("Failed 3")
	p.until(listed, "403-a,403-b,blocked")
}

// The user approves the deletions that the page has listed, and no others.
func TestApproveTheDeletionsOfASync(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("mirror")
	s.holdDeletions(t, name, "old/a", "old/b")
	p := visit(t, s, "#/syncs")
	p.press("Review the deletions of " + name)
	const listed = `[...document.querySelectorAll('.approval bdi')].map((e) => e.innerText).join() === %q`
	p.until(listed, "old/a,old/b")
	p.press("Approve deletions " + name)
	p.shows("dialog", "Delete 2 files?")

	s.write(t, name+"/to/unseen")
	s.runSync(t, name)
	p.press("Delete 2 files")
	p.shows(".outcome.bad", "Approve deletions")
	p.until(listed, "old/a,old/b,unseen")
	if !s.has(name + "/to/unseen") {
		t.Fatal("a file was deleted that the user had not seen")
	}

	p.press("Approve deletions " + name)
	p.press("Delete 3 files")
	p.rowShows("#1", "Not approved")
	p.rowShows("#2", "Completed")
	p.rowShows("#2", "\t0\t3\t") // changed and deleted
	if s.has(name+"/to/unseen") || !s.has(name+"/to/kept") {
		t.Error("the destination differs from the source")
	}
}

// A long list of deletions arrives in many pieces. The page shows its beginning, and says so.
func TestLongListOfDeletions(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("long")
	extra := make([]string, 501)
	for n := range extra {
		extra[n] = fmt.Sprintf("%s-%03d", strings.Repeat("ü", 100), n)
	}
	s.holdDeletions(t, name, extra...)
	p := visit(t, s, "#/syncs/"+name)
	p.shows(".approval h2", "501 files would be deleted")
	p.shows(".approval code", "godwit sync report "+name+" --only deleted")
	if got := value[[]string](p, `[...document.querySelectorAll('.approval bdi')].map((e) => e.textContent)`); !slices.Equal(got, extra[:500]) {
		t.Errorf("the page lists %d other files", len(got))
	}
}

func TestRunIsBoundToWhatThePageHasShown(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("bound")
	s.write(t, name+"/from/shown", name+"/to/shown")
	s.createSync(t, &pb.Sync{Name: name, RemoveSource: true, IfExists: pb.ExistsPolicy_OVERWRITE}, s.place(name+"/from/"))
	p := visit(t, s, "#/syncs/"+name)
	p.press("Run " + name)
	p.shows("dialog .changed", "shown")
	p.press("Go back")
	p.shows(".outcome", "nothing was started")
	s.wantFiles(t, name, map[string]string{"from/shown": "from/shown", "to/shown": "to/shown"})

	p.press("Run " + name)
	p.shows("dialog .changed", "shown")
	s.write(t, name+"/from/unseen", name+"/to/unseen")
	p.press("Run now: replace 1 file and remove 1 file from the source")
	p.shows(".summary", "Incomplete")
	p.rowShows("sync.not_previewed", "unseen")
	s.wantFiles(t, name, map[string]string{"from/shown": "", "to/shown": "from/shown", "from/unseen": "from/unseen", "to/unseen": "to/unseen"})
}
