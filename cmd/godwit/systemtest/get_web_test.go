//go:build integration || race

package systemtest

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/webtest"
)

// site changes to a new folder with a new data folder, and returns the URL of a server.
func site(t *testing.T, h http.HandlerFunc) string {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("GODWIT_DATA_DIR", t.TempDir())
	t.Setenv("NETRC", "netrc")
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

// mustGet runs get, and checks the content of files. It returns the output.
func mustGet(t *testing.T, want map[string]string, args ...string) string {
	t.Helper()
	code, out := get(t, args...)
	if code != 0 {
		t.Fatalf("%v: exit %d: %s", args, code, out)
	}
	for name, content := range want {
		if got, err := os.ReadFile(name); err != nil || string(got) != content {
			t.Errorf("%v: %s has %.60q, %v; want %.60q", args, name, got, err, content)
		}
	}
	return out
}

func mustWrite(t *testing.T, name, content string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func cookieSite(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/terms.txt":
		w.Header().Add("Set-Cookie", "terms=yes; Path=/")
	case "/a/link.txt":
		http.Redirect(w, r, "/b/file.txt", http.StatusFound)
	case "/members.txt":
		if _, err := r.Cookie("terms"); err != nil {
			w.WriteHeader(http.StatusForbidden)
		}
	}
	_, _ = io.WriteString(w, r.Header.Get("Cookie"))
}

func TestGetCarriesCookies(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for _, joined := range []bool{false, true} {
		url := site(t, cookieSite)
		if joined { // another command is running
			host, err := node.Attach(t.Context(), node.EmbedConfig{DataDir: os.Getenv("GODWIT_DATA_DIR")})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = host.Close(context.Background()) })
		}
		mustWrite(t, "two", "127.0.0.1\tFALSE\t/a\tFALSE\t0\ta\t1\n127.0.0.1\tFALSE\t/b\tFALSE\t0\tb\t2\n")
		mustGet(t, map[string]string{"link.txt": "b=2"}, url+"/a/link.txt", "--load-cookies", "two")
		mustGet(t, map[string]string{"members.txt": "terms=yes", "other.txt": ""}, url+"/members.txt", url+"/terms.txt", url+"/other.txt")
		mustGet(t, map[string]string{"in/first.txt": "", "in/last.txt": "terms=yes"},
			url+"/first.txt", url+"/terms.txt", url+"/last.txt", "in/", "--load-cookies", "jar", "--save-cookies", "jar")
		mustGet(t, map[string]string{"later.txt": "terms=yes"}, url+"/later.txt", "--load-cookies", "jar")
		if info, err := os.Stat("jar"); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the file of cookies: %v, %v", info, err)
		}
	}
}

func TestGetFollowsRedirectsWithLogins(t *testing.T) {
	dir := t.TempDir()
	content := strings.Repeat("0123456789abcde\n", 1<<20)
	file := filepath.Join(dir, "big.txt")
	old := time.Now().Add(-time.Hour)
	mustWrite(t, file, content)
	if err := os.Chtimes(file, old, old); err != nil {
		t.Fatal(err)
	}
	mirror := ftptest.New(t, dir)
	other := httptest.NewServer(webtest.DigestLogin("guest", "a@b", false, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "welcome")
	})))
	defer other.Close()
	url := site(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Location", map[string]string{
			"/ftp":       fmt.Sprintf("ftp://%s:%s@%s/big.txt", ftptest.User, ftptest.Password, mirror.Addr),
			"/anonymous": "ftp://" + mirror.Addr + "/big.txt",
			"/web":       "http://guest:a%40b@" + other.Listener.Addr().String() + "/f",
		}[r.URL.Path])
		w.WriteHeader(http.StatusFound)
	})
	out := mustGet(t, map[string]string{"ftp": content, "web": "welcome"}, url+"/ftp", url+"/web", "-u", "me:mine", "--connections", "3", "-o", "json")
	if strings.Contains(out, ftptest.Password) {
		t.Errorf("the password of the redirect is shown: %s", out)
	}
	// The FTP server would accept this login, but the user gave it for a different server, so it
	// must not be sent.
	if code, out := get(t, url+"/anonymous", "-u", ftptest.User+":"+ftptest.Password); code != 3 {
		t.Errorf("exit %d: %s", code, out)
	}
}

func TestGetFTPThroughAGateway(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	proxy := site(t, func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		switch r.URL.Path {
		case "/a.txt;type=i":
			_, _ = fmt.Fprint(w, r.URL.Scheme, " ", user, " ", password)
		case "/folder;type=i":
			w.Header().Set("Content-Base", "/folder/")
		case "/plain.txt":
			_, _ = fmt.Fprint(w, "no type code")
		case "/missing;type=i", "/plain.txt;type=i":
			w.WriteHeader(http.StatusNotFound)
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	})
	mustGet(t, map[string]string{"a.txt": "ftp bob pw"}, "ftp://bob:pw@127.0.0.1:1/a.txt", "-x", proxy)
	mustGet(t, map[string]string{"plain.txt": "no type code"}, "ftp://127.0.0.1:1/plain.txt", "-x", proxy)
	for url, want := range map[string]string{
		"ftp://127.0.0.1:1/folder": "refers to a folder", "ftp://127.0.0.1:1/missing": "source.not_found",
		"ftp://127.0.0.1:1/denied": "rejected CONNECT", "ftps://127.0.0.1:1/a.txt": "rejected CONNECT",
	} {
		if code, out := get(t, url, "other", "-x", proxy); code == 0 || !strings.Contains(out, want) {
			t.Errorf("%s: exit %d: %s", url, code, out)
		}
	}
}

