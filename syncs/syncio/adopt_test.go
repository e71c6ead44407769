package syncio_test

import (
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/ftp/ftptest"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/place"
)

func TestEqualFilesAreAdoptedWithoutAnIndex(t *testing.T) {
	for _, source := range append([]string{"http"}, destinations...) {
		for _, destination := range destinations {
			t.Run(source+" to "+destination, func(t *testing.T) {
				t.Parallel()
				p := newPair(t, source, destination)
				p.from.recognize()
				p.to.clock = p.to.clock.Add(-time.Hour)
				p.from.put("differs", "one")
				p.to.put("differs", "two")
				p.from.put("equal", "one")
				p.to.put("equal", "one")
				entries := p.plan()
				must(t, p.Preview(t.Context(), entries, syncio.Hooks{}))
				if entries[0].Action != plan.Copy || entries[1].Outcome != plan.Adopted {
					t.Errorf("the preview has %+v", entries)
				}
				p.run("differs=changed", "equal=adopted")
				p.to.expect(p.from.files())
				p.run()
			})
		}
	}
}

func TestObjectsOfOtherToolsAreAdopted(t *testing.T) {
	const opaque = "0123456789abcdef0123456789abcdef"
	sum := md5.Sum([]byte("one"))
	noted := base64.StdEncoding.EncodeToString(sum[:])
	modified := time.Unix(1700000000, 0)
	for name, c := range map[string]struct {
		stored, etag, md5 string
		kms, timed        bool
		want              string
		downloads         int
	}{
		"parts":                    {stored: "one", etag: fmt.Sprintf("%x-1", md5.Sum(sum[:])), want: "adopted"},
		"noted MD5":                {stored: "one", etag: opaque + "-7", md5: noted, timed: true, want: "adopted"},
		"KMS and noted MD5":        {stored: "one", etag: opaque, kms: true, md5: noted, timed: true, want: "adopted"},
		"noted MD5 alone":          {stored: "one", etag: opaque + "-7", md5: noted, want: "adopted", downloads: 1},
		"stale noted MD5":          {stored: "two", etag: opaque + "-7", md5: noted, want: "changed", downloads: 1},
		"KMS and stale noted MD5":  {stored: "two", etag: opaque, kms: true, md5: noted, want: "changed", downloads: 1},
		"KMS and time":             {stored: "one", etag: opaque, kms: true, timed: true, want: "adopted"},
		"KMS alone":                {stored: "one", etag: opaque, kms: true, want: "adopted", downloads: 1},
		"ETag that is no MD5":      {stored: "one", etag: opaque, want: "adopted", downloads: 1},
		"KMS and other content":    {stored: "two", etag: opaque, kms: true, want: "changed", downloads: 1},
		"time and other content":   {stored: "two", etag: opaque + "-1", timed: true, want: "changed", downloads: 1},
		"notes of earlier content": {stored: "two", etag: opaque, md5: noted, timed: true, want: "changed", downloads: 1},
	} {
		for _, source := range []string{"file", "sftp"} {
			t.Run(name+" from "+source, func(t *testing.T) {
				t.Parallel()
				p := newPair(t, source, "s3")
				p.from.put("f", "one")
				must(t, os.Chtimes(filepath.Join(p.from.folder, "f"), modified, modified))
				p.to.put("f", c.stored)
				var downloads atomic.Int32
				p.from.recognize()
				p.editObjects(func(r *http.Request, response *httptest.ResponseRecorder) {
					header := response.Header()
					actual := fmt.Sprintf("%x", md5.Sum([]byte(c.stored)))
					body := strings.ReplaceAll(response.Body.String(), actual, c.etag)
					response.Body.Reset()
					response.Body.WriteString(body)
					if r.URL.Path != "/bucket/to/f" {
						header.Del("Content-Length")
						return
					}
					if r.Method == http.MethodGet {
						downloads.Add(1)
					}
					header.Set("ETag", strconv.Quote(c.etag))
					header.Set("X-Amz-Meta-Md5chksum", c.md5)
					if c.kms {
						header.Set("X-Amz-Server-Side-Encryption", "aws:kms")
					}
					if c.timed {
						header.Set("X-Amz-Meta-Mtime", "1700000000")
					}
				})
				entries := p.plan()
				must(t, p.Preview(t.Context(), entries, syncio.Hooks{}))
				if got := entries[0].Outcome.String(); got != c.want || int(downloads.Load()) != c.downloads {
					t.Errorf("%s after %d downloads: %v", got, downloads.Load(), entries[0].Err)
				}
			})
		}
	}
}

