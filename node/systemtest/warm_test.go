//go:build integration || race

package systemtest

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

// shelf serves files by name, and their list at /list. It counts the requests.
type shelf struct {
	*httptest.Server
	mu       sync.Mutex
	files    map[string]string
	list     http.HandlerFunc // in place of the list, nil for none
	requests int
	bytes    int
}

func newShelf(t *testing.T, files map[string]string) *shelf {
	s := &shelf{files: files}
	s.Server = nodetest.StartServer(t, s)
	return s
}

func (s *shelf) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.URL.Path == "/list" {
		if s.list != nil {
			s.list(w, r)
			return
		}
		for name := range s.files {
			fmt.Fprintln(w, s.URL+"/"+name)
		}
		return
	}
	s.requests++
	content, found := s.files[strings.TrimPrefix(r.URL.Path, "/")]
	if !found {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("ETag", fmt.Sprintf("%q", content))
	answer := &counted{ResponseWriter: w}
	http.ServeContent(answer, r, "", time.Time{}, strings.NewReader(content))
	s.bytes += answer.n
}

type counted struct {
	http.ResponseWriter
	n int
}

func (c *counted) Write(b []byte) (int, error) {
	c.n += len(b)
	return c.ResponseWriter.Write(b)
}

// change changes the served content and resets the counts.
func (s *shelf) change(with func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	with()
	s.requests = 0
	s.bytes = 0
}

func (s *shelf) counts() (requests, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.requests, s.bytes
}

// warm creates a warm set that copies a shelf to a folder.
func (p *parity) warm(s *shelf, change func(*pb.WarmSet)) {
	p.Helper()
	set := &pb.WarmSet{Name: "w", Download: &pb.Transfer{
		Source: &pb.Endpoint{Url: s.URL + "/list"}, Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"},
	}}
	change(set)
	nodetest.Must(p.c.CreateWarmSet(p.ctx, set))(p)
}

// ran waits until the last run of the set has ended. The first run starts automatically.
func (p *parity) ran() *pb.WarmSet {
	p.Helper()
	var set *pb.WarmSet
	p.eventually("the run has ended", func() bool {
		set = nodetest.Must(p.c.WarmSet(p.ctx, "w"))(p)
		return set.GetRun() != "" && !set.GetRunning()
	})
	return set
}

func (p *parity) runAgain() *pb.WarmSet {
	p.Helper()
	nodetest.Must(p.c.RunWarmSet(p.ctx, "w"))(p)
	return p.ran()
}

// outcomes returns the outcomes of the items, by the last segment of their URLs.
func outcomes(set *pb.WarmSet) map[string]string {
	out := map[string]string{}
	for _, item := range set.GetItems() {
		text := item.GetOutcome().String()
		if item.GetError() != nil {
			text += " " + item.GetError().GetCode()
		}
		out[filepath.Base(item.GetUrl())] = text
	}
	return out
}

func wantOutcomes(t *testing.T, set *pb.WarmSet, want string) {
	t.Helper()
	if got := fmt.Sprint(outcomes(set)); got != "map["+want+"]" {
		t.Errorf("items are %s, not %s: %v", got, want, set)
	}
}

func (p *parity) wantFile(name, content string) {
	p.Helper()
	if got, err := os.ReadFile(filepath.Join(p.root, "warm", name)); err != nil || string(got) != content {
		p.Errorf("%s is %q, %v, not %q", name, got, err, content)
	}
}

