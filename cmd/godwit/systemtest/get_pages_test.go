//go:build integration || race

package systemtest

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
)

// The rule for web pages has a table for each of its results: TestHarmlessDownloads and TestPageInPlaceOfTheFileFails.
// A change of the rule needs neighbors in both. TestOrdinaryPages shows which wanted pages the rule refuses.

const (
	plainPage = "<!DOCTYPE html><html><title>Tides</title><p>Low water is at six.</html>"
	// articlePage has a password field, as do many pages that are no login forms.
	articlePage = "<!DOCTYPE html>\n<html lang=en><head><title>Waders</title></head><body><input type=password><p>Not found here.</body></html>"
	folderPage  = "<html>\n<head><title>Index of /pub/</title></head><body><a href=a.csv>a.csv</a></body></html>"
	zipStart    = "PK\x03\x04\x14\x00\x00\x00"
	someDate    = "Mon, 01 Jan 2024 00:00:00 GMT"
)

// pageCase is a download. By default, the server sends articlePage as text/html, and godwit names the file.
type pageCase struct {
	// path is requested, and redirects to target if that is set. A target that begins with @ is on another server.
	path, target    string
	name            string
	mediaType, body string
	// header is a further header of the response, and accept the Accept header of the request.
	header, accept string
	// status is that of the redirect, by default 302.
	status int
}

// pageSite serves one case.
type pageSite struct {
	*testing.T
	pageCase
	dir, url string
	// loggedIn makes the server send zipStart for path.
	loggedIn atomic.Bool
}

func newPageSite(t *testing.T, c pageCase) *pageSite {
	t.Parallel()
	s := &pageSite{T: t, pageCase: c, dir: speedtest.MemoryDir(t)}
	other := httptest.NewServer(http.HandlerFunc(s.send))
	t.Cleanup(other.Close)
	first := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case s.loggedIn.Load():
			_, _ = io.WriteString(w, zipStart)
		case c.target != "" && r.RequestURI == c.path:
			http.Redirect(w, r, strings.Replace(c.target, "@", other.URL, 1), cmp.Or(c.status, http.StatusFound))
		default:
			s.send(w, r)
		}
	}))
	t.Cleanup(first.Close)
	s.url = first.URL + c.path
	return s
}

func (s *pageSite) send(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", cmp.Or(s.mediaType, "text/html; charset=utf-8"))
	if name, value, found := strings.Cut(s.header, ": "); found {
		w.Header().Set(name, value)
	}
	_, _ = io.WriteString(w, cmp.Or(s.body, articlePage))
}

// get downloads the case, by itself or in a list, and checks the exit code.
func (s *pageSite) get(exit int, asList bool, flags ...string) string {
	s.Helper()
	out := filepath.Join(s.dir, "out") + "/"
	args := []string{s.url, out + s.name}
	if asList {
		writeFiles(s.T, s.dir, map[string]string{"list": s.url + "\t" + s.name + "\n"})
		args = []string{"-i", filepath.Join(s.dir, "list"), out}
	}
	if s.accept != "" {
		args = append(args, "-H", "Accept: "+s.accept)
	}
	return getInto(s.T, exit, s.dir, append(args, flags...)...)
}

// getInto runs get with a data folder in dir, checks the exit code, and returns the output.
func getInto(t *testing.T, exit int, dir string, args ...string) string {
	t.Helper()
	var out strings.Builder
	args = append([]string{"get", "-q", "--data-dir", filepath.Join(dir, "data")}, args...)
	if got := run(t.Context(), args, http.NoBody, &out, &out); got != exit {
		t.Fatalf("%v exits with %d, want %d:\n%s", args, got, exit, &out)
	}
	return out.String()
}

// wantSaved compares the content of all saved files.
func (s *pageSite) wantSaved(want string) {
	s.Helper()
	names, _ := filepath.Glob(filepath.Join(s.dir, "out", "*"))
	var got []byte
	for _, name := range names {
		data, _ := os.ReadFile(name)
		got = append(got, data...)
	}
	if string(got) != want {
		s.Errorf("%v have %q, want %q", names, got, want)
	}
}

