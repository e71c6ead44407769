//go:build integration

package uitest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"godwit/internal/speedtest"
	pb "godwit/protos/godwit/v1"
)

// idleMany creates downloads named PREFIX-0, PREFIX-1 and so on, without starting them.
func (s *server) idleMany(t *testing.T, prefix string, count int) {
	t.Helper()
	all := make([]*pb.Transfer, count)
	for n := range all {
		id := fmt.Sprintf("%s-%d", prefix, n)
		all[n] = s.transfer(id, nowhere+id, id)
	}
	for batch := range slices.Chunk(all, 1000) {
		_, err := s.CreateMany(t.Context(), &pb.CreateTransfersRequest{Transfers: batch, Start: new(false)})
		check(t, err)
	}
}

// apiCalls is the expression for the names of the API calls that the page has finished, in order.
const apiCalls = `performance.getEntriesByType('resource').filter((e) => e.initiatorType === 'fetch')
	.map((e) => new URL(e.name).pathname.split('/').pop())`

// The page draws the same number of rows and makes the same calls however much work there is. The row "page"
// of the benchmark measures its CPU time.
func TestManyTransfers_Long(t *testing.T) {
	speedtest.Long(t)
	const many = 100_000
	s := newServer(t, "n1")
	s.idleMany(t, "t", many)
	for n := range 200 {
		s.createSync(t, &pb.Sync{Name: fmt.Sprint("sync-", n), Cron: "0 3 29 2 *"}, &pb.Endpoint{Url: nowhere})
	}
	p := visit(t, s, "")
	p.until(`document.querySelectorAll('tbody tr').length === 20`)
	calls := value[[]string](p, apiCalls+`.filter((name) => name !== 'ListNodes')`)
	t.Logf("the page has made %d calls", len(calls))
	if len(calls) > 12 {
		t.Errorf("the page has made the calls %q, want the caller, six lists of transfers and five of other work", calls)
	}
	p.goTo("#/transfers")
	p.until(`document.querySelectorAll('tbody tr').length === 100`)
	p.until(`document.querySelector('[name=status]').value.replace(/\D/g, '') === '%d'`, many)
}

// The list has pages of 100. An action on all matches includes other pages, so the page first says
// how many there are.
func TestPagesAndAllMatches(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	prefix := unique("part")
	other := unique("other")
	s.idleMany(t, prefix, 120)
	s.idle(t, other, other)
	p := visit(t, s, "#/transfers?search="+prefix)
	p.press("Next page")
	p.until(`document.querySelectorAll('tbody tr').length === 20`)
	p.press("First page")
	p.until(`document.querySelectorAll('tbody tr').length === 100`)
	p.press("Select " + prefix + "-119")
	p.press("Select all on this page")
	p.shows(".bulk", "100 selected")
	p.press("Select all matches")
	p.press("Cancel")
	p.shows("dialog", "Cancel 120 transfers?")
	p.press("Cancel permanently")
	p.shows(".outcome", "120 of 120 done")
	if got := s.get(t, other).GetStatus(); got != pb.Transfer_IDLE {
		t.Errorf("a transfer that does not match is %v", got)
	}
}

func TestCancelSeveral(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	prefix := unique("several")
	s.idleMany(t, prefix, 3)
	p := visit(t, s, "#/transfers?search="+prefix)
	p.press("Select " + prefix + "-0")
	p.press("Select " + prefix + "-2")
	p.press("Cancel")
	p.shows("dialog", "2 transfers")
	p.fill("reason", "not needed")
	p.press("Cancel permanently")
	p.shows(".outcome", "2 of 2 done")
	p.rowShows(prefix+"-0", "not needed")
	p.rowShows(prefix+"-2", "not needed")
	p.rowShows(prefix+"-1", "Not started")
	if bar := p.text(".bulk"); bar != "" {
		t.Errorf("after the action the bar shows %q, want nothing selected", bar)
	}
}

