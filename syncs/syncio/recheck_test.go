package syncio_test

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/net/webdav"

	"godwit/storage/backend/placetest"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

// coarseServer is a WebDAV server with a clock of its own, whose ETags are derived from whole seconds.
type coarseServer struct {
	top string
	tag func(modified time.Time, size int64) string
	// now is the clock in Unix seconds, and reads counts the downloads.
	now       atomic.Int64
	reads     atomic.Int32
	writeOnly bool
}

func (s *coarseServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	now := time.Unix(s.now.Load(), 0)
	w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	if r.Method == http.MethodGet {
		s.reads.Add(1)
		if s.writeOnly {
			w.WriteHeader(http.StatusForbidden)
			return
		}
	}
	handler := &webdav.Handler{FileSystem: placetest.TaggedDir(s.top, s.tag), LockSystem: webdav.NewMemLS()}
	handler.ServeHTTP(w, r)
	if r.Method == http.MethodPut {
		_ = os.Chtimes(filepath.Join(s.top, r.URL.Path), now, now)
	}
}

// write stores the file "a" at the server's time.
func (s *coarseServer) write(t *testing.T, content string) {
	path := filepath.Join(s.top, "a")
	now := time.Unix(s.now.Load(), 0)
	must(t, os.WriteFile(path, []byte(content), 0o600))
	must(t, os.Chtimes(path, now, now))
}

// coarseServers runs a test with each form of ETag and with clocks that are right, behind and ahead.
func coarseServers(t *testing.T, test func(*testing.T, *coarseServer)) {
	for name, tag := range map[string]func(time.Time, int64) string{
		"nginx":  func(m time.Time, size int64) string { return fmt.Sprintf(`"%x-%x"`, m.Unix(), size) },
		"Apache": func(m time.Time, size int64) string { return fmt.Sprintf(`W/"%x-%x"`, size, m.UnixMicro()) },
		"Nextcloud": func(m time.Time, size int64) string {
			return fmt.Sprintf(`"%x"`, md5.Sum(fmt.Append(nil, m.Unix(), size)))
		},
	} {
		for _, offset := range []time.Duration{0, -48 * time.Hour, 48 * time.Hour} {
			t.Run(fmt.Sprint(name, " ", offset), func(t *testing.T) {
				s := &coarseServer{top: t.TempDir(), tag: tag}
				s.now.Store(time.Now().Add(offset).Unix())
				test(t, s)
			})
		}
	}
}

func (s *coarseServer) expectNoReads(p *pair) {
	p.Helper()
	s.reads.Store(0)
	p.finish(p.plan(), syncio.Hooks{})
	if n := s.reads.Load(); n > 0 {
		p.Errorf("a stable file was read %d times", n)
	}
}

func TestSourceRewrittenWithinTheSecond(t *testing.T) {
	coarseServers(t, func(t *testing.T, s *coarseServer) {
		p := newPair(t, "file", "file")
		p.spec.Template.Source.Place = place.Of("webdav://" + p.serve(s) + "/")
		s.write(t, "one")
		p.run("a=new")
		p.run()
		s.write(t, "two")
		s.now.Add(3)
		p.run("a=changed")
		p.to.expect(map[string]string{"a": "two"})
		s.expectNoReads(p)
	})
}

func TestDestinationRewrittenWithinTheSecond(t *testing.T) {
	coarseServers(t, func(t *testing.T, s *coarseServer) {
		p := newPair(t, "s3", "webdav")
		p.spec.Template.Destination.Place = place.Of("webdav://" + p.serve(s) + "/")
		p.to.folder = s.top
		p.from.put("a", "one")
		p.run("a=new")
		s.write(t, "two")
		s.now.Add(3)
		p.run("a=repaired")
		p.to.expect(map[string]string{"a": "one"})
		s.now.Add(3)
		p.finish(p.plan(), noReads)
		s.expectNoReads(p)
	})
}

func TestDestinationThatCannotBeReadIsUnchanged(t *testing.T) {
	s := &coarseServer{top: t.TempDir(), tag: func(time.Time, int64) string { return `"x"` }, writeOnly: true}
	s.now.Store(time.Now().Unix())
	p := newPair(t, "file", "webdav")
	p.spec.Template.Destination.Place = place.Of("webdav://" + p.serve(s) + "/")
	p.from.put("a", "one")
	p.run("a=new")
	p.run()
	s.expectNoReads(p)
}
