//go:build integration || race

package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/speedtest"
	"godwit/transfer/errcode"
)

// listWorld has a web server, a list of its URLs and a data folder.
type listWorld struct {
	*testing.T
	dir, url string
	blocked  atomic.Bool
}

// newListWorld replaces @ in the list with the URL of the server.
func newListWorld(t *testing.T, list string) *listWorld {
	t.Parallel()
	w := &listWorld{T: t, dir: t.TempDir()}
	server := httptest.NewServer(w)
	t.Cleanup(server.Close)
	w.url = server.URL
	writeFiles(t, w.dir, map[string]string{"list": strings.ReplaceAll(list, "@", w.url)})
	w.blocked.Store(true)
	return w
}

func (w *listWorld) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	has := func(word string) bool { return w.blocked.Load() && strings.Contains(r.RequestURI, word) }
	switch {
	case has("page"):
		fmt.Fprint(out, "<!DOCTYPE html><html>Please wait</html>")
	case has("moved"):
		http.Redirect(out, r, "/page.html", http.StatusFound)
	case has("message"):
		out.Header().Set("Content-Type", "text/html")
		fmt.Fprint(out, "limit,exceeded")
	case has("busy"):
		out.WriteHeader(http.StatusTooManyRequests)
	case has("missing"):
		out.WriteHeader(http.StatusNotFound)
	case has("endless"):
		_, _ = out.Write(make([]byte, 1<<20))
		fallthrough
	case has("silent"):
		<-r.Context().Done()
	default:
		if id := r.FormValue("id"); id != "" {
			out.Header().Set("Content-Disposition", "attachment; filename="+id+".nc")
		}
		fmt.Fprint(out, r.RequestURI)
	}
}

func (w *listWorld) at(name string) string { return filepath.Join(w.dir, name) }

func (w *listWorld) args(list string, flags ...string) []string {
	files := []string{"--data-dir", w.at("data"), "--report", w.at("report"), "--save-failed", w.at("failed")}
	return slices.Concat([]string{"get", "-q", "-i", w.at(list), w.at("out")}, files, flags)
}

func (w *listWorld) get(exit int, list string, flags ...string) string {
	w.Helper()
	var out strings.Builder
	if got := run(w.Context(), w.args(list, flags...), http.NoBody, &out, &out); got != exit {
		w.Fatalf("get -i %s %v exits with %d, want %d:\n%s", list, flags, got, exit, &out)
	}
	return out.String()
}

// wantReport compares the report with the path of each completed line and the code of each other line.
func (w *listWorld) wantReport(want ...string) {
	w.Helper()
	text, _ := os.ReadFile(w.at("report"))
	var got []string
	for line := range strings.Lines(string(text)) {
		var r struct {
			Line               int
			Status, Path, Code string
		}
		err := json.Unmarshal([]byte(line), &r)
		if _, missing := os.Stat(r.Path); err != nil || (missing == nil) != (r.Status == "COMPLETED") {
			w.Errorf("the report has %s (%v), but looking at the file gives %v", line, err, missing)
		}
		if r.Code == "" {
			r.Code = strings.TrimPrefix(r.Path, w.at("out")+"/")
		}
		got = append(got, fmt.Sprint(r.Line, " ", r.Code))
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		w.Errorf("the report has %q, want %q", got, want)
	}
}