// eachPageCase runs a test for each case, by itself and in a list.
func eachPageCase(t *testing.T, cases []pageCase, test func(s *pageSite, asList bool)) {
	t.Parallel()
	for _, c := range cases {
		for _, asList := range []bool{false, true} {
			t.Run(fmt.Sprint(c.path, ">", c.target, ",", c.name, ",", asList), func(t *testing.T) { test(newPageSite(t, c), asList) })
		}
	}
}

func TestHarmlessDownloads(t *testing.T) {
	eachPageCase(t, []pageCase{
		{path: "/"},
		{path: "/", name: "home.txt"},
		{path: "/", target: "/en/", name: "example.org"},
		{path: "/index.html"},
		{path: "/index.html", name: "copy.txt"},
		{path: "/about"},
		{path: "/about", name: "tmp.kq3zpw81xa"},
		{path: "/about", name: "page.Xa8fK2"},
		{path: "/pub/", body: folderPage},
		{path: "/pub", target: "/pub/", body: folderPage},
		{path: "/login"},
		{path: "/item.php?id=7"},
		{path: "/wiki/File:Godwit.jpg", name: "godwit.html"},
		{path: "/sample.dat", accept: "text/html"},
		{path: "/pub/", name: "versions", body: folderPage},
		{path: "/pub", target: "/pub/", name: "pub.txt", body: folderPage},
		{path: "/tides", name: "page.txt"},
		{path: "/tides", target: "/en/tides", name: "tides.out"},
		{path: "/cron.php", name: "cron.log", body: "<pre>ok</pre>"},
		{path: "/tides.html", name: "tides.bak"},
		{path: "/start", target: "/en/", name: "example.org"},
		{path: "/wiki/Vue.js"},
		{path: "/10.1000/j.cell.2020.01.001", target: "@/article/7"},
		{path: "/file?id=1", target: "/articles/1"},
		{path: "/login", header: "Cache-Control: no-store"},
		{path: "/inbox", target: "/mail/1", header: "Cache-Control: private"},
		{path: "/fixture.dat", mediaType: "application/octet-stream", header: "Last-Modified: " + someDate},
		{path: "/index.php.bak", mediaType: "text/plain", header: `ETag: "1"`},
		{path: "/broken.zip", mediaType: "text/plain", header: `ETag: "1"`, body: "an invalid archive\n"},
		{path: "/buses", accept: "text/xml", mediaType: "text/xml", body: "<body><bus/></body>"},
		{path: "/about/a.zip", name: "facts", mediaType: "application/json", body: `{"size": 1000}`},
		{path: "/status", name: "status.dat", mediaType: "application/json", body: `{"error": "disk 2"}`},
		{path: "/docs", target: "/docs/"},
		{path: "/docs/v1.x", target: "/docs/v1.x/"},
		{path: "/old.html", target: "/articles/new"},
		{path: "/x7Kq", target: "@/2024/waders.html"},
		{path: "/x7Kq", target: "@/articles/waders", name: "page.tmp"},
		{path: "/x7Kq", target: "@/blog/logins-explained"},
		{path: "/manual/auth", target: "/manual/sso", status: 301, header: "Last-Modified: " + someDate},
		{path: "/cli/old", target: "/cli/login/", status: 308, header: `ETag: "page"`},
		{path: "/index.php?title=Godwit", target: "/wiki/Godwit"},
		{path: "/abs/2301.07041"},
		{path: "/abs/2301.07041", target: "/paper/2301.07041v2"},
		{path: "/users/j.doe"},
		{path: "/users/j.doe", target: "@/people/j.doe/profile"},
		{path: "/users/j.doe", target: "/users/jane.doe"},
		{path: "/download?id=3", header: "Content-Disposition: attachment; filename=report.html"},
		{path: "/download?id=4", header: "Content-Disposition: attachment; filename=report.xls"},
		{path: "/download.php?id=5", body: "a,b\n1,2\n"},
		{path: "/report.xls", mediaType: "application/vnd.ms-excel"},
		{path: "/README.md", mediaType: "text/plain"},
		{path: "/mail.tmpl", target: "@/blobs/9f3c", mediaType: "application/octet-stream"},
		{path: "/page.html.gz", header: "Content-Encoding: gzip", body: packedCase().body},
		{path: "/a.zip", body: zipStart},
		{path: "/a.zip", target: "@/mirror/a.zip", mediaType: "application/zip", body: zipStart},
		{path: "/cells.h5ad", target: "@/get.php?key=1", body: "\x89HDF\r\n\x1a\n\x00"},
		{path: "/a.pdf", mediaType: "text/plain", body: "%PDF-1.4\n% error"},
		{path: "/a.json", mediaType: "application/json", body: `{"error": "expired"}`},
		{path: "/a.json.gz", mediaType: "application/json", header: "Last-Modified: " + someDate, body: `{"rows": []}`},
		{path: "/error.log", mediaType: "text/plain", body: "error: access denied\n"},
		{path: "/feed.xml", body: `<?xml version="1.0"?><rss></rss>`},
		{path: "/logo.svg", target: "@/assets/3f1", mediaType: "image/svg+xml", body: "<svg></svg>"},
		{path: "/one.bin", mediaType: "application/octet-stream", body: "1"},
	}, func(s *pageSite, asList bool) {
		if out := s.get(0, asList); out != "" {
			s.Errorf("the command prints %q", out)
		}
		s.get(0, asList)
		s.wantSaved(cmp.Or(s.body, articlePage))
	})
}

