//go:build integration

package uitest

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/internal/faulttest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// stalling returns an origin whose responses stop in the middle until release is called.
func stalling(t *testing.T) (origin *webtest.Origin, release func()) {
	t.Helper()
	faulttest.AllowMisses(t) // the stall only keeps a transfer running, and a test may end before its first request
	released := make(chan struct{})
	behavior := webtest.Behavior{StallAt: 2 << 20, StallTimes: webtest.Always, StallUntil: released}
	return webtest.New(t, webtest.Options{Seed: 1, Size: 4 << 20, Behavior: behavior}), func() { close(released) }
}

func verify(t *testing.T, origin *webtest.Origin, file string) {
	t.Helper()
	got, err := os.Open(file)
	check(t, err)
	defer func() { _ = got.Close() }()
	check(t, origin.Content().Verify(got))
}

func (p *tab) isNotVerified() {
	p.t.Helper()
	if head := p.text(".head"); strings.Contains(head, "Verified") {
		p.t.Errorf("no checksum was compared, but the transfer is shown as %q", head)
	}
}

func TestAddAndWatchToTheEnd(t *testing.T) {
	t.Parallel()
	origin, release := stalling(t)
	s := sharedServer(t)
	name := unique("film")
	p := visit(t, s, "#/transfers?search="+name)
	p.press("New")
	p.fill("urls", origin.URL("/"+name))
	p.fill("destination", s.place("").GetUrl())
	p.fill("sha256", origin.Content().SHA256())
	p.press("Download")
	p.shows("h1", name)
	p.shows(".badge", "Running")
	p.isNotVerified()
	release()
	p.shows(".badge", "Completed")
	p.shows(".head", "Verified")
	p.pictures("verified")
	verify(t, origin, filepath.Join(s.files, name))
	p.goTo("#/transfers?search=" + name)
	p.rowShows(name, "Completed and verified")
}

func TestAddAsksBeforeItOverwrites(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	s := sharedServer(t)
	name := unique("replaced")
	s.write(t, name)
	p := visit(t, s, "#/add")
	p.fill("urls", origin.URL("/"+name))
	p.fill("destination", s.place("").GetUrl())
	p.fill("ifExists", "OVERWRITE")
	p.press("Download")
	p.shows("dialog.ask", s.files)
	p.press("Overwrite")
	p.shows(".badge", "Completed")
	verify(t, origin, filepath.Join(s.files, name))
}

func TestAddLeavesNamesToTheServer(t *testing.T) {
	t.Parallel()
	name := unique("report")
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Disposition", "attachment; filename="+name+r.FormValue("id"))
	}))
	t.Cleanup(origin.Close)
	s := sharedServer(t)
	p := visit(t, s, "#/add")
	link := origin.URL + "/download?id="
	p.fill("urls", link+"1\n"+link+"2\n"+link+"2&year=1999")
	p.fill("destination", s.place("").GetUrl())
	p.press("Download")
	p.blames("destination", "Added 2 downloads.")
	p.blames("destination", name+"2 was downloaded from a different URL")
}

// An error is shown beside its field, and accepted URLs are not added twice.
func TestAddSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := visit(t, s, "#/add")
	p.fill("urls", nowhere+unique("good")+"\ngopher://127.0.0.1/bad")
	p.fill("destination", "file:///not-below-a-root/")
	p.press("Download")
	p.blames("destination", s.files)
	p.fill("destination", s.place("").GetUrl())
	p.fill("sha256", strings.Repeat("0", 64))
	p.press("Download")
	p.blames("sha256", "a single URL")
	p.fill("sha256", "")
	p.press("Download")
	p.blames("urls", "Added 1 download.")
	if left := value[string](p, `document.querySelector('[name=urls]').value`); left != "gopher://127.0.0.1/bad" {
		t.Errorf("the form still has %q", left)
	}
}

func TestFailureIsExplainedAndRetried(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1, Behavior: webtest.Behavior{Status: 404, StatusTimes: webtest.Always}})
	s := sharedServer(t)
	id := unique("gone")
	s.download(t, id, origin.URL("/gone"), id)
	p := visit(t, s, "#/transfers?status=FAILED&search="+id)
	p.rowShows(id, "Failed")
	failed, reasons, err := s.Explain(t.Context(), id)
	check(t, err)
	p.rowShows(id, failed.GetError().GetMessage())
	p.press(id)
	p.shows(".reasons", strings.ToUpper(reasons[0][:1])+reasons[0][1:]+".")
	p.shows(".timeline", failed.GetError().GetMessage())
	origin.Set(func(b *webtest.Behavior) { b.Status = 0 })
	p.press("Retry " + id)
	p.shows(".badge", "Completed")
}