func TestWarmSet(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newShelf(t, map[string]string{"a": "one", "b": "two"})
		h := newHook(t, accept)
		p := newParity(t)
		p.warm(s, func(set *pb.WarmSet) {
			set.CompletionGroup = &pb.CompletionGroup{Webhook: &pb.Webhook{Url: h.URL, Secret: paritySecret}}
		})
		first := p.ran()
		wantOutcomes(t, first, "a:NEW b:NEW")
		p.wantFile("a", "one")
		p.wantFile("b", "two")
		p.eventually("the webhook was called", func() bool { return len(h.calls()) == 1 })
		if low := nodetest.Must(p.c.Get(p.ctx, first.GetItems()[0].GetTransfer()))(p); low.GetPriority() != pb.PriorityClass_LOW || low.GetCompletionGroup() != first.GetRun() {
			t.Errorf("the download is %v", low)
		}

		s.change(func() {
			s.files["b"] = "2"
			s.files["c"] = "three"
		})
		wantOutcomes(t, p.runAgain(), "a:UNCHANGED b:NEW c:NEW")
		p.wantFile("b", "2")

		// A locally modified file is fetched again. A file that is gone from the server is kept.
		s.change(func() { delete(s.files, "c") })
		if err := os.WriteFile(filepath.Join(p.root, "warm", "a"), []byte("mine"), 0o600); err != nil {
			t.Fatal(err)
		}
		s.change(func() {
			s.list = func(w http.ResponseWriter, _ *http.Request) {
				fmt.Fprintf(w, `["%[1]s/a", "%[1]s/b", "%[1]s/c"]`, s.URL)
			}
		})
		last := p.runAgain()
		wantOutcomes(t, last, "a:NEW b:UNCHANGED c:FAILED http.status")
		p.wantFile("a", "one")
		p.wantFile("c", "three")
		if !last.GetSuccessTime().AsTime().Before(last.GetRunTime().AsTime()) {
			t.Errorf("the last success is %v, the failed run was at %v", last.GetSuccessTime(), last.GetRunTime())
		}
	})
}

func TestWarmSetReadsAllPages(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newShelf(t, map[string]string{"a": "one", "b": "two"})
		other := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "" {
				t.Error("the login was sent to another server")
			}
			fmt.Fprintln(w, s.URL+"/b")
		}))
		s.list = func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Link", "<"+other.URL+"/2>; rel=next")
			fmt.Fprintln(w, s.URL+"/a")
		}
		p := newParity(t)
		p.warm(s, func(set *pb.WarmSet) {
			set.Download.Headers = []*pb.Header{{Name: "Authorization", Value: "Bearer sesame"}}
		})
		wantOutcomes(t, p.ran(), "a:NEW b:NEW")
	})
}

func TestWarmSetKeepsTheLastGoodList(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newShelf(t, map[string]string{"a": "one"})
		p := newParity(t)
		p.warm(s, func(*pb.WarmSet) {})
		good := p.ran()
		for want, list := range map[string]http.HandlerFunc{
			"warm.list":   func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<html>Please log in</html>") },
			"http.status": http.NotFound,
		} {
			s.change(func() { s.list = list })
			bad := p.runAgain()
			wantOutcomes(t, bad, "a:NEW")
			if bad.GetError().GetCode() != want || !bad.GetSuccessTime().AsTime().Equal(good.GetRunTime().AsTime()) {
				t.Errorf("after a run with a bad list the set is %v, want the error %s and the success time of the good run", bad, want)
			}
		}
		s.change(func() { s.list = nil })
		if again := p.runAgain(); again.GetError() != nil || again.GetItems()[0].GetOutcome() != pb.WarmItem_UNCHANGED {
			t.Errorf("with a good list again the set is %v, want no error and its item UNCHANGED", again)
		}
	})
}

// TestWarmSetUnchanged checks that a run of an unchanged set makes one request per URL and
// transfers no content. When run as a long test, it uses a set's default number of URLs, and spends
// most of its time on their first downloads.
func TestWarmSetUnchanged(t *testing.T) {
	n := 100
	if speedtest.Current() == speedtest.TierLong {
		n = 1000
	}
	s := newShelf(t, map[string]string{})
	for i := range n {
		s.files[fmt.Sprintf("f%03d", i)] = fmt.Sprintf("content %d", i)
	}
	p := newParity(t)
	p.warm(s, func(*pb.WarmSet) {})
	if first := p.ran(); int(first.GetCounts()["new"]) != n {
		t.Fatalf("the first run counts %v, want %d new", first.GetCounts(), n)
	}
	s.change(func() {})
	began := time.Now()
	again := p.runAgain()
	requests, bytes := s.counts()
	t.Logf("%d URLs: %v, %d requests, %d bytes", n, time.Since(began), requests, bytes)
	if int(again.GetCounts()["unchanged"]) != n || requests > n || bytes > 0 {
		t.Errorf("the second run counts %v after %d requests and %d bytes, want %d unchanged, at most a request each and no bytes",
			again.GetCounts(), requests, bytes, n)
	}
}

