//go:build integration

package uitest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/transfer/syncid"
)

const previewScreen = "files/sync?from=lab:results/&to=archive:2026/"

// screens has the address of each screen, with a text that shows that it has loaded.
var screens = map[string]string{
	"activity": "Needs your approval", "activity?kind=transfers": "film.mp4", "activity?search=nothing": "Nothing matches",
	"activity?search=team=web": "ubuntu", "transfers/failed": "History", "transfers/running": "What happens next", "add": "Destination",
	"sets/nightly": "Completion group", "groups/images": "missing.tar.gz", "sets/retried": "retried-r1",
	"transfers/tomorrow": "Scheduled",
	"syncs/photos":       "2025/beach.jpg", "syncs/datasets?outcome=FAILED": "403-b.csv",
	"warm/models": "weights.bin", "cluster": "GiB used", "remotes": "read-only",
	"files?from=lab:results/&to=archive:2026/": "summary.pdf", previewScreen: "A dry run comes first",
}

// newFullServer returns a node that has something for each screen.
func newFullServer(t *testing.T) *server {
	t.Helper()
	origin := webtest.New(t, webtest.Options{Seed: 1, Size: 4 << 20, Behavior: webtest.Behavior{Rate: 4 << 10}})
	origin.Handle("/missing", http.NotFoundHandler())
	s := newServer(t, "n1", `links: {lte: {rate: "5M:20M", class: metered, price: 0.09, hosts: ["*.example.com"], budget: {bytes: 500G, every: month}}}`)
	_, err := s.CreateGroup(t.Context(), &pb.Group{Name: "images", Limit: 2})
	check(t, err)
	_, err = s.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "nightly"})
	check(t, err)
	running := s.transfer("running", origin.URL("/ubuntu.iso"), "ubuntu-26.04-server.iso")
	running.Group = "images"
	running.Labels = map[string]string{"customer": "c42", "team": "web"}
	running.CompletionGroup = "nightly"
	_, err = s.Create(t.Context(), running, true)
	check(t, err)
	s.download(t, "paused", origin.URL("/weights.safetensors"), "weights.safetensors")
	failed := s.transfer("failed", origin.URL("/missing"), "missing.tar.gz")
	failed.Group = "images"
	_, err = s.Create(t.Context(), failed, true)
	check(t, err)
	tomorrow := s.transfer("tomorrow", origin.URL("/tomorrow"), "tomorrow.iso")
	tomorrow.StartTime = timestamppb.New(time.Now().Add(24 * time.Hour))
	_, err = s.Create(t.Context(), tomorrow, true)
	check(t, err)
	notifications := []*pb.Notification{{Channel: "log", Failure: "{id}: {failed} of {total} failed"}}
	s.enabledGroup(t, &pb.CompletionGroup{Id: "retried", Notifications: notifications}, groupOrigin(t), "a", "missing")
	_, err = s.WaitCompletionGroup(t.Context(), "retried", nil)
	check(t, err)
	_, err = s.RetryCompletionGroup(t.Context(), "retried")
	check(t, err)
	s.idle(t, "idle", "later.bin")
	_, err = s.Create(t.Context(), s.transfer(syncid.Of("archive", "film.mp4"), origin.URL("/film.mp4"), "2026/may/film.mp4"), false)
	check(t, err)
	_, err = s.Pause(t.Context(), "paused")
	check(t, err)
	s.holdDeletions(t, "photos", "2025/beach.jpg", "2025/hike.jpg", "2026/snow.jpg")
	s.createSync(t, &pb.Sync{Name: "datasets", Cron: "0 3 * * *"}, folderServer(t, nil, "403-a.csv", "403-b.csv", "train.csv"))
	s.runSync(t, "datasets")
	s.createWarmSet(t, "models")
	s.createRemotes(t)
	return s
}

// createRemotes creates the remotes lab and archive, whose files differ.
func (s *server) createRemotes(t *testing.T) {
	t.Helper()
	for name, size := range map[string]int64{
		"lab/results/images/scan-001.tif": 48e6, "lab/results/logs/run.log": 7e3, "lab/results/measurements.parquet": 812e6,
		"lab/results/model.safetensors": 2.4e9, "lab/results/notes.md": 4e3, "lab/results/samples.csv": 19e6, "lab/results/summary.pdf": 13e5,
		"archive/2026/logs/old.log": 9e3, "archive/2026/draft.pdf": 9e5, "archive/2026/samples.csv": 17e6,
	} {
		s.write(t, name)
		check(t, os.Truncate(filepath.Join(s.files, name), size))
	}
	for _, name := range []string{"lab", "archive"} {
		_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: s.place(name + "/").GetUrl(), ReadOnly: name == "lab"})
		check(t, err)
	}
}

