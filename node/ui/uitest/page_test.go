package uitest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"godwit/storage/backend/webtest"
)

const testToken = "0123456789abcdef-token"

// Somebody adds a download and sees it to its end.
func TestAddAndWatchToTheEnd(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 8 << 20, Behavior: webtest.Behavior{Rate: 4 << 20}})
	s := newServer(t, "n1")
	p := visit(t, s, "")
	p.shows("main", "There are no transfers yet")
	p.press("Add")
	p.write("urls", origin.URL("/film.bin"))
	p.write("destination", "file://"+s.files+"/")
	p.press("Download")
	p.shows("h1", "film.bin")
	p.shows(".badge", "Running")
	p.shows(".badge", "Done")
	p.press("All transfers")
	p.shows("tbody", "film.bin")
	got, err := os.Open(filepath.Join(s.files, "film.bin"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = got.Close() }()
	if err := origin.Content().Verify(got); err != nil {
		t.Error(err)
	}
}

// What the API refuses is said beside the field, and the rest is not added twice.
func TestAddSaysWhatIsWrong(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	p := visit(t, s, "#/add")
	p.write("urls", "http://127.0.0.1:1/good\ngopher://127.0.0.1/bad")
	p.write("destination", "file:///not-below-a-root/")
	p.press("Download")
	p.shows("#field-destination-problem", "file roots")
	p.do(evaluate(`document.querySelector('[name=destination]').value = ''`))
	p.write("destination", "file://"+s.files+"/")
	p.press("Download")
	p.shows("#field-urls-problem", "1 download was added")
	if left := value[string](p, `document.querySelector('[name=urls]').value`); left != "gopher://127.0.0.1/bad" {
		t.Errorf("the form still has %q", left)
	}
}

func TestWrongTokenThenTheRightOne(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(tokens, []byte(testToken), 0o600); err != nil {
		t.Fatal(err)
	}
	p := visit(t, newServer(t, "n1", "api-token-file: "+tokens), "")
	p.shows("dialog", "Sign in")
	p.write("token", "a-wrong-token-123456")
	p.press("Sign in")
	p.shows("dialog", "does not know this token")
	p.write("token", testToken)
	p.press("Sign in")
	p.shows("main", "There are no transfers yet")
	if value[bool](p, `localStorage.getItem('godwit-token') !== null`) {
		t.Error("the token was remembered, although nobody asked for that")
	}
	p.do(chromedp.Reload())
	p.shows("main", "There are no transfers yet")
	p.press("Sign out")
	p.shows("dialog", "Sign in")
}

func TestFailureIsExplained(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 1, Behavior: webtest.Behavior{Status: 404, StatusTimes: webtest.Always}})
	s := newServer(t, "n1")
	s.download(t, "gone", origin.URL("/gone"), "gone")
	p := visit(t, s, "#/transfers?status=FAILED")
	p.shows("tbody", "404 Not Found")
	p.press("gone")
	p.shows(".reasons", "retry it once the cause is gone")
	p.shows(".timeline", "404 Not Found")
	origin.Set(func(b *webtest.Behavior) { b.Status = 0 })
	p.press("Retry gone")
	p.shows(".badge", "Done")
}

// A running transfer tells what limits it, as soon as that is known.
func TestRunningIsExplained(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 64 << 20, Behavior: webtest.Behavior{Rate: 1 << 20}})
	s := newServer(t, "n1")
	s.download(t, "slow", origin.URL("/slow"), "slow")
	p := visit(t, s, "#/transfers/slow")
	p.shows(".reasons", "limited by the server 127.0.0.1")
}

// Selected transfers are canceled together, after a question, with a reason.
func TestCancelSeveral(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	for _, id := range []string{"a", "b", "c"} {
		s.idle(t, id, "http://127.0.0.1:1/"+id, id)
	}
	p := visit(t, s, "")
	p.shows("tbody", "Not started")
	p.press("Select a")
	p.press("Select c")
	p.press("Cancel")
	p.shows("dialog", "2 transfers")
	p.write("reason", "not needed")
	p.press("Cancel for good")
	p.shows(".outcome", "2 of 2 done")
	p.until(`[...document.querySelectorAll('tbody tr')].filter((row) => row.innerText.includes('not needed')).length === 2`)
	p.shows(".filters", "Canceled 2")
}