func TestWarmSetKeepsVersions(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newShelf(t, map[string]string{"a": "1"})
		p := newParity(t)
		p.warm(s, func(set *pb.WarmSet) { set.Keep = 2 })
		last := p.ran()
		for _, content := range []string{"2", "3"} {
			s.change(func() { s.files["a"] = content })
			last = p.runAgain()
		}
		item := last.GetItems()[0]
		found, err := filepath.Glob(filepath.Join(p.root, "warm", "*"))
		if err != nil || len(found) != 2 || len(item.GetOlder()) != 1 || "file://"+found[0] != item.GetOlder()[0] || "file://"+found[1] != item.GetDestination() {
			t.Fatalf("after three versions the files are %q, %v and the item is %v; want two files: its older version and its destination",
				found, err, item)
		}
		p.wantFile(filepath.Base(found[0]), "2")
		p.wantFile(filepath.Base(found[1]), "3")
	})
}

func TestWarmSetBounds(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		s := newShelf(t, map[string]string{"a": "12345", "b": "12345", "c": "1"})
		s.list = func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "%[1]s/a\n%[1]s/b\n%[1]s/c\n", s.URL) }
		p := newParity(t)
		p.warm(s, func(set *pb.WarmSet) { set.MaxBytes = 8 })
		wantOutcomes(t, p.ran(), "a:NEW b:SKIPPED quota.exceeded c:NEW")
		if _, bytes := s.counts(); bytes != 6 {
			t.Errorf("%d bytes were served", bytes)
		}
	})
}

// TestWarmSetChangedWhileItRuns replaces the list of a set and then removes the set, each time
// while the set is downloading.
func TestWarmSetChangedWhileItRuns(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		o := newOrigin(t)
		turnOn(o, "/held", 100<<10)
		p := newParity(t)
		set := &pb.WarmSet{Name: "w", Manifest: []byte(o.URL("/held")), Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"}}}
		nodetest.Must(p.c.CreateWarmSet(p.ctx, set))(p)
		held := func() (id string) {
			p.eventually("a download is under way", func() bool {
				now := nodetest.Must(p.c.WarmSet(p.ctx, "w"))(p)
				if len(now.GetItems()) == 1 && now.GetRunning() {
					id = now.GetItems()[0].GetTransfer()
				}
				return id != ""
			})
			return id
		}
		first := held()
		set.Keep = 2
		_, err := p.c.CreateWarmSet(p.ctx, set)
		p.refused(err, "id.conflict")
		nodetest.Must(p.c.ReplaceWarmSet(p.ctx, set))(p)
		p.status(first, pb.Transfer_CANCELED)
		p.eventually("another run has begun", func() bool { return held() != first })
		second := held()
		if err := p.c.DeleteWarmSet(p.ctx, "w"); err != nil {
			t.Fatal(err)
		}
		p.status(second, pb.Transfer_CANCELED)
		_, err = p.c.WarmSet(p.ctx, "w")
		p.refused(err, "warm.not_found")
	})
}