// The API also takes 1 for true. An action on all matches must keep a filter that is written so.
func TestAllMatchesKeepsEachFilter(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("matching")
	s.idle(t, name+"-idle", name+"-idle")
	s.download(t, name+"-failed", folderServer(t, nil).GetUrl()+"404-gone", name+"-failed")
	p := visit(t, s, "#/remotes")
	p.do(amend("/transfers", "message.nextPageToken = 'more'"))
	p.goTo("#/transfers?needsAttention=1&search=" + name)
	p.press("Select " + name + "-failed")
	p.press("Select all matches")
	p.press("Cancel")
	p.shows("dialog", "Cancel 0 transfers?") // Only the transfer that is not listed could be canceled.
}

// The counts and groups on the page act as filters, a search narrows the list further, and new
// transfers appear automatically.
func TestFindTransfers(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.idle(t, "one", "one.iso")
	s.idle(t, "two", "two.iso")
	p := visit(t, s, "")
	p.shows(".tabs", "Attention 2")
	p.until(`/^\d+ (s|min)$/.test(document.querySelector('tbody .left').innerText)`)
	third := s.transfer("three", nowhere+"three", "three.iso")
	third.Group = "images"
	_, err := s.Create(t.Context(), third, false)
	check(t, err)
	p.rowShows("three.iso", "in images")
	const only = `document.querySelectorAll('tbody tr').length === 1 && document.querySelector('tbody').innerText.includes(%q)`
	p.until(`(document.querySelector('.name small a').click(), true)`)
	p.until(only, "three.iso")
	p.press("Remove the filter Transfer group images")
	p.until(`document.querySelectorAll('tbody tr').length === 3`)
	p.do(chromedp.SendKeys(chromedp.CSS("[type=search]"), "TWO"))
	p.until(only+` && location.hash.includes('TWO')`, "two.iso")
	if got := value[string](p, `document.activeElement.type`); got != "search" {
		t.Errorf("the focus has moved from the search field to %q", got)
	}
	p.until(`document.querySelector('.tabs a').href.includes('search=TWO')`)
	// The response to a search does not overwrite what the user has typed since.
	p.do(evaluate(`document.activeElement.value = 'TWO.is'; location.hash = '#/transfers?search=TWO.'`))
	p.until(`document.querySelector('.tabs a').href.includes('search=TWO.')`)
	if got := value[string](p, `document.activeElement.value`); got != "TWO.is" {
		t.Errorf("the search field has %q", got)
	}
	p.fill("status", "Not started (3)")
	p.until(`location.hash.includes('search=TWO') && location.hash.includes('status=IDLE')`)
}

// File names are shown as text, whatever they contain.
func TestHostileNames(t *testing.T) {
	t.Parallel()
	const markup = `<img src=x onerror=alert(1)>`
	s := sharedServer(t)
	prefix := unique("hostile")
	names := map[string]string{prefix + "-markup": markup, prefix + "-turned": "\u202egnp.exe", prefix + "-long": strings.Repeat("W", 250)}
	for id, name := range names {
		s.idle(t, id, prefix+"/"+name)
	}
	_, err := s.Cancel(t.Context(), prefix+"-long", markup+strings.Repeat("endless", 100))
	check(t, err)
	p := visit(t, s, "#/transfers?search="+prefix, chromedp.EmulateViewport(320, 640))
	p.until(`document.querySelectorAll('tbody tr').length === 3`)
	noMarkup := func() {
		t.Helper()
		p.fits()
		if value[int](p, `document.images.length`) > 0 {
			t.Error("markup became an element")
		}
		if value[bool](p, `document.documentElement.outerHTML.includes('\u202e')`) {
			t.Error("a text, a title or a label has a direction character")
		}
	}
	p.shows("tbody", markup)
	p.shows("tbody", `\u202egnp.exe`)
	noMarkup()
	for id := range names {
		p.goTo("#/transfers/" + id)
		p.until(`[...document.querySelectorAll('dd')].some((e) => e.innerText === %q)`, id)
		noMarkup()
	}
}
