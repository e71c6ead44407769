package uitest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// screens are the addresses of all screens, with a text that each shows.
var screens = map[string]string{
	"transfers": "Newest first", "transfers/failed": "What happened", "add": "Destination", "sets": "nightly", "nodes": "Shards",
}

// newFullServer has something of everything to show.
func newFullServer(t *testing.T) *server {
	t.Helper()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 4 << 20, Behavior: webtest.Behavior{Rate: 4 << 10}})
	origin.Handle("/missing", http.NotFoundHandler())
	s := newServer(t, "n1")
	if _, err := s.CreateGroup(t.Context(), &pb.Group{Name: "images", Limit: 2}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "nightly"}); err != nil {
		t.Fatal(err)
	}
	s.download(t, "running", origin.URL("/ubuntu-26.04-server.iso"), "ubuntu-26.04-server.iso")
	s.download(t, "paused", origin.URL("/weights.safetensors"), "weights.safetensors")
	s.download(t, "failed", origin.URL("/missing"), "missing.tar.gz")
	s.idle(t, "idle", origin.URL("/later"), "later.bin")
	if _, err := s.Pause(t.Context(), "paused"); err != nil {
		t.Fatal(err)
	}
	return s
}

// Everything fits on a phone and on a wide screen, in the dark too, and can be read.
func TestEverySizeAndTheme(t *testing.T) {
	t.Parallel()
	s := newFullServer(t)
	p := visit(t, s, "")
	for _, theme := range []string{"light", "dark"} {
		p.do(emulate(theme))
		for address, text := range screens {
			p.do(evaluate(`location.hash = '#/%s'`, address))
			p.shows("main", text)
			for _, width := range []int64{320, 768, 1440} {
				p.do(chromedp.EmulateViewport(width, 900))
				p.fits()
				for _, poor := range value[[]string](p, poorContrast) {
					t.Errorf("%s, %s, %d px: %s", address, theme, width, poor)
				}
				p.picture(fmt.Sprintf("%s-%s-%d", strings.ReplaceAll(address, "/", "-"), theme, width))
			}
		}
	}
}

func emulate(theme string) step {
	return func(ctx context.Context, target *chromedp.Target) (done chromedp.Void, err error) {
		_, err = cdp.Call(ctx, target, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}},
		})
		return done, err
	}
}

// picture keeps what the page looks like, for people: GODWIT_TEST_PICTURES names a
// folder.
func (p *tab) picture(name string) {
	p.t.Helper()
	folder := os.Getenv("GODWIT_TEST_PICTURES")
	if folder == "" {
		return
	}
	image, err := chromedp.Run(p.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, name+".png"), image, 0o600)
	}
	if err != nil {
		p.t.Error(err)
	}
}

// poorContrast lists texts whose contrast to what is behind them is below 4.5:1, as
// WCAG 2.2 computes it.
const poorContrast = `(() => {
	const numbers = (color) => color.match(/[\d.]+/g).map(Number);
	const luminance = (color) => {
		const [r, g, b] = numbers(color).map((n) => n / 255).map((n) => (n <= 0.04045 ? n / 12.92 : ((n + 0.055) / 1.055) ** 2.4));
		return 0.2126 * r + 0.7152 * g + 0.0722 * b;
	};
	const behind = (e) => {
		for (; e; e = e.parentElement) {
			const color = getComputedStyle(e).backgroundColor;
			if (numbers(color)[3] !== 0) return color;
		}
		return 'rgb(255, 255, 255)';
	};
	const poor = new Set();
	const judge = (e, color, text) => {
		const [dark, light] = [luminance(color), luminance(behind(e))].sort((a, b) => a - b);
		const contrast = (light + 0.05) / (dark + 0.05);
		if (contrast < 4.5) poor.add(text.trim() + ': ' + contrast.toFixed(2) + ', ' + color + ' on ' + behind(e));
	};
	for (const e of document.querySelectorAll('body *')) {
		if (!e.checkVisibility() || e.closest('.unseen, option, noscript')) continue;
		if (e.placeholder) judge(e, getComputedStyle(e, '::placeholder').color, e.placeholder);
		for (const text of e.childNodes) {
			if (text.nodeType === Node.TEXT_NODE && text.data.trim()) judge(e, getComputedStyle(e).color, text.data);
		}
	}
	return [...poor];
})()`

// Whoever hears the page, or uses it without a mouse, finds a name on every control.
func TestControlsHaveNames(t *testing.T) {
	t.Parallel()
	s := newFullServer(t)
	p := visit(t, s, "")
	controls := 0
	for address, text := range screens {
		p.do(evaluate(`location.hash = '#/%s'`, address))
		p.shows("main", text)
		tree, err := chromedp.Run(p.ctx, func(ctx context.Context, target *chromedp.Target) (accessibility.GetFullAXTreeResult, error) {
			return cdp.Call(ctx, target, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, node := range tree.Nodes {
			if node.Ignored || node.Role == nil || !slices.Contains(interactive, string(node.Role.Value)) {
				continue
			}
			controls++
			if node.Name == nil || len(node.Name.Value) <= len(`""`) {
				t.Errorf("%s: a %s has no name", address, node.Role.Value)
			}
		}
	}
	if controls < 50 {
		t.Errorf("only %d controls were found", controls)
	}
}

// interactive are the roles of what a person can use, as the protocol has them in JSON.
var interactive = []string{
	`"button"`, `"link"`, `"checkbox"`, `"combobox"`, `"textbox"`, `"searchbox"`, `"spinbutton"`, `"progressbar"`, `"DisclosureTriangle"`, `"dialog"`, `"image"`, `"table"`, `"navigation"`,
}

// A person without a mouse gets everywhere, and back.
func TestKeyboardOnly(t *testing.T) {
	t.Parallel()
	s := newFullServer(t)
	p := visit(t, s, "")
	p.shows("main", "ubuntu")
	p.tabTo("Skip to the content")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.until(`document.activeElement.id === 'main'`)
	p.tabTo("ubuntu-26.04-server.iso")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("h1", "ubuntu")
	p.tabTo("Cancel ubuntu-26.04-server.iso")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("dialog", "Cancel ubuntu")
	p.do(chromedp.KeyEvent(kb.Escape))
	p.until(`document.querySelector('dialog') === null`)
	if got := value[string](p, `document.activeElement.ariaLabel`); got != "Cancel ubuntu-26.04-server.iso" {
		t.Errorf("after the dialog the focus is on %q", got)
	}
}

// tabTo presses Tab until the control with this name has the focus, which must be seen.
func (p *tab) tabTo(name string) {
	p.t.Helper()
	for range 100 {
		p.do(chromedp.KeyEvent(kb.Tab))
		if value[string](p, `document.activeElement.ariaLabel ?? document.activeElement.innerText`) == name {
			if value[string](p, `getComputedStyle(document.activeElement).outlineStyle`) == "none" {
				p.t.Errorf("nobody sees that %s has the focus", name)
			}
			return
		}
	}
	p.t.Fatalf("Tab does not lead to %q", name)
}
