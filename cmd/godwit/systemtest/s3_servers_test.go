//go:build integration || race

package systemtest

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend/s3/s3test"
	"godwit/syncs/plan"
)

// useNewS3 gives the environment an empty S3 server that replaces each MD5 in its responses.
func (w *copyWorld) useNewS3(t *testing.T, replacement string) {
	fake := s3test.NewServer(t)
	fake.SetClock(func() time.Time { return time.Unix(1e9, 0) })
	md5 := regexp.MustCompile(`[0-9a-f]{32}`)
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		r.Header.Del("If-Match")
		response := httptest.NewRecorder()
		fake.ServeHTTP(response, r)
		maps.Copy(out.Header(), response.Header())
		if tag := out.Header().Get("ETag"); tag != "" {
			out.Header().Set("ETag", md5.ReplaceAllString(tag, replacement))
		} else {
			out.Header().Del("Content-Length")
		}
		out.WriteHeader(response.Code)
		out.Write(md5.ReplaceAll(response.Body.Bytes(), []byte(replacement)))
	}))
	t.Cleanup(server.Close)
	t.Setenv("AWS_ENDPOINT_URL", server.URL)
	w.s3 = fake
}

func TestSyncFromAnotherS3Server(t *testing.T) {
	w := newCopyWorld(t)
	local := t.TempDir()
	for _, text := range []string{"one", "two"} {
		w.useNewS3(t, "version-1")
		w.putObject("bucket/in/f", []byte(text), http.Header{})
		w.succeeds(t, "sync", "s3://bucket/in/", local)
		if got := filesIn(t, local)["f"]; got != text {
			t.Errorf("the copy has %q, want %q", got, text)
		}
	}
	t.Setenv("AWS_REGION", "eu-north-1")
	wantInOutput(t, w.exits(t, 0, "sync", "s3://bucket/in/", local), "1 unchanged")
}

func TestSyncToAnotherS3Server(t *testing.T) {
	w := newCopyWorld(t)
	local := filepath.Dir(fileWith(t, "new"))
	for range 2 {
		w.useNewS3(t, "version-1")
		w.putObject("bucket/to/file", []byte("old"), http.Header{})
		w.succeeds(t, "sync", local, "s3://bucket/to/")
		if got := w.s3.Objects()["bucket/to/file"]; string(got) != "new" {
			t.Errorf("the copy has %q", got)
		}
	}
}

func TestObjectInPartsIsNotAdoptedByItsUploadTime(t *testing.T) {
	w := newCopyWorld(t)
	w.useNewS3(t, "${0}-2")
	w.putObject("bucket/in/file", []byte("new"), http.Header{})
	local := filepath.Dir(fileWith(t, "old"))
	wantInOutput(t, w.exits(t, 0, "sync", "s3://bucket/in/", local), "1 changed")
}

func TestLargeFileGoesToTheS3ServerOfItsSync(t *testing.T) {
	w := newCopyWorld(t)
	local := filepath.Dir(fileWith(t, strings.Repeat("x", plan.LargeFile+1)))
	w.exits(t, 0, "sync", "create", "named", local, "s3://bucket/to/")
	other := s3test.NewFake(t)
	t.Setenv("AWS_ENDPOINT_URL", other.Endpoint)
	w.succeeds(t, "sync", "run", "named")
	own := len(w.s3.Objects())
	if stray := len(other.Objects()); own != 1 || stray != 0 {
		t.Errorf("the server of the sync has %d objects, and the other one %d", own, stray)
	}
}

func TestSyncThatAlternatesBetweenS3ServersAsksAboutOldFiles(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	w.addState(t, []string{"a/f=1", "a/g=2", "a/gone=3"})
	other := s3test.NewFake(t)
	syncTo := func(server *s3test.Fake, code int) string {
		t.Setenv("AWS_ENDPOINT_URL", server.Endpoint)
		return w.exits(t, code, "sync", "a", "s3://bucket/to/", "--delete")
	}
	syncTo(w.s3, 0)
	syncTo(other, 0)
	if err := os.Remove("a/gone"); err != nil {
		t.Fatal(err)
	}
	wantInOutput(t, syncTo(w.s3, 0), "2 unchanged, 1 deleted")
	wantInOutput(t, syncTo(other, 5), "no index shows who wrote 1 file")
}

func TestSyncKeepsAForeignObjectWithTheTagOfItsOwn(t *testing.T) {
	w := newCopyWorld(t)
	t.Chdir(t.TempDir())
	w.addState(t, []string{"a/f=1", "a/g=2", "a/gone=3"})
	w.useNewS3(t, "version-1")
	w.succeeds(t, "sync", "a", "s3://bucket/to/", "--delete")
	if err := os.Remove("a/gone"); err != nil {
		t.Fatal(err)
	}
	w.useNewS3(t, "version-1")
	w.s3.SetClock(time.Now)
	w.addState(t, []string{"s3://bucket/to/gone=4"})
	wantInOutput(t, w.exits(t, 0, "sync", "a", "s3://bucket/to/", "--delete"), "--delete kept 1 file")
}
