package syncio_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/md5"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// upstream is a web server with the file "a" and an index page like that of nginx.
type upstream struct {
	content  string
	modified time.Time
	// listed is the size in the index page; "" for the true one.
	listed string
	tag    func(*upstream) string
	// mirror is the address that requests for the file are redirected to, or "".
	mirror     string
	compressed bool

	requests, downloads atomic.Int32
}

func nginxTag(u *upstream) string { return fmt.Sprintf("%x-%x", u.modified.Unix(), len(u.content)) }
func apacheTag(u *upstream) string {
	return fmt.Sprintf("%x-%x", len(u.content), u.modified.UnixMicro())
}
func md5Tag(u *upstream) string { return fmt.Sprintf("%x", md5.Sum([]byte(u.content))) }

func fixedTag(tag string) func(*upstream) string { return func(*upstream) string { return tag } }

func newUpstream(t *testing.T) (*upstream, *pair) {
	u := &upstream{content: "one", modified: time.Now().Add(-48 * time.Hour).Truncate(time.Second), tag: nginxTag}
	p := newPair(t, "file", "file")
	p.spec.Template.Source.Place = place.Of("http://" + p.serve(u) + "/")
	return u, p
}

func (u *upstream) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/" {
		fmt.Fprintf(w, "<html><title>Index of /</title><body><pre><a href=\"a\">a</a>  %s  %s\n</pre></body></html>",
			u.modified.UTC().Format("02-Jan-2006 15:04"), cmp.Or(u.listed, fmt.Sprint(len(u.content))))
		return
	}
	if u.mirror != "" && r.Host != u.mirror {
		http.Redirect(w, r, "http://"+u.mirror+r.URL.Path, http.StatusFound)
		return
	}
	u.requests.Add(1)
	if r.Method == http.MethodGet {
		u.downloads.Add(1)
	}
	w.Header().Set("ETag", `"`+u.tag(u)+`"`)
	if !u.compressed {
		http.ServeContent(w, r, "", u.modified, strings.NewReader(u.content))
		return
	}
	w.Header().Set("Content-Encoding", "gzip")
	w.Write(gzipped(u.content))
}

func gzipped(content string) []byte {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	fmt.Fprint(z, content)
	_ = z.Close()
	return b.Bytes()
}

// publish replaces the file with one that is later by some time.
func (u *upstream) publish(content string, later time.Duration) {
	u.content = content
	u.modified = u.modified.Add(later)
}

// counted makes a run that must leave every file in sync, and returns its counts.
func (p *pair) counted() (counts plan.Counts) {
	p.Helper()
	p.index = p.plan()
	must(p.T, p.Apply(p.Context(), p.index, syncio.Hooks{}))
	for _, e := range p.index {
		if !e.IsInSync() {
			p.Fatalf("the entry is %+v", e)
		}
		counts.Count(&e, p.number)
	}
	return counts
}

