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
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// upstream is a web server with the file "a" and an index page like that of nginx.
type upstream struct {
	content  string
	modified time.Time
	// listed is the size in the index page; "" for the true one.
	listed string
	// lag is how much later the time in the index page is.
	lag time.Duration
	tag func(*upstream) string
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
			u.modified.Add(u.lag).UTC().Format("02-Jan-2006 15:04"), cmp.Or(u.listed, fmt.Sprint(len(u.content))))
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

func TestOutdatedMirror(t *testing.T) {
	const silent, again, refused = "silent", "list again", "refused"
	const day = 24 * time.Hour
	for name, c := range map[string]struct {
		// The copy has "three", unless the file is new. The server then sends content, which is later by some time.
		isNew           bool
		listed, content string
		later, lag      time.Duration
		compressed      bool
		want            string
	}{
		"older than the copy":  {listed: "7", content: "one", later: -time.Hour, lag: 2 * time.Hour, want: refused},
		"the same as the copy": {listed: "3", content: "three", lag: time.Hour, want: refused},
		"partly updated":       {listed: "7", content: "four", later: time.Hour, lag: time.Hour, want: refused},
		"new and smaller":      {isNew: true, listed: "5", content: "one", lag: time.Hour, want: refused},
		"new and much older":   {isNew: true, listed: "1", content: "one", lag: day, want: refused},
		"rounded and older":    {listed: "1K", content: "one", later: -day, lag: 2 * day, want: refused},
		"large":                {isNew: true, listed: fmt.Sprint(2 * plan.LargeFile), content: "one", lag: day, want: refused},

		"cached index":            {listed: "5", content: "one", later: time.Hour, lag: -time.Hour, want: again},
		"growing":                 {listed: "6", content: "seventy", later: time.Hour, want: again},
		"growing in another zone": {listed: "6", content: "seventy", later: time.Hour, lag: 9 * time.Hour, want: again},
		"another zone":            {content: "one", later: time.Hour, lag: 9 * time.Hour, want: silent},
		"rolled back":             {content: "one", later: -day, want: silent},
		"rounded and rolled back": {listed: "1K", content: "one", later: -day, lag: 9 * time.Hour, want: silent},
		"compressed":              {listed: fmt.Sprint(len(gzipped("one"))), content: "one", later: time.Hour, lag: day, compressed: true, want: silent},
	} {
		t.Run(name, func(t *testing.T) {
			u, p := newUpstream(t)
			p.spec.Template.Retries = 0
			before := map[string]string{}
			if !c.isNew {
				u.content = "three"
				before["a"] = u.content
				p.run("a=new")
			}
			u.listed = c.listed
			u.lag = c.lag
			u.compressed = c.compressed
			u.publish(c.content, c.later)
			if c.want == refused {
				entries := p.plan()
				must(t, p.Apply(t.Context(), entries, syncio.Hooks{}))
				if e := entries[0]; e.Outcome != plan.Failed || e.Err.Code != errcode.SourceChanged {
					t.Errorf("the entry is %+v, want the error %s", e, errcode.SourceChanged)
				}
				p.to.expect(before)
				return
			}
			if outdated := p.counted().Outdated > 0; outdated != (c.want == again) {
				t.Errorf("outdated listing: %t, want the result %q", outdated, c.want)
			}
			if !c.compressed {
				p.to.expect(map[string]string{"a": c.content})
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
	if first.Outdated != 1 {
		t.Errorf("the run counts %+v, want an outdated listing", first)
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
