package syncio_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// modTime returns the modification time of a file in seconds, or 0 for an object without one.
func (p *side) modTime(name string) int64 {
	if p.folder != "" {
		info, err := os.Stat(filepath.Join(p.folder, name))
		must(p.T, err)
		return info.ModTime().Unix()
	}
	w := httptest.NewRecorder()
	p.fake.ServeHTTP(w, httptest.NewRequest(http.MethodHead, "/"+p.Location.Name()+name, nil))
	whole, _, _ := strings.Cut(w.Header().Get("X-Amz-Meta-Mtime"), ".")
	seconds, _ := strconv.ParseInt(whole, 10, 64)
	return seconds
}

// touchedPair returns a sync whose only file has got another time since the first run.
func touchedPair(t *testing.T, destination string) *pair {
	p := newPair(t, "file", destination)
	p.from.put("f", "one")
	p.run("f=new")
	p.from.put("f", "one")
	return p
}

func (p *pair) expectNoWork() {
	p.Helper()
	if e := p.plan()[0]; e.Action != plan.NoAction {
		p.Errorf("to %s: the next run has the action %v", p.to.URL(), e.Action)
	}
}

func TestNewTimeReachesServers(t *testing.T) {
	for _, destination := range []string{"sftp", "ftp", "s3"} {
		p := touchedPair(t, destination)
		old := p.to.modTime("f")
		entries := p.plan()
		must(t, p.Preview(t.Context(), entries, syncio.Hooks{}))
		if p.to.modTime("f") != old {
			t.Errorf("to %s: a dry run has changed the time", destination)
		}
		p.run()
		if got, want := p.to.modTime("f"), p.from.clock.Unix(); got != want {
			t.Errorf("to %s: the copy has the time %d, want %d", destination, got, want)
		}
		p.to.expect(map[string]string{"f": "one"})
		p.finish(p.plan(), noReads)
	}
}

func TestNewTimeKeepsHowAnObjectIsStored(t *testing.T) {
	p := touchedPair(t, "s3")
	p.spec.Template.ObjectHeaders = append(p.spec.Template.ObjectHeaders, place.Header{Name: "X-Amz-Acl", Value: "public-read"})
	stored := http.Header{
		"Cache-Control": {"no-cache"}, "Content-Type": {"text/x-own"}, "X-Amz-Meta-Owner": {"ann"}, "X-Amz-Storage-Class": {"STANDARD_IA"},
		"X-Amz-Server-Side-Encryption": {"aws:kms"}, "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id": {"key"},
	}
	var sent atomic.Value
	p.fake.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "CopyObject" {
			sent.Store(c.Header.Clone())
			return s3test.Fault{Status: http.StatusOK, Raw: `<CopyObjectResult><ETag>"new"</ETag></CopyObjectResult>`}
		}
		return s3test.Fault{Header: stored}
	})
	etag := `"` + p.index[0].Synced.Destination.ETag + `"`
	p.run()
	want := stored.Clone()
	want.Set("X-Amz-Acl", "public-read")
	want.Set("If-Match", etag)
	want.Set("X-Amz-Copy-Source-If-Match", etag)
	got, _ := sent.Load().(http.Header)
	for name := range want {
		if got.Get(name) != want.Get(name) {
			t.Errorf("%s is %q, want %q", name, got.Get(name), want.Get(name))
		}
	}
	if got := p.index[0].Synced.Destination.ETag; got != "new" {
		t.Errorf("the index has the version %q", got)
	}
}

func TestTimeThatCannotBeSetIsTriedOnce(t *testing.T) {
	for name, faults := range map[string]map[string]s3test.Fault{
		"no copies":     {"CopyObject": {Status: http.StatusNotImplemented, Code: "NotImplemented"}},
		"no permission": {"CopyObject": {Status: http.StatusForbidden, Code: "AccessDenied"}},
		"archived":      {"HeadObject": {Header: http.Header{"X-Amz-Storage-Class": {"GLACIER"}}}},
		"too large":     {"HeadObject": {Header: http.Header{"Content-Length": {"6000000000"}}}},
	} {
		p := touchedPair(t, "s3")
		p.fake.SetFaults(func(c s3test.Call) s3test.Fault { return faults[c.Op] })
		p.run()
		p.expectNoWork()
		if p.to.modTime("f") == p.from.clock.Unix() {
			t.Errorf("%s: the object was copied", name)
		}
	}
	p := touchedPair(t, "webdav")
	p.run()
	p.finish(p.plan(), noReads)
}