// TestWarmSetRemovedWhileItCreatesDownloads checks that no download remains.
func TestWarmSetRemovedWhileItCreatesDownloads(t *testing.T) {
	o := newOrigin(t)
	turnOn(o, "/held", 100<<10)
	p := newParity(t)
	var list strings.Builder
	for n := range 1000 {
		fmt.Fprintf(&list, "%s?%d\n  out=%d\n", o.URL("/held"), n, n)
	}
	nodetest.Must(p.c.CreateWarmSet(p.ctx, &pb.WarmSet{Name: "w", Manifest: []byte(list.String()), Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"}}}))(p)
	open := func() (n int) {
		for status, count := range nodetest.Must(p.c.Summary(p.ctx))(p).GetTransfers() {
			if status != "CANCELED" {
				n += int(count)
			}
		}
		return n
	}
	p.eventually("some downloads were created", func() bool { return open() > 0 })
	if err := p.c.DeleteWarmSet(p.ctx, "w"); err != nil {
		t.Fatal(err)
	}
	p.eventually("all downloads are canceled", func() bool { return open() == 0 })
}

// TestWarmSetGoesOnAfterARestart stops the node in the middle of a run. The next node finishes the
// same run.
func TestWarmSetGoesOnAfterARestart(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		o := newOrigin(t)
		held := turnOn(o, "/held", 100<<10)
		p := newParity(t)
		nodetest.Must(p.c.CreateWarmSet(p.ctx, &pb.WarmSet{Name: "w", Manifest: []byte(o.URL("/held")), Download: &pb.Transfer{Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"}}}))(p)
		var before *pb.WarmSet
		p.eventually("it is downloading", func() bool {
			before = nodetest.Must(p.c.WarmSet(p.ctx, "w"))(p)
			return len(before.GetItems()) == 1
		})
		p.stop()
		held.open()
		p.begin()
		if after := p.ran(); after.GetRun() != before.GetRun() || after.GetCounts()["new"] != 1 {
			t.Errorf("after the restart the set is %v, want the run %v with 1 new item", after, before.GetRun())
		}
	})
}

func TestWarmSetRefuses(t *testing.T) {
	lists := newShelf(t, nil)
	p := newParity(t)
	for field, change := range map[string]func(*pb.WarmSet){
		"warmSet.name":                     func(s *pb.WarmSet) { s.Name = "" },
		"warmSet.every":                    func(s *pb.WarmSet) { s.Every = durationpb.New(time.Second) },
		"warmSet.cron":                     func(s *pb.WarmSet) { s.Cron = "now and then" },
		"warmSet.maxItems":                 func(s *pb.WarmSet) { s.MaxItems = -1 },
		"warmSet.running":                  func(s *pb.WarmSet) { s.Running = true },
		"warmSet.manifest":                 func(s *pb.WarmSet) { s.Manifest = []byte("http://h/") },
		"warmSet.download.source.url":      func(s *pb.WarmSet) { s.Download.Source.Url = "http://" + p.node.Addr() + "/list" },
		"warmSet.download.destination.url": func(s *pb.WarmSet) { s.Download.Destination.Url = "file:///elsewhere" },
		"warmSet.download.limitRate":       func(s *pb.WarmSet) { s.Download.LimitRate = 1 },
		"warmSet.completionGroup":          func(s *pb.WarmSet) { s.CompletionGroup = &pb.CompletionGroup{Id: "mine"} },
		"warmSet.completionGroup.exec":     func(s *pb.WarmSet) { s.CompletionGroup = &pb.CompletionGroup{Exec: "none"} },
	} {
		set := &pb.WarmSet{Name: "w", Download: &pb.Transfer{
			Source: &pb.Endpoint{Url: lists.URL + "/list"}, Destination: &pb.Endpoint{Url: "file://" + p.root + "/warm"},
		}}
		change(set)
		_, err := p.c.CreateWarmSet(p.ctx, set)
		if e, ok := errors.AsType[*client.Error](err); !ok || e.Field != field {
			t.Errorf("CreateWarmSet: %+v, want an error in the field %s", err, field)
		}
	}
	if all := slices.Collect(maps.Keys(maps.Collect(p.c.WarmSets(p.ctx)))); len(all) > 0 {
		t.Errorf("there are %v", all)
	}
}

// A new version may have an earlier date, and a web page is not a new version.
func TestWarmSetComparesVersions(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		var mu sync.Mutex
		content := "first"
		modified := time.Now().Add(-time.Hour)
		publish := func(next string) {
			mu.Lock()
			defer mu.Unlock()
			content = next
			modified = modified.Add(-time.Hour)
		}
		origin := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			http.ServeContent(w, r, "", modified, strings.NewReader(content))
		}))
		s := newShelf(t, nil)
		list := func(name string) {
			s.change(func() { s.list = func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, origin.URL+"/"+name) } })
		}
		list("export")
		p := newParity(t)
		p.warm(s, func(set *pb.WarmSet) { set.Keep = 2 })
		wantOutcomes(t, p.ran(), "export:NEW")
		wantOutcomes(t, p.runAgain(), "export:UNCHANGED")
		publish("older")
		wantOutcomes(t, p.runAgain(), "export:NEW")
		publish("<html><title>Sign in</title></html>")
		set := p.runAgain()
		wantOutcomes(t, set, "export:FAILED source.web_page")
		p.wantFile(filepath.Base(set.GetItems()[0].GetDestination()), "older")
		list("a.zip")
		if code := p.runAgain().GetItems()[0].GetError().GetCode(); code != "source.web_page" {
			t.Errorf("the first download of a page ends with the code %q", code)
		}
	})
}