func TestOrdinaryPages(t *testing.T) {
	t.Parallel()
	// Each item is a path, optionally followed by ">" and the target of its redirect.
	for exit, items := range []string{
		`/2024/05/waders /blog/tides.html /news/story.php?id=4 /Default.aspx /view.jsp /login.do /index.html.es /questions/11/why
		/wiki/Node.js /wiki/St._Louis /wiki/Amazon.com /wiki/React.js>/wiki/React_(software) /review/example.com>/company/77
		/10.1000/bmj.n71>@/content/71 /10.1000/j.1365.2008.01390.x>@/article/4 /10.5281/zenodo.123>@/records/123
		/10.1016/j.heliyon.2020.e04079>@/pii/S24 /doi/10.1002/ece3.abc /doi/full/10.1111/ibi.v2 /abs/2301.07041v2 /abs/math.GT/0309136
		/docs/3.12 /releases/tag/v1.2.3 /docs/1.x /releases/2.0.0.rc1 /artifact/5.3.RELEASE /project/numpy/2.0.0.dev0 /api/java.util>/api/java.util/
		/users/j.doe>/people/42 /u/first.last /@jane.doe /~j.doe /people/Jane.Doe /j.doe/ /socketio/socket.io /manual/v2>/manual/latest/`,
		`/jane.doe /mrdoob/three.js /api/numpy.ndarray /wiki/File:Godwit.jpg /10.1093/nar/gkab.e12>@/article/4 /whois/example.museum
		/manual/auth>/manual/sso /manual/old>/manual/login/`,
	} {
		for item := range strings.FieldsSeq(items) {
			t.Run(item, func(t *testing.T) {
				path, target, _ := strings.Cut(item, ">")
				s := newPageSite(t, pageCase{path: path, target: target, body: plainPage})
				out := s.get(exit, false)
				if (out == "") != (exit == 0) || strings.Contains(out, ".html") != (exit != 0) {
					t.Errorf("the command prints %q", out)
				}
				if exit != 0 {
					s.name = "page.html"
					s.get(0, false)
				}
				s.wantSaved(plainPage)
			})
		}
	}
}

// packedCase is saved with a warning, because neither name says whether the file should stay compressed.
func packedCase() pageCase {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, _ = io.WriteString(z, articlePage)
	_ = z.Close()
	return pageCase{path: "/packed", name: "pub", header: "Content-Encoding: gzip", body: packed.String()}
}

func TestCompletionWaitShowsTheWarningOfAMember(t *testing.T) {
	s := newPageSite(t, packedCase())
	godwit := func(args ...string) string {
		var out strings.Builder
		if code := run(t.Context(), append(args, "--data-dir", filepath.Join(s.dir, "data")), http.NoBody, &out, &out); code != 0 {
			t.Fatalf("%v exited with %d: %s", args, code, &out)
		}
		return out.String()
	}
	// On the second night, the transfer still names the group, but is not a member.
	for _, isMember := range []bool{true, false} {
		godwit("completion", "create", "g", "--again")
		if isMember {
			godwit("get", s.url, filepath.Join(s.dir, "pub"), "--completion-group", "g")
		}
		godwit("completion", "enable", "g")
		if out := godwit("completion", "wait", "g", "-q"); strings.Contains(out, "warning: pub: file is compressed") != isMember {
			t.Errorf("with a member: %t, the output is %q", isMember, out)
		}
	}
}