func (w *listWorld) wantIn(text string, parts ...string) {
	w.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			w.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

func TestListRefusesBlockPages(t *testing.T) {
	w := newListWorld(t, "@/page.pdf\n@/pdf/21.page\n@/real-page\n@/page.html\n@/page.pdf\n")
	w.wantIn(w.get(7, "list", "-o", "json"), "line 2: ", `"line": 2`)
	w.wantReport("1 source.web_page", "2 source.web_page", "3 real-page", "4 page.html", "5 source.web_page")
	w.blocked.Store(false)
	w.get(0, "failed")
	w.wantReport("1 page.pdf", "2 21.page")
}

func TestListReplacesSavedBlockPage(t *testing.T) {
	w := newListWorld(t, "@/page.pdf\n")
	single := []string{"get", "-q", "--data-dir", w.at("data"), "-H", "Accept: text/html", w.url + "/page.pdf", w.at("out") + "/"}
	if exit := run(t.Context(), single, http.NoBody, io.Discard, io.Discard); exit != 0 {
		t.Fatalf("a single get of a page exits with %d, want 0", exit)
	}
	w.get(1, "list")
	w.blocked.Store(false)
	w.get(0, "list")
	saved, _ := os.ReadFile(w.at("out/page.pdf"))
	w.wantIn(string(saved), "/page.pdf")
}

func TestListInventsNoNames(t *testing.T) {
	w := newListWorld(t, "@/f.php?id=a\n@/f.php?id=busy\n@/f.php?id=page\n")
	w.wantIn(w.get(7, "list", "--retries", "0", "-o", "json"), `"line": 2`, `"FAILED"`)
	w.wantReport("1 a.nc", "2 "+string(errcode.StatusRetry), "3 source.web_page")
	w.blocked.Store(false)
	w.get(0, "list")
	w.wantReport("1 a.nc", "2 busy.nc", "3 page.nc")
}

func TestListRefusesRedirectsAndMessages(t *testing.T) {
	w := newListWorld(t, "@/download.php?id=moved\n@/message.jpg\n@/message.csv\n")
	w.get(7, "list", "--force-directories", "--base", w.url)
	w.wantReport("1 source.web_page", "2 source.web_page", "3 message.csv")
	w.blocked.Store(false)
	w.get(0, "failed", "--force-directories")
	w.wantReport("1 moved.nc", "3 message.jpg")
}

func TestListDoesNotWaitForLateNames(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	w := newListWorld(t, "@/f.php?id=busy\n")
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { w.blocked.Store(false) }))
	defer other.Close()
	writeFiles(t, w.dir, map[string]string{"list": w.url + "/f.php?id=busy\n" + other.URL + "/a.bin\n"})
	w.get(0, "list", "--timeout", "1m")
	w.wantReport("1 busy.nc", "2 a.bin")
}

func TestListWithInvalidLines(t *testing.T) {
	w := newListWorld(t, "@/a/1.jpg\n@/b/1.jpg\n@/c\tx\ty\n@/page.zip z.zip\n")
	w.wantIn(w.get(2, "list"), "lines 1 and 2", "line 3", "--skip-invalid", "--force-directories")
	w.get(7, "list", "--skip-invalid")
	w.wantReport("1 1.jpg", "2 "+cli.CodeUsage, "3 "+cli.CodeUsage, "4 source.web_page")
	failed, _ := os.ReadFile(w.at("failed"))
	w.wantIn(string(failed), "/c\tx\ty\n")
	w.blocked.Store(false)
	w.get(0, "failed")
	w.wantReport("5 z.zip")
}

func TestListKeepsFolders(t *testing.T) {
	w := newListWorld(t, "@/v/a/1.jpg\n@/v/b%20c/\n@/..%2F..%2Fx/1.jpg\n")
	host := strings.TrimPrefix(w.url, "http://")
	w.get(0, "list", "--force-directories")
	w.wantReport("1 "+host+"/v/a/1.jpg", "2 "+host+"/v/b c/index.html", "3 "+host+"/x/1.jpg")
	w.get(0, "list", "--force-directories", "--base", w.url+"/v/")
	w.wantReport("1 a/1.jpg", "2 b c/index.html", "3 "+host+"/x/1.jpg")
}

func TestListLimitsEachFile(t *testing.T) {
	if speedtest.Fork(t) {
		return
	}
	w := newListWorld(t, "@/a.bin\n@/ab.bin\n@/endless.bin\n")
	w.get(7, "list", "--max-size", "6")
	w.wantReport("1 a.bin", "2 size.exceeded", "3 size.exceeded")
	writeFiles(t, w.dir, map[string]string{"slow": w.url + "/endless.bin\n" + w.url + "/silent.bin\n"})
	w.get(7, "slow", "--max-time", "100ms")
	w.wantReport("1 net.timeout", "2 net.timeout")
}

// interrupter interrupts a command when that prints something.
type interrupter context.CancelCauseFunc

func (interrupt interrupter) Write(p []byte) (int, error) {
	interrupt(cli.ErrInterrupted)
	return len(p), nil
}

func TestInterruptedListReportsWhatIsKnown(t *testing.T) {
	w := newListWorld(t, "@/missing.bin\n@/silent.bin\n")
	ctx, interrupt := context.WithCancelCause(t.Context())
	defer interrupt(nil)
	var out strings.Builder
	if exit := run(ctx, w.args("list", "-o", "json", "--timeout", "1m"), http.NoBody, &out, interrupter(interrupt)); exit != 130 {
		t.Fatalf("the exit code is %d, want 130", exit)
	}
	w.wantIn(out.String(), `"FAILED"`, `"line": 2`)
	w.wantReport("1 "+string(errcode.Status), "2 "+cli.CodeInterrupted)
	failed, _ := os.ReadFile(w.at("failed"))
	w.wantIn(string(failed), "/missing.bin\n", "/silent.bin\n")
}