func TestGetNamesFiles(t *testing.T) {
	url := site(t, func(w http.ResponseWriter, r *http.Request) {
		if name := r.URL.Query().Get("name"); name != "" {
			w.Header().Set("Content-Disposition", `attachment; filename="`+name+`"`)
		} else if id, ok := strings.CutSuffix(r.URL.Path, "/archive"); ok {
			w.Header().Set("Content-Disposition", "attachment; filename="+id[1:]+".zip")
		} else if r.URL.Path == "/17" {
			w.Header().Set("Content-Disposition", "attachment; filename=tides.csv")
		}
		http.ServeContent(w, r, "a.bin", time.Time{}, bytes.NewReader([]byte(r.URL.RequestURI())))
	})
	if out := mustGet(t, map[string]string{"17": "/17"}, url+"/17"); !strings.Contains(out, "tides.csv; use --content-disposition") {
		t.Errorf("no hint: %s", out)
	}
	if out := mustGet(t, map[string]string{"tides.csv": "/17", "plain.txt": "/plain.txt"}, url+"/17", url+"/plain.txt", "--content-disposition"); strings.Contains(out, "hint") {
		t.Errorf("a needless hint: %s", out)
	}
	mustGet(t, map[string]string{"1.zip": "/1/archive", "2.zip": "/2/archive"}, url+"/1/archive", url+"/2/archive")
	if code, out := get(t, url+"/1/README", url+"/2/README"); code != 2 {
		t.Errorf("two files of one name: exit %d: %s", code, out)
	}
	args := []string{"-P", "list"}
	for _, path := range []string{"/get?name=a", "/get?name=%E9t%E9", "/get?name=%83%41", "/get?name=%84%41", "/b%E8", "/b%E9", "/get?name=c.tar.gz", "/get?name=c.tar.gz&2"} {
		args = append(args, url+path)
	}
	want := map[string]string{
		"list/a": "/get?name=a", "list/été": "/get?name=%E9t%E9", "list/%83A": "/get?name=%83%41", "list/%84A": "/get?name=%84%41",
		"list/b%E8": "/b%E8", "list/b%E9": "/b%E9",
	}
	mustGet(t, want, args...)
	first, _ := filepath.Glob("list/c-*.tar.gz")
	slices.Reverse(args[2:])
	mustGet(t, want, args...)
	if again, _ := filepath.Glob("list/c*"); len(first) != 2 || !slices.Equal(first, again) {
		t.Errorf("files with the same name on the server: %v, and in another order %v", first, again)
	}
}

func TestGetDoesNotResumeAFileWithGaps(t *testing.T) {
	content := strings.Repeat("0123456789abcde\n", 16<<10)
	url := site(t, func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Unix(1e9, 0), strings.NewReader(content))
	})
	mustWrite(t, "a.txt", strings.Repeat("\x00", 100)+content[100:200<<10])
	mustWrite(t, "a.txt.aria2", "")
	if code, out := get(t, url+"/a.txt", "--continue"); code != 5 || !strings.Contains(out, "gaps") {
		t.Errorf("exit %d: %s", code, out)
	}
	mustGet(t, map[string]string{"b.txt": content}, url+"/b.txt", "--continue-from", "a.txt")
	mustGet(t, map[string]string{"a.txt": content}, url+"/a.txt", "--continue", "--if-exists", "overwrite")
}

// The response can be resumed, but the rest of the file would have no digest of the whole.
func TestGetStopsAtAWrongDigestInATrailer(t *testing.T) {
	const size = 1 << 20
	url := site(t, func(w http.ResponseWriter, r *http.Request) {
		var from int
		_, _ = fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &from)
		w.Header().Set("ETag", `"a"`)
		w.Header().Set("Trailer", "Content-MD5")
		w.Header().Set("Content-Range", fmt.Sprintf("bytes %d-%d/%d", from, size-1, size))
		w.WriteHeader(http.StatusPartialContent)
		_, _ = w.Write(make([]byte, size-from))
		w.Header().Set("Content-MD5", "1B2M2Y8AsgTpgAmY7PhCfg==")
	})
	for range 2 { // the second command must not resume either
		code, out := get(t, url+"/file.bin", "--retries", "3")
		if _, err := os.Stat("file.bin"); code != 9 || err == nil {
			t.Fatalf("exit code %d, file: %v\n%s", code, err, out)
		}
	}
}