// editObjects puts a function between the S3 backend and its server, which may change each response.
func (w *world) editObjects(edit func(*http.Request, *httptest.ResponseRecorder)) {
	addr := w.serve(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		w.fake.ServeHTTP(response, r)
		edit(r, response)
		maps.Copy(out.Header(), response.Header())
		out.WriteHeader(response.Code)
		_, _ = response.Body.WriteTo(out)
	}))
	objects, err := s3backend.New(s3backend.Config{
		Endpoint: "http://" + addr,
		Keys:     s3backend.Keys{ID: s3test.AccessKey, Secret: s3test.SecretKey},
		Pool:     backend.NewBufferPool(64 << 20),
	})
	must(w.T, err)
	w.backends.Register(s3backend.Driver(s3backend.DriverConfig{Store: objects}), "s3")
}

func TestUnreadableDestinationIsReplaced(t *testing.T) {
	p := newPair(t, "file", "ftp")
	p.to.refuseFTP(&p.spec.Template.Destination, "RETR")
	p.to.clock = p.to.clock.Add(-time.Hour)
	p.from.put("f", "one")
	p.to.put("f", "two")
	p.run("f=changed")
	p.to.expect(p.from.files())
}

// An interrupted attempt has copied the file, and the source was rewritten within the same second.
func TestResumedRunDoesNotAdoptAFileByItsTime(t *testing.T) {
	p := newPair(t, "ftp", "file")
	p.from.refuseFTP(&p.spec.Template.Source) // that server offers no MLSD
	p.from.clock = p.from.clock.Truncate(time.Second)
	p.to.clock = p.from.clock
	p.from.put("f", "new")
	p.to.put("f", "old")
	p.finish(p.plan(), syncio.Hooks{Resumed: true}, "f=changed")
	p.to.expect(map[string]string{"f": "new"})
}

// refuseFTP points an end at an FTP server for the same folder that does not know some commands.
func (p *side) refuseFTP(end *place.End, commands ...string) {
	server := ftptest.New(p.T, filepath.Dir(p.folder))
	server.Refuse = func(command, _ string) string {
		if slices.Contains(commands, command) {
			return "502 not implemented"
		}
		return ""
	}
	if len(commands) == 0 {
		server.Refuse = nil
	}
	end.Place = place.Of("ftp://" + server.Addr + "/" + filepath.Base(p.folder) + "/")
}

func TestSourceWithoutExactTimes(t *testing.T) {
	p := newPair(t, "ftp", "file")
	p.from.refuseFTP(&p.spec.Template.Source, "MLSD", "MLST", "MDTM")
	p.from.put("f", "one")
	p.run("f=new")
	p.run()

	// In another time zone, the listed day may still last.
	p.from.clock = p.from.clock.Add(time.Minute)
	p.from.put("f", "two")
	p.run("f=changed")

	p.from.clock = p.from.clock.Add(-48 * time.Hour)
	p.from.put("f", "old")
	p.run("f=changed")
	p.finish(p.plan(), noReads)
	p.from.clock = p.from.clock.Add(-48 * time.Hour)
	p.from.put("f", "new")
	p.run("f=changed")
	p.to.expect(p.from.files())
}

func TestDestinationWithoutExactTimes(t *testing.T) {
	p := newPair(t, "file", "ftp")
	p.to.refuseFTP(&p.spec.Template.Destination, "MLSD", "MLST", "MDTM", "MFMT")
	p.from.put("f", "one")
	p.run("f=new")
	p.run()
	p.index = nil
	p.run("f=adopted")
	p.to.clock = p.to.clock.Add(-48 * time.Hour)
	p.to.put("f", "one")
	p.run()
	p.finish(p.plan(), noReads)
	p.to.clock = p.to.clock.Add(-48 * time.Hour)
	p.to.put("f", "two")
	p.run("f=repaired")
}
