//go:build integration

package uitest

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"godwit/internal/speedtest"
)

// unusedFeatures are browser features that the tests disable, because they start extra processes
// for the browser's toolbar and for each navigation. A browser version ignores the names that it
// does not know.
const unusedFeatures = "Translate,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,InitialWebUI,WebUIReloadButton," +
	"PreloadTopChromeWebUI,SpareRendererForSitePerProcess,BackForwardCache,ProactivelySwapBrowsingInstance"

// browser is shared by all tests.
var browser chromium

type chromium struct {
	// options are added to the usual ones.
	options []chromedp.ExecAllocatorOption

	once sync.Once
	ctx  context.Context
	stop context.CancelFunc
	err  error

	mu sync.Mutex
	// free are the windows of finished tests. A new window costs more than most tests.
	free []*window
}

// window shares no storage with other windows. One test uses it at a time.
type window struct {
	ctx context.Context

	mu    sync.Mutex
	judge func(event any)
}

// start starts the browser if necessary, or skips the test if none is installed.
func (b *chromium) start(t *testing.T) {
	t.Helper()
	program := speedtest.Program(t, "chromium")
	b.once.Do(func() {
		options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.WSURLReadTimeout(waitTimeout),
			chromedp.DisableGPU, chromedp.Flag("disable-features", unusedFeatures), chromedp.Flag("disable-site-isolation-trials", true))
		allocator, stop := chromedp.NewExecAllocator(context.Background(), append(options, b.options...)...)
		ctx, closeTab := chromedp.NewContext(allocator)
		b.ctx = ctx
		b.stop = func() { closeTab(); stop() }
		b.err = chromedp.Do(ctx)
	})
	if b.err != nil {
		t.Fatalf("%s does not start: %v", program, b.err)
	}
}

func (b *chromium) close() {
	if b.stop != nil {
		b.stop()
	}
}

func (b *chromium) take() (*window, error) {
	b.mu.Lock()
	if last := len(b.free) - 1; last >= 0 {
		w := b.free[last]
		b.free = b.free[:last]
		b.mu.Unlock()
		return w, nil
	}
	b.mu.Unlock()
	w := &window{}
	// The window is closed with the browser.
	w.ctx, _ = chromedp.NewContext(b.ctx, chromedp.WithNewBrowserContext(), chromedp.WithListener(func(event any) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.judge != nil {
			w.judge(event)
		}
	}))
	return w, chromedp.Do(w.ctx)
}

// release resets a window for the next test.
func (b *chromium) release(w *window) {
	w.setJudge(nil)
	ctx, cancel := context.WithTimeout(w.ctx, waitTimeout)
	defer cancel()
	if chromedp.Do(ctx, evaluate(`localStorage.clear(); sessionStorage.clear()`), chromedp.Navigate("about:blank")) != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free = append(b.free, w)
}

func (w *window) setJudge(judge func(any)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.judge = judge
}

// step is an action in the browser.
type step = chromedp.Action[chromedp.Void]

// command is the step that sends one command of the browser's protocol.
func command[P, R any](method cdp.Command[P, R], params P) step {
	return func(ctx context.Context, target *chromedp.Target) (done chromedp.Void, err error) {
		_, err = cdp.Call(ctx, target, method, params)
		return done, err
	}
}

// tab is the page in a window. The test fails if the page has an error, or contacts any server but
// its node.
type tab struct {
	t   *testing.T
	ctx context.Context
	// downloaded is closed when the browser has saved a file.
	downloaded chan struct{}
	saved      func()
}

// visit opens an address such as "#/nodes" of a node's page, in a window of 1366 by 768 pixels.
func visit(t *testing.T, s *server, address string, before ...step) *tab {
	t.Helper()
	w, err := browser.take()
	check(t, err)
	p := &tab{t: t, ctx: w.ctx, downloaded: make(chan struct{})}
	p.saved = sync.OnceFunc(func() { close(p.downloaded) })
	w.setJudge(func(event any) { p.judge(event, s.url) })
	t.Cleanup(func() { browser.release(w) })
	p.do(chromedp.EmulateViewport(1366, 768))
	p.do(append(before, chromedp.Navigate(s.url+"/ui/"+address))...)
	return p
}

func (p *tab) judge(event any, allowed string) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		text := e.ExceptionDetails.Text
		if e.ExceptionDetails.Exception != nil {
			text = e.ExceptionDetails.Exception.Description
		}
		p.t.Errorf("the page has an error: %s", text)
	case *log.EventEntryAdded:
		if e.Entry.Source != log.EntrySourceNetwork && e.Entry.Level != log.EntryLevelVerbose {
			p.t.Errorf("the browser says: %s", e.Entry.Text)
		}
	case *cdpbrowser.EventDownloadProgress:
		if e.State == cdpbrowser.DownloadProgressStateCompleted {
			p.saved()
		}
	case *network.EventRequestWillBeSent:
		if !strings.HasPrefix(e.Request.URL, allowed+"/") && !strings.HasPrefix(e.Request.URL, "data:") {
			p.t.Errorf("the page requests %s", e.Request.URL)
		}
		if strings.Contains(e.Request.URL, testToken) {
			p.t.Errorf("a token is in the URL %s", e.Request.URL)
		}
	}
}