// Each screen fits on a phone, is readable in both themes, has a name for each control, and passes axe-core.
func TestEveryScreen_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	p := visit(t, newFullServer(t), "")
	defer p.do(theme(""))
	hasAxe := p.loadAxe()
	controls := 0
	inspect := func(name string) {
		controls += p.namedControls(name)
		for _, look := range []struct {
			width int64
			theme string
			axe   bool
		}{{320, "dark", false}, {390, "dark", true}, {768, "light", false}, {1366, "light", true}} {
			p.do(chromedp.EmulateViewport(look.width, 768), theme(look.theme))
			p.fits()
			faults := value[[]string](p, poorContrast)
			if hasAxe && look.axe {
				faults = append(faults, value[[]string](p, violations)...)
			}
			for _, fault := range faults {
				t.Errorf("%s at %d px, %s: %s", name, look.width, look.theme, fault)
			}
			p.picture(fmt.Sprintf("%s-%d", name, look.width))
		}
	}
	// Another screen comes first, so that no text or dialog of the previous address remains.
	open := func(address string) {
		p.goTo("#/transfers/no-such-transfer")
		p.shows("h1", "cannot be shown")
		p.goTo("#/" + address)
		p.shows("body", screens[address])
	}
	for address := range screens {
		open(address)
		if address == previewScreen {
			p.fill("deletes", "ALL")
			p.press("Dry run")
			p.shows(".deleted", "draft.pdf")
		}
		inspect(strings.NewReplacer("/", "-", "?", "-", "=", "-", "&", "-", ":", "").Replace(address))
	}
	open("transfers/failed")
	p.press("Edit missing.tar.gz")
	p.shows("dialog", "Name the file after the new URL")
	inspect("edit")
	open("activity")
	p.press("Members of nightly")
	p.press("Select later.bin")
	p.toggleAccount()
	inspect("selection")
	p.press("Shortcuts")
	inspect("shortcuts")
	if controls < 150 {
		t.Errorf("only %d controls were found", controls)
	}
	p.goTo("#/transfers")
	p.rowShows("ubuntu", "127.0.0.1")
	p.rowShows("ubuntu", "KiB/s")
	p.rowShows("film.mp4 in archive", "…/2026/may/")
	for _, cell := range value[[]string](p, crampedNumbers) {
		t.Errorf("at 1366 px, %q overflows its cell", cell)
	}
}

// loadAxe adds axe-core to the page. If its file is missing, the subtest of that name is skipped.
func (p *tab) loadAxe() (loaded bool) {
	p.t.Helper()
	script, err := os.ReadFile(os.Getenv("GODWIT_TEST_AXE"))
	p.t.Run("axe-core", func(t *testing.T) {
		if err != nil {
			speedtest.Missing(t, fmt.Errorf("GODWIT_TEST_AXE must name the file axe.min.js of the npm package axe-core: %w", err))
		}
	})
	if err == nil {
		p.do(evaluate("%s", script))
	}
	return err == nil
}

// violations runs axe-core. It must not load the style sheets again, which the content policy forbids.
const violations = `axe.run({ preload: false, resultTypes: ['violations'] }).then(({ violations }) => violations
	.flatMap(({ id, nodes }) => nodes.map((node) => id + ': ' + node.html + ': ' + node.failureSummary)))`

// crampedNumbers puts the widest values into a running row, and returns the values that do not fit.
const crampedNumbers = `Object.entries({
	'.state': '1023.9 MiB of 1023.9 MiB', '.speed': '1023.9 MiB/s', '.left': '23 h 59 min',
}).filter(([selector, text]) => {
	const cell = document.querySelector('.running-rows tbody ' + selector);
	const probe = cell.cloneNode();
	probe.append(cell.querySelector('progress')?.cloneNode() ?? '', text);
	cell.replaceWith(probe);
	const cramped = probe.scrollWidth > probe.clientWidth;
	probe.replaceWith(cell);
	return cramped;
}).map(([, text]) => text)`

// theme makes the browser prefer a color scheme.
func theme(name string) step {
	return command(emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}},
	})
}

// picture saves a screenshot if GODWIT_TEST_PICTURES names a folder.
func (p *tab) picture(name string) {
	p.t.Helper()
	folder := os.Getenv("GODWIT_TEST_PICTURES")
	if folder == "" {
		return
	}
	check(p.t, os.WriteFile(filepath.Join(folder, name+".png"), run(p, "screenshot", chromedp.FullScreenshot(100)), 0o600))
}

// pictures is like picture, for a phone and for a laptop.
func (p *tab) pictures(name string) {
	p.t.Helper()
	for _, width := range []int64{390, 1366} {
		p.do(chromedp.EmulateViewport(width, 768))
		p.fits()
		p.picture(fmt.Sprintf("%s-%d", name, width))
	}
}

// keepsNamesWhole fails if a line ends within a name in the details, at any width near that of a phone.
func (p *tab) keepsNamesWhole(name string) {
	p.t.Helper()
	broken := value[[]int](p, `(() => {
		const facts = document.querySelector('main .facts');
		const texts = document.createTreeWalker(facts, NodeFilter.SHOW_TEXT);
		const ranges = [];
		while (texts.nextNode()) {
			const text = texts.currentNode;
			if (!text.data.endsWith(%[1]q)) continue;
			const range = new Range();
			range.setStart(text, text.length - %[1]q.length);
			range.setEnd(text, text.length);
			ranges.push(range);
		}
		const broken = [];
		for (let width = 240; width <= 400; width += 10) {
			facts.style.width = width + 'px';
			if (ranges.length === 0 || ranges.some((range) => range.getClientRects().length > 1)) broken.push(width);
		}
		facts.style.width = '';
		return broken;
	})()`, name)
	if len(broken) > 0 {
		p.t.Errorf("the name %s is missing or broken in details of the widths %v", name, broken)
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

// namedControls counts the controls, and fails if a screen reader finds no name for one.
func (p *tab) namedControls(address string) (controls int) {
	p.t.Helper()
	for _, node := range call(p, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{}).Nodes {
		if node.Ignored || node.Role == nil || !slices.Contains(interactive, string(node.Role.Value)) {
			continue
		}
		controls++
		if node.Name == nil || len(node.Name.Value) <= len(`""`) {
			p.t.Errorf("%s: a %s has no name", address, node.Role.Value)
		}
	}
	return controls
}

// interactive are the roles of controls, as JSON strings.
var interactive = []string{
	`"button"`, `"link"`, `"checkbox"`, `"combobox"`, `"textbox"`, `"searchbox"`, `"spinbutton"`, `"progressbar"`, `"DisclosureTriangle"`, `"dialog"`, `"image"`, `"table"`, `"navigation"`,
}
