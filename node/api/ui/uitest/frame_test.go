//go:build integration

package uitest

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
)

// The page keeps its content while the server is down, and reconnects automatically.
func TestServerGoneAndBack(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "one")
	p := visit(t, s, "")
	p.shows("tbody", "one")
	s.kill()
	p.shows("#trouble", "Retrying in")
	p.shows("tbody", "one")
	s.start(t)
	s.idle(t, "two", "two")
	p.shows("tbody", "two")
	p.until(`document.querySelector('#trouble').innerText === ''`)

	// A screen that has not been loaded yet is missing until the page is reloaded.
	s.kill()
	p.press("Remotes")
	p.shows("main", "The server is down")
	s.start(t)
	p.pressAndLoad("Reload")
	p.shows("main", "There are no remotes yet")
}

// A hidden page costs its node nothing.
func TestHiddenPageEndsItsStream(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("hidden")
	p := visit(t, s, "#/transfers?search="+name)
	p.shows("main", "Nothing matches")
	p.do(evaluate(`
		window.fetch = new Proxy(fetch, { apply: (real, self, [url, init]) => {
			if (url.searchParams.has('watch')) window.stream = init.signal;
			return real(url, init);
		} });
		window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => real(f, ms === 10000 ? 0 : ms) });
		window.hide = (yes) => {
			Object.defineProperty(document, 'hidden', { value: yes, configurable: true });
			document.dispatchEvent(new Event('visibilitychange'));
		};
		location.hash += '&orderBy=id'`))
	p.until(`window.stream?.aborted === false`)
	p.do(evaluate(`hide(true)`))
	p.until(`stream.aborted`)
	s.idle(t, name, name)
	p.do(evaluate(`hide(false)`))
	p.shows("tbody", name)

	// A screen that opens in a hidden tab gets no event.
	p.do(evaluate(`
		window.setTimeout = new Proxy(setTimeout, { apply: (real, self, [f, ms]) => (ms === 10000 ? void (window.elapse = f) : real(f, ms)) });
		Object.defineProperty(document, 'hidden', { value: true });
		window.stream = undefined;
		location.hash = '#/activity'`))
	p.until(`window.stream?.aborted === false && window.elapse`)
	p.do(evaluate(`elapse()`))
	p.until(`stream.aborted`)
}

func TestOldAddresses(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	for old, want := range map[string]string{
		"transfers?status=FAILED": "activity?status=FAILED&kind=transfers",
		"copies":                  "activity?kind=copies",
		"syncs?search=x":          "activity?search=x&kind=syncs",
		"warm":                    "activity?kind=warm",
		"sets":                    "activity?kind=groups",
		"nodes":                   "cluster?section=nodes",
		"hosts":                   "cluster?section=hosts",
		"links":                   "cluster?section=links",
	} {
		p.goTo("#/" + old)
		entry, _, _ := strings.Cut(want, "?")
		p.until(`location.hash === '#/%s' && document.querySelector('h1')?.innerText.toLowerCase() === %q`, want, entry)
	}
	p.wantControls(".top nav", "Activity", "Files", "Remotes", "Cluster")
	p.goTo("#/add")
	p.shows("dialog", "From")
}

func TestBackClosesADialog(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	id := unique("back")
	s.idle(t, id, id)
	p := visit(t, s, "#/activity?search="+id)
	p.press(id)
	p.press("Cancel " + id)
	p.shows("dialog", "Cancel "+id)
	p.do(evaluate(`history.back()`))
	p.until(`document.querySelector('dialog') === null`)
	p.rowShows(id, "Not started")
}

// behindProxy returns the node as a proxy serves it, below a prefix.
func behindProxy(t *testing.T, s *server) *server {
	t.Helper()
	target, err := url.Parse(s.url)
	check(t, err)
	forward := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host
		},
		ErrorLog: log.New(io.Discard, "", 0), // the browser aborts its streams
	}
	proxy := httptest.NewServer(http.StripPrefix("/files", forward))
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
	})
	return &server{url: proxy.URL + "/files"}
}