// A failed transfer gets a new URL in place. The dialog keeps the input while the API rejects it.
func TestEditTheURLOfAFailedTransfer(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1000})
	origin.Handle("/old", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	s := sharedServer(t)
	id := unique("moved")
	s.download(t, id, origin.URL("/old"), id)
	p := visit(t, s, "#/transfers?search="+id)
	p.rowShows(id, "Edit")
	p.press(id)
	p.shows(".badge", "Failed")
	p.shows(".reasons", "choose Edit")
	p.pictures("forbidden")
	p.press("Edit " + id)
	p.fill("url", "gopher://127.0.0.1/new")
	p.fill("priority", "HIGH")
	p.press("Save")
	p.blames("url", "")
	p.fill("url", origin.URL("/new"))
	p.press("Save")
	p.shows(".badge", "Completed")
	verify(t, origin, filepath.Join(s.files, id))
	if got := s.get(t, id).GetPriority(); got != pb.PriorityClass_HIGH {
		t.Errorf("the priority is %v", got)
	}
}

// A paused transfer gets new headers, and keeps what the user has not changed.
func TestEditTheHeadersOfAPausedTransfer(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1})
	origin.Handle("/private", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Key") != "new: key" || r.Header.Get("X-Kept") != "yes" || r.Header["X-Removed"] != nil {
			w.WriteHeader(http.StatusForbidden)
		}
	}))
	s := sharedServer(t)
	id := unique("private")
	wanted := s.transfer(id, origin.URL("/private"), id)
	wanted.RecoverableStatuses = []int32{http.StatusForbidden}
	wanted.LimitRate = 1_234_567
	wanted.Headers = []*pb.Header{{Name: "X-Key", Value: "old"}, {Name: "X-Kept", Value: "yes"}, {Name: "X-Removed", Value: "yes"}}
	_, err := s.Create(t.Context(), wanted, true)
	check(t, err)
	p := visit(t, s, "#/transfers/"+id)
	p.shows(".badge", "Needs attention")
	p.press("Edit " + id)
	p.fill("headers", "no colon")
	p.press("Save")
	p.blames("headers", "Header 1 must have the form")
	p.fill("headers", "X-Key: new: key\nX-Removed:")
	p.press("Save")
	p.shows(".badge", "Completed")
	if got := s.get(t, id); got.GetLimitRate() != wanted.GetLimitRate() || got.GetSource().GetUrl() != origin.URL("/private") {
		t.Errorf("other settings have changed: %v", got)
	}
}

// A running transfer shows what limits it, and accepts a new rate limit.
func TestEditTheRateOfARunningTransfer(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 4 << 20})
	s := sharedServer(t)
	id := unique("slow")
	wanted := s.transfer(id, origin.URL("/slow"), id)
	wanted.LimitRate = 10 << 10
	wanted.Digest = "sha256" // computed, but not compared
	_, err := s.Create(t.Context(), wanted, true)
	check(t, err)
	p := visit(t, s, "#/transfers/"+id)
	p.shows(".badge", "Running")
	p.shows(".reasons", "The transfer is running over 1 connection.\nThe speed is limited by the transfer's rate limit of 10 KiB/s.")
	p.press("Edit " + id)
	p.shows("dialog", "pause the transfer first")
	p.fill("limitRate", "500")
	p.press("Save")
	p.shows(".badge", "Completed")
	p.shows("main", "500.0 MiB/s")
	p.shows("main .facts", "SHA-256")
	p.isNotVerified()
}

// The browser saves a completed file, also behind a proxy. If the file was replaced or is gone, the page says so.
func TestDownloadACompletedFile(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 300_000})
	s := sharedServer(t)
	name := unique("report") + ".bin"
	s.download(t, name, origin.URL("/report"), name)
	p := visit(t, behindProxy(t, s), "#/transfers?search="+name)
	folder := p.download("Download " + name)
	verify(t, origin, filepath.Join(folder, name))
	s.write(t, name)
	p.press("Download " + name)
	p.shows(".outcome.bad", "Download "+name+": ")
	p.picture("replaced")
	p.press("Dismiss the message")
	check(t, os.Remove(filepath.Join(s.files, name)))
	p.press("Download " + name)
	p.shows(".outcome.bad", "Download "+name+": ")
}