// A long-retry job looks for a portal's page even if it has a checksum.
func TestChecksumConfirmsAPageWithLongRetry(t *testing.T) {
	t.Parallel()
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(articlePage)))
	for _, c := range []pageCase{{path: "/fixture.dat"}, {path: "/run.xyz", target: "@/content/71"}} {
		t.Run(c.path, func(t *testing.T) {
			s := newPageSite(t, c)
			if out := s.get(0, false, "--checksum", sum, "--retry-for", "1h", "--retries", "0"); out != "" {
				t.Errorf("the command prints %q", out)
			}
			s.wantSaved(articlePage)
		})
	}
}

func TestPageInPlaceOfTheFileFails(t *testing.T) {
	eachPageCase(t, []pageCase{
		{path: "/a.zip"},
		{path: "/a.zip", header: "Content-Disposition: attachment"},
		{path: "/pub/", name: "a.zip"},
		{path: "/system-2.4.swu"},
		{path: "/App.xcframework", header: "Last-Modified: " + someDate},
		{path: "/users/j.doe/peaks.narrowPeak"},
		{path: "/latest", name: "system.raucb"},
		{path: "/run.xyz", target: "@/welcome", name: "run.txt"},
		{path: "/builds/latest", target: "/login", body: plainPage},
		{path: "/builds/newest", target: "/login", status: 301},
		{path: "/builds/nightly", target: "/login", header: "Last-Modified: " + someDate},
		{path: "/get.php?id=3", target: "/login.html", body: plainPage},
		{path: "/cells.h5ad", target: "/login"},
		{path: "/SRR1.sra", target: "@/maintenance.html"},
		{path: "/genome.2bit", target: "/"},
		{path: "/s/x7Kq", target: "/welcome", name: "B04.jp2"},
		{path: "/api/datafile/12", target: "@/users/sign_in?next=12"},
		{path: "/download?id=1"},
		{path: "/download?id=1", target: "/blocked.html"},
		{path: "/get.php?id=1", target: "/login.html", name: "result"},
		{path: "/get.php?id=2", target: "/login.html", body: plainPage, header: "Cache-Control: no-store"},
		{path: "/reports/7", target: "/login", name: "report.txt"},
		{path: "/reports/8", target: "@/sso/start", body: plainPage, header: "Cache-Control: max-age=0, Private"},
		{path: "/reports/9", target: "/signin", body: plainPage, header: "Cache-Control: no-cache"},
		{path: "/requirements.txt", name: "wanted.txt"},
		{path: "/latest", name: "install.sh"},
		{path: "/item/7", accept: "application/pdf"},
		{path: "/backup.tar.gz.001"},
		{path: "/static.zip", header: "Last-Modified: " + someDate},
		{path: "/generated.zip", mediaType: "application/octet-stream", header: `ETag: W/"1"`},
		{path: "/model.pt", mediaType: "application/json", body: `{"error": "token expired"}`},
		{path: "/a.iso", name: "image", mediaType: "text/plain", body: "Access denied\n"},
		{path: "/a.zip", mediaType: "application/json", body: `{"message": "gone"}`},
		{path: "/a.iso", mediaType: "text/plain", body: "This link has expired.\n"},
	}, func(s *pageSite, asList bool) {
		if out := s.get(1, asList); !strings.Contains(out, "source.web_page") {
			s.Errorf("the command prints %q", out)
		}
		s.wantSaved("")
		s.loggedIn.Store(true)
		s.get(0, asList)
		s.wantSaved(zipStart)
	})
}

// With the header Accept, a download saves the page without a warning.
func TestSavedPageIsReplaced(t *testing.T) {
	eachPageCase(t, []pageCase{
		{path: "/cells.h5ad", target: "@/login", header: `ETag: "form"`},
		{path: "/api/datafile/12", target: "/login"},
	}, func(s *pageSite, asList bool) {
		s.get(0, asList, "-H", "Accept: text/html")
		s.get(1, asList)
		s.get(1, asList)
		s.loggedIn.Store(true)
		s.get(0, asList)
		s.wantSaved(zipStart)
	})
}