func TestListedSizeIsChecked(t *testing.T) {
	// A step is a run, with what the server lists and sends.
	type step struct {
		listed, content string
		later           time.Duration
		want            string
	}
	const silent, again, attention = "silent", "list again", "attention"
	gzipSize := fmt.Sprint(len(gzipped("one")))
	for name, c := range map[string]struct {
		steps      []step
		compressed bool
		compare    plan.Comparison
		ifExists   request.IfExists
	}{
		"stale copy":          {steps: []step{{"3", "one", 0, silent}, {"5", "one", 0, again}, {"5", "one", 0, attention}, {"5", "one", 0, attention}, {"5", "three", time.Hour, silent}}},
		"stale new file":      {steps: []step{{"5", "one", 0, again}, {"5", "one", 0, attention}}},
		"stale index":         {steps: []step{{"3", "three", 0, again}, {"3", "three", 0, attention}, {"5", "three", 0, silent}}},
		"stale by size":       {steps: []step{{"3", "one", 0, silent}, {"5", "one", 0, again}, {"5", "one", 0, attention}}, compare: plan.CompareSize},
		"lagging mirror":      {steps: []step{{"5", "three", 0, silent}, {"5", "one", -time.Hour, attention}}},
		"stale without a run": {steps: []step{{"5", "one", 0, attention}}, ifExists: request.IfExistsFail},

		"growing":               {steps: []step{{"1", "ab", 0, again}, {"3", "abcd", time.Hour, again}, {"5", "abcdef", time.Hour, again}}},
		"growing, cached index": {steps: []step{{"1", "ab", 0, again}, {"1", "abcd", time.Hour, again}}},
		"growing without a run": {steps: []step{{"1", "ab", 0, again}}, ifExists: request.IfExistsFail},
		"replaced":              {steps: []step{{"5", "one", 0, again}, {"3", "one", 0, silent}}},
		"mirror catches up":     {steps: []step{{"5", "one", 0, again}, {"5", "three", time.Hour, silent}}},
		"rolled back":           {steps: []step{{"5", "three", 0, silent}, {"3", "one", -time.Hour, silent}}},
		"rounded":               {steps: []step{{"1K", "one", 0, silent}, {"1K", "one", 0, silent}}},
		"compressed":            {steps: []step{{gzipSize, "one", 0, silent}, {gzipSize, "one", 0, silent}}, compressed: true},
	} {
		t.Run(name, func(t *testing.T) {
			u, p := newUpstream(t)
			u.compressed = c.compressed
			p.spec.Compare = c.compare
			p.spec.IfExists = c.ifExists
			for i, s := range c.steps {
				u.listed = s.listed
				u.publish(s.content, s.later)
				got := silent
				if counts := p.counted(); counts.SizeMismatches > 0 {
					got = attention
				} else if counts.Outdated > 0 {
					got = again
				}
				if got != s.want {
					t.Errorf("run %d: %s, want %s", i+1, got, s.want)
				}
			}
		})
	}
}

func TestListedSizeOfALargeFileIsChecked(t *testing.T) {
	u, p := newUpstream(t)
	u.content = strings.Repeat("x", plan.LargeFile+1)
	u.listed = fmt.Sprint(plan.LargeFile + 2)
	p.index = p.plan()
	must(t, p.Apply(t.Context(), p.index, syncio.Hooks{}))
	p.to.put("a", u.content)
	must(t, p.Finish(t.Context(), &p.index[0], backend.Info{Size: plan.LargeFile + 1}))
	var first plan.Counts
	first.Count(&p.index[0], p.number)
	if second := p.counted(); first.Outdated != 1 || second.SizeMismatches != 1 {
		t.Errorf("the runs count %+v and %+v; want an outdated listing, and then a mismatch", first, second)
	}
}

func TestETagsOfOtherMirrors(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(*upstream) string
		redirected    bool
		modified      time.Time
		later         time.Duration
		changed       bool
	}{
		"redirector":    {before: nginxTag, after: apacheTag, redirected: true},
		"opaque tags":   {before: fixedTag("17"), after: fixedTag("42"), redirected: true},
		"load balancer": {before: apacheTag, after: nginxTag},

		"another time":     {before: nginxTag, after: apacheTag, redirected: true, later: time.Second, changed: true},
		"one server":       {before: fixedTag("17"), after: fixedTag("42"), changed: true},
		"hashes":           {before: md5Tag, after: md5Tag, redirected: true, changed: true},
		"no time":          {before: fixedTag("17"), after: fixedTag("42"), redirected: true, modified: time.Unix(0, 0), changed: true},
		"placeholder time": {before: fixedTag("17"), after: fixedTag("42"), redirected: true, modified: time.Date(2020, 2, 2, 0, 0, 0, 0, time.UTC), changed: true},
	} {
		t.Run(name, func(t *testing.T) {
			u, p := newUpstream(t)
			u.modified = cmp.Or(c.modified, u.modified)
			redirect := func(tag func(*upstream) string) {
				u.tag = tag
				if c.redirected {
					u.mirror = p.serve(u)
				}
			}
			redirect(c.before)
			p.run("a=new")
			redirect(c.after)
			if c.changed {
				u.publish("two", c.later)
				p.run("a=changed")
				return
			}
			p.run()
			if n := u.downloads.Load(); n != 1 {
				t.Errorf("%d downloads, want 1", n)
			}
		})
	}
}