func TestStartOfAMoveAsksFirst(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("moved")
	s.write(t, name+"/from", name+"/to")
	_, err := s.Create(t.Context(), &pb.Transfer{
		Id: name, Source: s.place(name + "/from"), Destination: s.place(name + "/to"), RemoveSource: true, IfExists: pb.ExistsPolicy_OVERWRITE,
	}, false)
	check(t, err)
	p := visit(t, s, "#/transfers/"+name)
	p.press("Start to")
	p.shows("dialog", name+"/to, even if it has changed, and removes")
	if status := s.get(t, name).GetStatus(); status != pb.Transfer_IDLE {
		t.Errorf("the transfer is %s before the answer", status)
	}
	p.press("Start")
	p.shows(".badge", "Completed")
}

func TestCorrectedURLNamesTheFile(t *testing.T) {
	t.Parallel()
	site := folderServer(t, nil).GetUrl()
	s := sharedServer(t)
	folder := unique("typo")
	s.write(t, folder+"/taken.pdf")
	s.download(t, folder+"-a", site+"404-reprot.pfd", folder+"/404-reprot.pfd")
	s.download(t, folder+"-b", site+"404-other.pfd", folder+"/chosen.pdf")
	s.download(t, folder+"-c", site+"404-taken.pfd", folder+"/404-taken.pfd")
	p := visit(t, s, "#/activity?search="+folder)
	for _, c := range []struct{ before, corrected, after, result string }{
		{"404-reprot.pfd", "report.pdf", "report.pdf", "Completed"},
		{"chosen.pdf", "other.pdf", "chosen.pdf", "Completed"},
		{"404-taken.pfd", "taken.pdf", "404-taken.pfd", "exists"},
	} {
		p.press("Edit " + c.before)
		p.fill("url", site+c.corrected)
		p.press("Save")
		p.rowShows(c.after, c.result)
	}
	s.wantFiles(t, "", map[string]string{
		folder + "/report.pdf": "report.pdf", folder + "/404-reprot.pfd": "", folder + "/chosen.pdf": "other.pdf", folder + "/taken.pdf": folder + "/taken.pdf",
	})
}

func TestStartTimeIsLocal(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("later")
	p := visit(t, s, "#/add", inTimeZone("Asia/Kathmandu"))
	defer p.do(inTimeZone(""))
	schedule := func(urls string) {
		p.fill("urls", urls)
		p.fill("destination", s.files+"/"+name+"/")
		p.fill("schedule", "later")
		p.fill("startTime", time.Now().AddDate(0, 0, 3).Format(time.DateOnly)+"T08:00")
		p.press("Download")
	}
	schedule(nowhere + name + ".iso")
	p.shows(".head .badge", "Scheduled")
	p.shows(".reasons", "at 08:00.")
	p.goTo("#/activity?search=" + name)
	p.rowShows(name, "Scheduled · starts")
	p.rowShows(name, "at 08:00")

	p.press("New")
	schedule(nowhere + "a.iso\n" + nowhere + "b.iso")
	p.shows(".members", "at 08:00")
	p.shows(".head .badge", "Scheduled")
	group := p.text("h1")
	p.goTo("#/activity?kind=groups&search=" + group)
	p.sectionLists("Scheduled", group)
	p.rowShows(group, "at 08:00")

	const wait = `import('./transfers/describe.js').then(({ why }) => why({ waitReason: %q, retryTime: '2020-01-02T02:15:00Z' }))`
	for reason, want := range map[string]string{
		"paused until 02:15 UTC":                    "08:00",
		"paused until Thu 2 Jan 02:15 UTC":          "08:00",
		"blocked, until 2020-01-02T02:15:00Z":       "08:00:00",
		"a folder at 2020-01-02T02:15:00Z/ is full": "2020-01-02T02:15:00Z/ is full",
	} {
		if got := value[string](p, wait, reason); !strings.HasSuffix(got, want) {
			t.Errorf("%q is shown as %q, want %q at its end", reason, got, want)
		}
	}
}