func TestTimeOfAdoptedOrProtectedObjectStays(t *testing.T) {
	p := touchedPair(t, "s3")
	p.spec.IfExists = request.IfExistsFail
	p.run()
	p.spec.IfExists = ""
	p.index = nil
	p.run("f=adopted")
	p.spec.Compare = plan.CompareChecksum
	p.run()
	if n := p.fake.Calls("CopyObject"); n != 0 {
		t.Errorf("the object was copied %d times", n)
	}
}

func TestNewTimeHidesNoOtherWriter(t *testing.T) {
	for _, destination := range []string{"sftp", "s3"} {
		p := touchedPair(t, destination)
		entries := p.plan()
		p.to.clock = p.to.clock.Add(-time.Hour)
		p.to.put("f", "two")
		p.finish(entries, syncio.Hooks{})
		p.run("f=repaired")
		p.to.expect(map[string]string{"f": "one"})
	}
}

func TestNewTimeIsFenced(t *testing.T) {
	for _, destination := range []string{"sftp", "ftp", "s3"} {
		p := touchedPair(t, destination)
		old := p.to.modTime("f")
		var checks atomic.Int32
		entries := p.plan()
		err := p.Apply(t.Context(), entries, leaseWhile(func() bool { return checks.Add(1) == 1 }))
		if err == nil || p.to.modTime("f") != old {
			t.Errorf("to %s: the time went from %d to %d; %v", destination, old, p.to.modTime("f"), err)
		}
	}
}

func TestNewTimeReachesRemotes(t *testing.T) {
	for _, destination := range []string{"ftp", "s3", "webdav"} {
		p := newPair(t, "file", destination)
		p.backends.Remotes = remotes{&remote.Remote{Name: "there", Root: strings.TrimSuffix(p.to.URL(), "to/")}}
		p.spec.Template.Destination.Account.Remote = "there"
		p.from.put("f", "one")
		p.run("f=new")
		p.from.put("f", "one")
		p.run()
		if set := p.to.modTime("f") == p.from.clock.Unix(); set != (destination != "webdav") {
			t.Errorf("to %s: the copy has the time %d", destination, p.to.modTime("f"))
		}
	}
}

func TestServerThatStoresEmptyCopies(t *testing.T) {
	added := newPair(t, "s3", "s3")
	added.from.put("f", "one")
	changed := newPair(t, "s3", "s3")
	changed.from.put("f", "older")
	changed.run("f=new")
	changed.from.put("f", "one")
	for p, want := range map[*pair]string{added: "f=new", changed: "f=changed", touchedPair(t, "s3"): "f=changed"} {
		p.fake.Ignore("X-Amz-Copy-Source")
		p.run(want)
		p.to.expect(map[string]string{"f": "one"})
	}
}

// timelessDisk is like a share on which only the owner of the mount may set times.
type timelessDisk struct{ *file.Backend }

func (d timelessDisk) Put(ctx context.Context, at backend.Location, data []byte, opts backend.CompleteOptions) (backend.Info, error) {
	opts.Metadata.ModTime = time.Time{}
	return d.Backend.Put(ctx, at, data, opts)
}

func (d timelessDisk) Below(backend.Location) backend.FileSystem { return d }

func TestMoveReportsALostTime(t *testing.T) {
	for _, source := range []string{"sftp", "ftp", "webdav"} {
		for _, refused := range []bool{true, false} {
			p := newPair(t, source, "file")
			p.spec.Delete = ""
			p.spec.RemoveSource = true
			if refused {
				files, err := file.New(file.Config{})
				must(t, err)
				p.backends.Register(func(backend.Location, backend.Guard) (backend.Backend, error) { return timelessDisk{files}, nil }, "file")
			}
			p.from.put("f", "one")
			entries := p.plan()
			p.finish(entries, syncio.Hooks{}, "f=new")
			rules := p.spec.Rules(p.number, time.Now())
			rules.PrepareStep(entries, plan.StepRemove)
			p.finish(entries, syncio.Hooks{}, "f=new")
			p.from.expect(map[string]string{})
			if entries[0].Stripped != refused {
				t.Errorf("from %s, time refused: %t: got the versions %+v", source, refused, entries[0].Synced)
			}
		}
	}
}