func TestSavedPageWithoutRecordIsReplaced(t *testing.T) {
	s := newPageSite(t, pageCase{path: "/cells"})
	s.get(0, false) // nothing shows yet that this is no page
	forget := []string{"transfer", "rm", filepath.Join(s.dir, "out", "cells"), "--data-dir", filepath.Join(s.dir, "data")}
	if got := run(t.Context(), forget, http.NoBody, io.Discard, io.Discard); got != 0 {
		t.Fatalf("transfer rm exits with %d", got)
	}
	s.loggedIn.Store(true)
	s.get(0, false)
	s.wantSaved(zipStart)
}

func TestMessageInPlaceOfTheRest(t *testing.T) {
	t.Parallel()
	file := strings.Repeat(zipStart, 10_000)
	for name, c := range map[string]struct {
		ranges, chunked bool
		mediaType, date string
		exit            int
	}{
		"JSON":                {ranges: true, mediaType: "application/json", exit: 1},
		"JSON without a size": {ranges: true, chunked: true, mediaType: "application/json", exit: 1},
		"the same type":       {ranges: true, mediaType: "application/octet-stream", exit: 1},
		"no ranges":           {mediaType: "text/plain", exit: 1},
		"a new version":       {ranges: true, mediaType: "text/plain", date: "Tue, 02 Jan 2024 00:00:00 GMT"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var requests atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				h := w.Header()
				if requests.Add(1) == 1 {
					h.Set("Content-Type", "application/octet-stream")
					h.Set("Content-Length", strconv.Itoa(len(file)))
					h.Set("Last-Modified", someDate)
					if c.ranges {
						h.Set("Accept-Ranges", "bytes")
					}
					_, _ = io.WriteString(w, file[:len(file)/2])
					return
				}
				h.Set("Content-Type", c.mediaType)
				if c.date != "" {
					h.Set("Last-Modified", c.date)
				}
				_, _ = io.WriteString(w, "gone")
				if c.chunked {
					w.(http.Flusher).Flush()
				}
			}))
			defer server.Close()
			dir := speedtest.MemoryDir(t)
			result := filepath.Join(dir, "data.raw")
			for range 2 {
				out := getInto(t, c.exit, dir, server.URL+"/data.raw", result)
				if _, err := os.Stat(result); c.exit != 0 && (err == nil || !strings.Contains(out, "source.web_page")) {
					t.Fatalf("looking at the file gives %v, and the command prints %q", err, out)
				}
			}
		})
	}
}

func TestKeptFileIsVerifiedByTheNode(t *testing.T) {
	sum := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(zipStart)))
	for _, c := range []struct {
		kept, status string
		// late means that the file appears while the download runs.
		late bool
		exit int
	}{
		{kept: zipStart, status: "COMPLETED"},
		{kept: zipStart, status: "COMPLETED", late: true},
		{kept: "PK", status: "FAILED", exit: 9},
		{kept: "PK", status: "FAILED", exit: 9, late: true},
	} {
		dir := speedtest.MemoryDir(t)
		result := filepath.Join(dir, "a.zip")
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_ = os.WriteFile(result, []byte(c.kept), 0o600)
			_, _ = io.WriteString(w, zipStart)
		}))
		defer server.Close()
		if !c.late {
			writeFiles(t, dir, map[string]string{"a.zip": c.kept})
		}
		getInto(t, c.exit, dir, server.URL+"/a.zip", result, "--id", "kept", "--if-exists", "skip", "--checksum", sum)
		var shown strings.Builder
		run(t.Context(), []string{"transfer", "show", "kept", "-o", "json", "--data-dir", filepath.Join(dir, "data")}, http.NoBody, &shown, &shown)
		if got, _ := os.ReadFile(result); string(got) != c.kept || !strings.Contains(shown.String(), `"status": "`+c.status) {
			t.Errorf("%+v: the file has %q, and the transfer is %s", c, got, &shown)
		}
	}
}