// Counts are filters, a search narrows them, and what others add appears by itself.
func TestFindTransfers(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "http://127.0.0.1:1/one", "one.iso")
	s.idle(t, "two", "http://127.0.0.1:1/two", "two.iso")
	p := visit(t, s, "")
	p.shows(".filters", "All 2")
	s.idle(t, "three", "http://127.0.0.1:1/three", "three.iso")
	p.until(`document.querySelector('tbody tr').innerText.includes('three.iso')`)
	p.do(chromedp.SendKeys(chromedp.CSS("[type=search]"), "TWO"))
	p.until(`document.querySelectorAll('tbody tr').length === 1 && document.querySelector('tbody').innerText.includes('two.iso')`)
	if got := value[string](p, `document.activeElement.type`); got != "search" {
		t.Errorf("the person who searches types into %q now", got)
	}
	p.press("Not started 3")
	p.until(`location.hash.includes('search=TWO') && location.hash.includes('status=IDLE')`)
	p.do(evaluate(`location.hash = '#/transfers?search=nothing'`))
	p.shows("main", "Nothing matches")
}

// What strangers call their files is text, whatever it looks like.
func TestHostileNames(t *testing.T) {
	t.Parallel()
	const markup = `<img src=x onerror=alert(1)>`
	s := newServer(t, "n1")
	s.idle(t, "markup", "http://127.0.0.1:1/"+url.PathEscape(markup), markup)
	s.idle(t, "turned", "http://127.0.0.1:1/"+url.PathEscape("\u202egnp.exe"), url.PathEscape("\u202egnp.exe"))
	s.idle(t, "long", "http://127.0.0.1:1/x", strings.Repeat("W", 250))
	if _, err := s.Cancel(t.Context(), "long", markup+strings.Repeat("endless", 100)); err != nil {
		t.Fatal(err)
	}
	p := visit(t, s, "", chromedp.EmulateViewport(320, 640))
	p.until(`document.querySelectorAll('tbody tr').length === 3`)
	p.shows("tbody", markup)
	p.fits()
	for _, id := range []string{"markup", "turned", "long"} {
		p.do(evaluate(`location.hash = '#/transfers/%s'`, id))
		p.until(`[...document.querySelectorAll('dd')].some((e) => e.innerText === %q)`, id)
		p.fits()
	}
	p.shows("main", markup)
	if value[int](p, `document.images.length`) > 0 {
		t.Error("markup became an element")
	}
}

// A server that goes away leaves the page as it was, and takes it up again.
func TestServerGoneAndBack(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "http://127.0.0.1:1/one", "one")
	p := visit(t, s, "")
	p.shows("tbody", "one")
	s.kill()
	p.shows("#trouble", "does not answer")
	p.shows("tbody", "one")
	s.start(t)
	p.until(`document.querySelector('#trouble').innerText === ''`)
	s.idle(t, "two", "http://127.0.0.1:1/two", "two")
	p.shows("tbody", "two")
}

// A page that nobody sees costs its node nothing: it ends its stream.
func TestHiddenPageLetsGo(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "http://127.0.0.1:1/one", "one")
	p := visit(t, s, "")
	p.shows("tbody", "one")
	p.do(evaluate(`
		window.fetch = new Proxy(fetch, { apply: (real, self, [url, init]) => { window.stream = init.signal; return real(url, init); } });
		window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => real(f, ms === 10000 ? 0 : ms) });
		window.hide = (yes) => {
			Object.defineProperty(document, 'hidden', { value: yes, configurable: true });
			document.dispatchEvent(new Event('visibilitychange'));
		};
		location.hash = '#/transfers?orderBy=id'`))
	p.until(`window.stream?.aborted === false`)
	p.do(evaluate(`hide(true)`))
	p.until(`stream.aborted`)
	s.idle(t, "two", "http://127.0.0.1:1/two", "two")
	p.do(evaluate(`hide(false)`))
	p.shows("tbody", "two")
}

// A proxy may serve the node below a path of its own.
func TestBehindAProxy(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	target, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(target)
		r.Out.Host = r.In.Host
	}}
	proxy := httptest.NewServer(http.StripPrefix("/files", forward))
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
	})
	p := visit(t, &server{url: proxy.URL + "/files"}, "")
	p.shows("main", "There are no transfers yet")
}