func TestCompareSizeNeedsNoRequest(t *testing.T) {
	u, p := newUpstream(t)
	p.spec.Compare = plan.CompareSize
	p.to.put("a", u.content)
	must(t, os.Chtimes(filepath.Join(p.to.folder, "a"), u.modified, u.modified))
	p.run("a=adopted")
	p.run()
	if n := u.requests.Load(); n > 0 {
		t.Errorf("%d requests for the file, want 0", n)
	}
	p.spec.Compare = plan.CompareVersion
	p.run()
	if n := u.downloads.Load(); n > 0 {
		t.Errorf("the default comparison downloaded the file %d times, want 0", n)
	}
	p.spec.Compare = plan.CompareSize
	u.publish("three", time.Hour)
	p.run("a=changed")
	u.listed = "1K"
	u.publish("eleven", time.Hour)
	p.run("a=changed")
}

// touchStatus changes only the status time of a local file, as a snapshot of hard links does.
func touchStatus(p *pair, name string) {
	p.Helper()
	must(p.T, os.Link(filepath.Join(p.to.folder, name), filepath.Join(p.TempDir(), name)))
	for i := range p.index { // the clock of the file system may not have advanced
		was := &p.index[i].Synced.Destination
		was.Changed = was.Changed.Add(-time.Second)
	}
}

func TestSnapshotCausesNoDownload(t *testing.T) {
	for _, scheme := range []string{"http", "webdav", "ftp", "sftp", "s3"} {
		t.Run(scheme, func(t *testing.T) {
			p := newPair(t, scheme, "file")
			p.from.recognize()
			p.from.put("a", "one")
			p.run("a=new")
			var downloaded atomic.Int64
			hooks := syncio.Hooks{Transferred: func(_ context.Context, n int) error {
				downloaded.Add(int64(n))
				return nil
			}}
			touchStatus(p, "a")
			p.finish(p.plan(), hooks)
			if n := downloaded.Load(); n > 0 || p.index[0].ComparedBytes > 0 {
				t.Errorf("%d bytes were downloaded, and %d counted; want 0", n, p.index[0].ComparedBytes)
			}

			copied := p.index[0].Synced.Destination.ModTime
			p.to.put("a", "bad")
			must(t, os.Chtimes(filepath.Join(p.to.folder, "a"), copied, copied))
			touchStatus(p, "a")
			p.run("a=repaired")
			p.to.expect(map[string]string{"a": "one"})
		})
	}
}

func TestSnapshotOfAnAdoptedFile(t *testing.T) {
	u, p := newUpstream(t)
	p.to.put("a", u.content)
	must(t, os.Chtimes(filepath.Join(p.to.folder, "a"), u.modified, u.modified))
	p.run("a=adopted")
	touchStatus(p, "a")
	p.run()
	if n := u.downloads.Load(); n > 0 {
		t.Errorf("%d downloads, want 0", n)
	}
	p.to.put("a", "bad")
	p.run("a=repaired")
}

func TestComparedBytesAreCounted(t *testing.T) {
	u, p := newUpstream(t)
	p.spec.Compare = plan.CompareChecksum
	p.run("a=new")
	touchStatus(p, "a")
	if n := p.counted().ComparedBytes; n != int64(len(u.content)) {
		t.Errorf("%d bytes count as compared, want %d", n, len(u.content))
	}
	u.content = "two"
	touchStatus(p, "a")
	p.counted()
	p.to.expect(map[string]string{"a": "two"})
}
