//go:build integration

package uitest

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	pb "godwit/protos/godwit/v1"
)

const focusedName = `(document.activeElement.ariaLabel ?? document.activeElement.innerText)`

// keys types text, or presses a key such as [kb.Enter].
func (p *tab) keys(text string) {
	p.t.Helper()
	p.do(chromedp.KeyEvent(text))
}

// tabTo presses Tab until the control with this name has the focus, which must be visible.
func (p *tab) tabTo(name string) {
	p.t.Helper()
	for range 100 {
		p.keys(kb.Tab)
		if value[string](p, focusedName) == name {
			if value[string](p, `getComputedStyle(document.activeElement).outlineStyle`) == "none" {
				p.t.Errorf("the focus on %s is not visible", name)
			}
			return
		}
	}
	p.t.Fatalf("Tab does not lead to %q", name)
}

func (p *tab) focuses(name string) {
	p.t.Helper()
	p.until(focusedName+` === %q`, name)
}

// A user without a mouse finds, pauses, selects, opens and adds transfers, and turns the shortcuts off.
func TestByKeyboardAlone(t *testing.T) {
	t.Parallel()
	origin, _ := stalling(t)
	s := newServer(t, "n1")
	s.download(t, "film", origin.URL("/film"), "film.mp4")
	s.idle(t, "later", "later.bin")
	p := visit(t, s, "")
	p.shows(".running-rows", "film.mp4")
	p.tabTo("Skip to the content")
	p.keys(kb.Enter)
	p.until(`document.activeElement.id === 'main'`)

	// The focus follows a row into another section.
	p.keys("jjkj")
	p.focuses("film.mp4")
	p.keys("p")
	p.rowShows("film.mp4", "Paused")
	p.focuses("film.mp4")

	// The letters of a search are not shortcuts.
	p.keys("/later.bin")
	p.until(`document.querySelectorAll('tbody tr').length === 1 && location.hash.endsWith('later.bin')`)
	p.keys(kb.Escape + "jx")
	p.shows(".bulk", "1 selected")
	p.tabTo("Cancel later.bin")
	p.keys(kb.Enter)
	p.shows("dialog", "Cancel later.bin")
	p.keys(kb.Escape)
	p.until(`document.querySelector('dialog') === null`)
	p.focuses("Cancel later.bin")

	p.keys("j" + kb.Enter)
	p.shows("h1", "later.bin")
	p.tabTo("Cancel later.bin")
	p.keys(kb.Enter)
	p.shows("dialog", "Cancel later.bin")
	p.tabTo("Cancel permanently")
	p.keys(kb.Enter)
	p.shows(".badge", "Canceled")
	if got := s.get(t, "later").GetStatus(); got != pb.Transfer_CANCELED {
		t.Errorf("after the dialog the transfer is %v, want it canceled", got)
	}

	p.keys("n")
	p.until(`document.activeElement.name === 'urls'`)
	p.keys(origin.URL("/added.iso"))
	p.tabTo("Download")
	p.keys(kb.Enter)
	p.shows("h1", "added.iso")

	// The search is also reached from a screen that has none.
	p.keys("/")
	p.until(`document.activeElement.type === 'search'`)
	p.keys(kb.Escape + "?")
	p.until(`document.activeElement.name === 'on'`)
	p.keys(" " + kb.Enter)
	p.until(`document.querySelector('dialog') === null`)
	p.keys("j")
	if got := value[string](p, `document.activeElement.id`); got != "main" {
		t.Errorf("although the shortcuts are off, j has moved the focus to %q", value[string](p, focusedName))
	}
}

func TestTypingBeforeNewHasOpenedIsNoShortcut(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("typed")
	s.idle(t, name, name)
	p := visit(t, s, "#/transfers?search="+name)
	p.rowShows(name, "Not started")
	p.do(evaluate(`
		const released = new Promise((resolve) => { window.release = resolve; });
		window.fetch = new Proxy(fetch, { apply: (real, self, request) => released.then(() => real(...request)) });`))
	p.keys("j")
	p.focuses(name)
	p.keys("nx")
	if bar := p.text(".bulk"); bar != "" {
		t.Errorf("x, typed while New was loading, has selected a row: %q", bar)
	}
	p.do(evaluate(`release()`))
	p.until(`document.activeElement.name === 'urls'`)
	p.keys(kb.Escape)
	p.until(`document.querySelector('dialog') === null`)
	p.focuses(name)
	p.keys("x")
	p.shows(".bulk", "1 selected")
}

func TestFocusOutlastsItsButton(t *testing.T) {
	t.Parallel()
	origin, _ := stalling(t)
	s := newServer(t, "n1")
	s.download(t, "film", origin.URL("/film"), "film")
	p := visit(t, s, "#/transfers/film")
	enter := func(name string) {
		p.until(`((found) => (found?.focus(), found))(%s)`, control(name))
		p.keys(kb.Enter)
	}
	enter("Pause film")
	p.focuses("Resume film")
	p.keys(kb.Enter)
	p.focuses("Pause film")

	p.goTo("#/activity")
	p.shows(".running-rows", "film")
	enter("Pause film")
	p.rowShows("film", "Paused")
	p.focuses("film")
	p.goTo("#/activity?section=attention")
	p.shows(".tabs [aria-current]", "Attention")
	enter("Resume film")
	p.shows("main", "Nothing needs attention")
	p.until(`document.activeElement.id === 'main'`)
}