// run returns the result of an action. If the action fails, run ends the test with the text of the page.
func run[T any](p *tab, what string, action chromedp.Action[T]) T {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.ctx, waitTimeout)
	defer cancel()
	got, err := chromedp.Run(ctx, action)
	if err != nil {
		p.t.Fatalf("in the browser, %s: %v; the page reads:\n%s", what, err, p.text("body"))
	}
	return got
}

func (p *tab) do(steps ...step) {
	p.t.Helper()
	for _, s := range steps {
		run(p, "step", s)
	}
}

// call sends one command of the browser's protocol.
func call[P, R any](p *tab, method cdp.Command[P, R], params P) R {
	p.t.Helper()
	return run(p, method.Method, func(ctx context.Context, target *chromedp.Target) (R, error) {
		return cdp.Call(ctx, target, method, params)
	})
}

// value returns the value of an expression in the page.
func value[T any](p *tab, expression string, args ...any) T {
	p.t.Helper()
	expression = fmt.Sprintf(expression, args...)
	return run(p, expression, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
}

// until waits for an expression to become true.
func (p *tab) until(expression string, args ...any) {
	p.t.Helper()
	value[bool](p, `new Promise((found) => {
		const look = () => { (%s) ? found(true) : setTimeout(look, 20); };
		look();
	})`, fmt.Sprintf(expression, args...))
}

// shows waits for a text in an element.
func (p *tab) shows(selector, text string) {
	p.t.Helper()
	p.until(`document.querySelector(%q)?.innerText.includes(%q)`, selector, text)
}

// text returns the visible text of an element, or "" if the browser does not respond.
func (p *tab) text(selector string) string {
	ctx, cancel := context.WithTimeout(p.ctx, 5*time.Second)
	defer cancel()
	text, _ := chromedp.Run(ctx, chromedp.Evaluate[string](fmt.Sprintf(`document.querySelector(%q)?.innerText ?? ''`, selector)))
	return text
}

// control is the expression for the button or link with this name. The last open dialog hides all others.
func control(name string) string {
	return fmt.Sprintf(`[...([...document.querySelectorAll('dialog')].at(-1) ?? document).querySelectorAll('button, a, summary, input')]
		.find((e) => !e.disabled && (e.ariaLabel ?? e.innerText) === %q)`, name)
}

// press waits for a button or link, and clicks it.
func (p *tab) press(name string) {
	p.t.Helper()
	p.until(`((found) => (found?.click(), found))(%s)`, control(name))
}

// pressAndLoad presses a button that loads a new document, and waits for the document.
func (p *tab) pressAndLoad(name string) {
	p.t.Helper()
	p.until(`%s !== undefined`, control(name))
	p.load(`%s.click()`, control(name))
}

// load runs a script that loads a new document, and waits for the document.
func (p *tab) load(script string, args ...any) {
	p.t.Helper()
	script = fmt.Sprintf(script, args...)
	run(p, script, func(ctx context.Context, _ *chromedp.Target) (*network.Response, error) {
		return chromedp.RunResponse(ctx, evaluate(`setTimeout(() => { %s })`, script))
	})
}

// fill sets the value of a field. Typing would take three commands for each character.
func (p *tab) fill(field, text string) {
	p.t.Helper()
	p.until(`(() => {
		const field = document.querySelector('[name=%q]');
		if (field) field.value = %q;
		field?.dispatchEvent(new Event('input', { bubbles: true }));
		return field?.dispatchEvent(new Event('change'));
	})()`, field, text)
}

// goTo changes the address of the page.
func (p *tab) goTo(address string) {
	p.t.Helper()
	p.do(evaluate(`location.hash = %q`, address))
}

// rowShows waits for a text in the row of a table that has this name.
func (p *tab) rowShows(name, text string) {
	p.t.Helper()
	p.until(`[...document.querySelectorAll('tbody tr')].some((row) => row.querySelector('th').innerText.startsWith(%q) && row.innerText.includes(%q))`, name, text)
}

// evaluate runs a script in the page.
func evaluate(script string, args ...any) step {
	return chromedp.Evaluate[chromedp.Void](fmt.Sprintf(script, args...))
}

// fits fails if the user must scroll sideways.
func (p *tab) fits() {
	p.t.Helper()
	if wide := value[int](p, `document.documentElement.scrollWidth - innerWidth`); wide > 0 {
		p.t.Errorf("%s is %d px wider than the window", value[string](p, `location.hash`), wide)
	}
}
