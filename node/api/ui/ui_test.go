package ui

import (
	"compress/gzip"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"godwit/transfer/errcode"
)

// maxFirstLoad bounds the compressed bytes that a browser loads before it shows a screen: 0.8 s at
// 1 Mbit/s. Any screen can be the first, because its address can be a bookmark.
const maxFirstLoad = 100_000

var (
	staticImport = regexp.MustCompile(`(?m)^import .* from '(.+)';$`)
	screenModule = regexp.MustCompile(`(?:list|detail|dialog): '(.+?)'`)
	laterImport  = regexp.MustCompile(`loadModule\('(.+?)'\)`)
	linkedFile   = regexp.MustCompile(`(?:href|src)="([^#"]+)"`)
)

// fetch requests a file as a browser does, and returns its text and the size of the response's body.
func fetch(t *testing.T, name string) (text string, size int) {
	t.Helper()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, Path+name, nil)
	request.Header.Set("Accept-Encoding", "gzip, deflate, br, zstd")
	response := httptest.NewRecorder()
	Handler().ServeHTTP(response, request)
	size = response.Body.Len()
	body, err := gzip.NewReader(response.Body)
	if err != nil {
		t.Fatalf("%s has the status %d: %v", name, response.Code, err)
	}
	content, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	return string(content), size
}

// load adds a file and the files that it needs to sizes.
func load(t *testing.T, name string, sizes map[string]int) {
	t.Helper()
	if _, loaded := sizes[name]; loaded {
		return
	}
	var text string
	text, sizes[name] = fetch(t, name)
	references := staticImport
	if path.Ext(name) == ".html" {
		references = linkedFile
	}
	for _, match := range references.FindAllStringSubmatch(text, -1) {
		load(t, path.Join(path.Dir(name), match[1]), sizes)
	}
}

func TestEachScreenLoadsFastOverASlowLink(t *testing.T) {
	used := map[string]int{}
	for _, match := range screenModule.FindAllStringSubmatch(string(files()["app.js"].plain), -1) {
		screen := path.Clean(match[1])
		sizes := map[string]int{}
		total := 0
		load(t, "index.html", sizes)
		load(t, screen, sizes)
		for _, size := range sizes {
			total += size
		}
		t.Logf("%s loads %d bytes", screen, total)
		if total > maxFirstLoad {
			t.Errorf("%s loads more than %d bytes", screen, maxFirstLoad)
		}
		maps.Copy(used, sizes)
	}
	for _, f := range files() {
		for _, match := range laterImport.FindAllSubmatch(f.plain, -1) {
			load(t, path.Clean(string(match[1])), used)
		}
	}
	for name := range files() {
		if _, counted := used[name]; !counted {
			t.Errorf("no screen loads %s, or this test does not recognize its import", name)
		}
	}
}

func TestFilesAreServedAsWritten(t *testing.T) {
	for name := range files() {
		written, err := static.ReadFile("static/" + name)
		if err != nil {
			t.Fatal(err)
		}
		if served, _ := fetch(t, name); served != string(written) {
			t.Errorf("%s is not served as it is written", name)
		}
	}
}

// Names and messages on the page come from untrusted servers.
func TestFilesInsertNoMarkup(t *testing.T) {
	for name, f := range files() {
		text := strings.ReplaceAll(string(f.plain), "http://www.w3.org/2000/svg", "")
		for _, markup := range []string{"innerHTML", "outerHTML", "insertAdjacentHTML", "document.write", "eval(", "http://", "https://", " style=", "<script>"} {
			if strings.Contains(text, markup) {
				t.Errorf("%s has %s", name, markup)
			}
		}
	}
}

func TestAdviceIsForCodesThatExist(t *testing.T) {
	key := regexp.MustCompile(`'([a-z]+\.[a-z_]+)': `)
	found := 0
	for name, f := range files() {
		for _, match := range key.FindAllSubmatch(f.plain, -1) {
			found++
			if !slices.ContainsFunc(errcode.Codes(), func(info errcode.Info) bool { return string(info.Code) == string(match[1]) }) {
				t.Errorf("%s has advice for the unknown code %s", name, match[1])
			}
		}
	}
	if found == 0 {
		t.Error("this test does not recognize the advice")
	}
}

func TestHandler(t *testing.T) {
	handler := Handler()
	get := func(path string, header ...string) *http.Response {
		t.Helper()
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		if len(header) > 0 {
			request.Header.Set(header[0], header[1])
		}
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, request)
		return answer.Result()
	}
	for path, kind := range map[string]string{"": "text/html", "lib/api.js": "text/javascript", "style.css": "text/css", "icon.svg": "image/svg+xml"} {
		answer := get(Path + path)
		if answer.StatusCode != http.StatusOK || !strings.HasPrefix(answer.Header.Get("Content-Type"), kind) {
			t.Errorf("GET %q = %d %s, want 200 %s", path, answer.StatusCode, answer.Header.Get("Content-Type"), kind)
		}
		if !strings.Contains(answer.Header.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%q has no policy", path)
		}
		if again := get(Path+path, "If-None-Match", answer.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
			t.Errorf("%q, asked for again: %d", path, again.StatusCode)
		}
	}
	for _, accepted := range []string{"", "br", "gzip;q=0"} {
		if got, _ := io.ReadAll(get(Path, "Accept-Encoding", accepted).Body); !strings.HasPrefix(string(got), "<!doctype html>") {
			t.Errorf("a client that accepts %q gets %.20q", accepted, got)
		}
	}
	for _, name := range []string{"nothing.js", "lib/"} {
		if answer := get(Path + name); answer.StatusCode != http.StatusNotFound {
			t.Errorf("%s is not a file, but has the status %d", name, answer.StatusCode)
		}
	}
}

func TestRedirect(t *testing.T) {
	handler := Redirect(http.NotFoundHandler())
	for accept, want := range map[string]int{"text/html,*/*;q=0.8": http.StatusFound, "*/*": http.StatusNotFound} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		request.Header.Set("Accept", accept)
		answer := httptest.NewRecorder()
		handler.ServeHTTP(answer, request)
		if answer.Code != want {
			t.Errorf("GET / with Accept %s: status %d, want %d", accept, answer.Code, want)
		}
		if to := answer.Header().Get("Location"); strings.HasPrefix(to, "/") {
			t.Errorf("%s leads out of a proxy's path", to)
		}
	}
}
