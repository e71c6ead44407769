//go:build integration

package uitest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	pb "godwit/protos/godwit/v1"
)

// blames waits for a message at a field of a dialog. The field must have the focus, and the message
// must not be hidden or covered.
func (p *tab) blames(field, text string) {
	p.t.Helper()
	message := "#field-" + field + "-problem"
	p.shows(message, text)
	if focused := value[string](p, `document.activeElement.name ?? ''`); focused != field {
		p.t.Errorf("the focus is on %q, want %q", focused, field)
	}
	const inSight = `((e, { x, y, height } = e.getBoundingClientRect()) => document.elementFromPoint(x + 2, y + height / 2) === e)(document.querySelector(%q))`
	if !value[bool](p, inSight, message) {
		p.t.Errorf("the message at %s is out of sight", field)
	}
}

// dryRun requests a dry run, and waits for its result.
func (p *tab) dryRun() {
	p.t.Helper()
	p.press("Dry run")
	p.shows(".preview", "To add")
}

func (p *tab) hasNoPreview() {
	p.t.Helper()
	if text := p.text(".preview"); text != "" {
		p.t.Errorf("the dialog shows a dry run, want none: %s", text)
	}
}

// pick clicks names in the open list of folders.
func (p *tab) pick(names ...string) {
	p.t.Helper()
	for _, name := range names {
		p.until(`((found) => (found?.click(), found))([...document.querySelectorAll('.picker button')].find((e) => e.innerText === %q))`, name)
	}
}

// loadLinks chooses a file of links, whose content is the value of an expression.
func (p *tab) loadLinks(content string) {
	p.t.Helper()
	p.do(evaluate(`{
		const chosen = new DataTransfer();
		chosen.items.add(new File([%s], 'links.txt'));
		Object.assign(document.querySelector('.loader [type=file]'), { files: chosen.files }).dispatchEvent(new Event('change'));
	}`, content))
}

func (p *tab) wantValue(field, want string) {
	p.t.Helper()
	p.until(`document.querySelector('dialog [name=%q]') !== null`, field)
	if got := value[string](p, `document.querySelector('dialog [name=%q]').value`, field); got != want {
		p.t.Errorf("the field %s has %q, want %q", field, got, want)
	}
}

// shownSync waits for the screen of a sync, and returns that sync.
func (p *tab) shownSync(s *server) *pb.Sync {
	p.t.Helper()
	p.until(`/^#.(syncs|copies)./.test(location.hash) && !document.querySelector('dialog')`)
	sync, err := s.Sync(p.t.Context(), value[string](p, `location.hash.split('/').pop()`))
	check(p.t, err)
	return sync
}

func TestNewFillsInAndRemembersTheDestination(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.write(t, "downloads/old")
	site := folderServer(t, nil).GetUrl()
	p := visit(t, s, "#/add")
	p.wantValue("destination", s.files+"/")
	p.fill("urls", site+"one")
	for _, wrong := range []string{"~/downloads", "me@host.example:downloads", "typo:downloads/"} {
		p.fill("destination", wrong)
		p.press("Download")
		p.blames("destination", "Use a folder in "+s.files+"/")
	}
	p.fill("destination", "./downloads") // An existing folder needs no slash.
	p.shows("dialog", "The full path is "+s.files+"/downloads.")
	p.press("Download")
	p.shows(".badge", "Completed")
	s.wantFiles(t, "", map[string]string{"downloads/one": "one"})

	_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: "box", Url: s.place("box/").GetUrl()})
	check(t, err)
	p.press("New")
	p.wantValue("destination", s.files+"/downloads/")
	p.fill("urls", site+"two")
	p.fill("destination", "box")
	p.press("Download")
	p.blames("destination", "not a full path")
	p.press("box:")
	p.wantValue("destination", "box:")
	p.fill("urls", s.files+"/downloads") // A folder keeps its name in an offered place.
	p.press("Copy now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, "", map[string]string{"box/downloads/old": "downloads/old"})
}

func TestNewShowsEachErrorAtItsField(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	p := visit(t, s, "#/add")
	p.do(chromedp.EmulateViewport(1366, 500))
	p.press("Download")
	p.blames("urls", "Enter a URL")
	for content, want := range map[string]string{
		`new Uint8Array(2 ** 20 + 1)`:       "larger than 1.0 MiB",
		`new Uint8Array([80, 75, 3, 4, 0])`: "not a text file",
		`new Uint8Array([97, 252, 98])`:     "not a text file",
		`'# nothing\r\n'`:                   "has no links",
		`'s3://b/one\r\n  out=renamed.iso'`: "Line 2 of links.txt",
	} {
		p.loadLinks(content)
		p.blames("urls", want)
		p.fill("urls", "")
	}
	for _, content := range []string{
		`'\ufeffs3://b/ü\r\n'`,
		`Uint16Array.from('\ufeffs3://b/ü\r\n', (c) => c.charCodeAt(0))`,
		`Uint8Array.from([...'\ufeffs3://b/ü'].flatMap((c) => [c.charCodeAt(0) >> 8, c.charCodeAt(0) & 255]))`,
	} {
		p.fill("urls", "")
		p.loadLinks(content)
		p.until(`document.querySelector('[name=urls]').value === 's3://b/ü'`)
	}
	p.fill("urls", nowhere+"file.iso")
	p.fill("destination", s.files+"/"+unique("errors")+"/")
	for _, c := range []struct{ then, field, wrong string }{
		{"", "sha256", "abc"},
		{"", "headers", "no colon"},
		{"", "destination", "/not-below-a-root/"},
		{"", "group", "not a name"},
		{"", "completionGroup", "not a name"},
		{"webhook", "webhook", "gopher://127.0.0.1/"},
		{"channel", "channel", "missing"},
		{"exec", "exec", "missing"},
	} {
		p.fill("then", c.then)
		before := value[string](p, `document.querySelector('[name=%q]').value`, c.field)
		p.fill(c.field, c.wrong)
		p.press("Download")
		p.blames(c.field, "")
		p.fill(c.field, before)
	}
	p.fill("then", "")
	p.fill("urls", s.files+"/"+unique("missing")+"/")
	p.press("Copy now")
	p.blames("urls", "")
	p.fill("urls", nowhere+"file?signature=1")
	p.press("Sync")
	p.press("Dry run")
	p.blames("urls", "cannot be synced")
}

func TestNewDownloadsInOrderAndReportsTheEnd(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("ordered")
	released := make(chan struct{})
	site := folderServer(t, released).GetUrl()
	events := make(chan string, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		select {
		case events <- string(body):
		default:
		}
	}))
	t.Cleanup(receiver.Close)
	p := visit(t, s, "#/add")
	p.do(evaluate(`window.ids = []`), amend("CreateTransfer", "ids.push(message.id)"))
	p.fill("urls", site+"slow")
	p.loadLinks(strconv.Quote("# a comment\r\n" + site + "second\r\n\r\n" + site + "third\r\n" + site + "slow"))
	p.shows(".loader", "3 links")
	p.pictures("links")
	p.fill("destination", s.files+"/"+name)
	p.press("In order")
	p.fill("then", "webhook")
	p.fill("webhook", receiver.URL)
	p.press("Download")
	p.shows(".fingerprint", "whsec_")
	p.press("Close")
	ids := value[[]string](p, `ids`)
	group, err := s.Group(t.Context(), s.get(t, ids[0]).GetGroup())
	check(t, err)
	if got, want := strings.Join(group.GetMembers().GetOrder(), " "), strings.Join(ids, " "); got != want || group.GetLimit() != 1 {
		t.Errorf("the group runs %d at a time of %s, want 1 of %s", group.GetLimit(), got, want)
	}
	close(released)
	select {
	case event := <-events:
		if !strings.Contains(event, name+"/third") {
			t.Errorf("the webhook got %s, want all three files", event)
		}
	case <-time.After(waitTimeout):
		t.Fatal("the webhook was not called")
	}
	s.wantFiles(t, "", map[string]string{name + "/third": "third"})
}

func TestNewNotifiesInTheBrowser(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("notice")
	s.write(t, name+"/from/file")
	site := folderServer(t, nil).GetUrl()
	p := visit(t, s, "#/remotes")
	for _, c := range []struct{ urls, button, want string }{
		{site + "good\n" + site + "404-gone", "Download", "1 of 2 files arrived"},
		{s.files + "/" + name + "/from/", "Copy now", "Completed: 1 new"},
	} {
		p.press("New")
		p.fill("urls", c.urls)
		p.fill("destination", s.files+"/"+name+"/to/")
		p.fill("then", "browser")
		p.press(c.button)
		p.shows("dialog.ask", c.want)
		p.press("Close")
	}
}

// The choices of Sync must not outlast a change to Copy, which starts without a dry run.
func TestCopyStartsAtOnceAndReplacesNothing(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("harmless")
	s.write(t, name+"/from/new", name+"/from/both", name+"/to/both", name+"/to/old")
	p := visit(t, s, "#/files/copy"+s.between(name+"/from", name+"/to"))
	p.fill("ifExists", "OVERWRITE")
	p.wantControls("dialog footer", "Cancel", "Dry run")
	p.press("Sync")
	p.fill("deletes", "ALL")
	p.dryRun()
	p.press("Copy")
	p.hasNoPreview()
	p.press("Copy now")
	p.shows(".summary", "Incomplete")
	s.wantFiles(t, name, map[string]string{"to/new": "from/new", "to/both": "to/both", "to/old": "to/old"})
}

func TestMoveOneFileByKeyboard(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("single")
	s.write(t, name+"/from/file", name+"/from/other")
	p := visit(t, s, "#/add")
	p.fill("urls", s.files+"/"+name+"/")
	p.fill("destination", s.files+"/"+name+"/to")
	enter := func(control string) {
		p.until(`[...document.querySelectorAll('dialog button')].some((e) => (e.ariaLabel ?? e.innerText) === %q)`, control)
		p.tabTo(control)
		p.do(chromedp.KeyEvent(kb.Enter))
	}
	enter("Browse for the source")
	enter("from/")
	enter("file")
	p.tabTo("Copy")
	p.do(chromedp.KeyEvent(kb.ArrowRight))
	enter("Dry run")
	p.shows(".preview", "1 file would be removed from the source")
	p.do(chromedp.KeyEvent(kb.Enter)) // A repeated key must not start what the user has not read.
	enter("Move now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"to/file": "from/file", "from/file": "", "from/other": "from/other"})
}

func TestScheduleWithoutCron(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("mirror")
	s.write(t, name+"/from/"+name+"/file")
	s.createSync(t, &pb.Sync{Name: name}, s.place(name+"/from/"))
	p := visit(t, s, "#/add", inTimeZone("Asia/Tokyo"))
	defer p.do(inTimeZone(""))
	p.fill("urls", s.files+"/"+name+"/from/"+name)
	p.fill("destination", s.files+"/"+name+"/to")
	p.press("Sync")
	p.fill("schedule", "daily")
	p.shows("dialog footer", "Runs now, then every night at 02:00")
	p.dryRun()
	p.do(evaluate(`document.querySelector('[name=run]').click()`))
	p.press("Schedule the sync")
	sync := p.shownSync(s)
	if sync.GetName() != name+"-2" || sync.GetRun() != 0 || sync.GetNextRunTime().AsTime().Hour() != 17 {
		t.Errorf("the sync is %v, want a free name, no run yet, and the next at 17:00 UTC", sync)
	}

	for _, c := range []struct{ from, to, field, value, want string }{
		{"daily", "weekly", "weekday", "0", "0 2 * * 0"},
		{"weekly", "weekdays", "time", "18:30", "30 18 * * 1,2,3,4,5"},
		{"weekdays", "monthly", "day", "15", "30 18 15 * *"},
		{"monthly", "cron", "cron", "0 1,13 * * *", "0 1,13 * * *"},
		{"cron", "daily", "time", "23:00", "0 23 * * *"},
	} {
		p.press("Edit " + sync.GetName())
		p.wantValue("schedule", c.from)
		p.fill("schedule", c.to)
		p.fill(c.field, c.value)
		p.press("Save")
		if got := p.shownSync(s).GetCron(); got != "CRON_TZ=Asia/Tokyo "+c.want {
			t.Errorf("%s with %s %s gives %q, want %q in Tokyo", c.to, c.field, c.value, got, c.want)
		}
	}
}

func TestNewUploadsDroppedFiles(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("dropped") + "/new"
	p := visit(t, s, "#/add")
	p.fill("destination", s.files+"/"+name)
	p.do(evaluate(`{
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File(['uploaded'], 'a.txt'));
		document.querySelector('dialog').dispatchEvent(new DragEvent('drop', { dataTransfer }));
	}`))
	p.shows("dialog", "1 file from this device")
	p.press("Upload")
	p.wantNames("a.txt")
	s.wantFiles(t, name, map[string]string{"a.txt": "uploaded"})
}

func TestBackClosesNew(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "#/remotes")
	p.press("Files")
	p.shows("h1", "Files")
	p.press("New")
	p.shows("dialog", "From")
	p.do(evaluate(`history.back()`))
	p.shows("h1", "Remotes")
	p.until(`!document.querySelector('dialog')`)
}

// A copy starts at once, so the user must learn beforehand that a folder's files will mix with others.
func TestNewSaysWhereTheFilesOfAFolderGo(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("spill")
	s.write(t, name+"/photos/one")
	p := visit(t, s, "#/add")
	p.fill("urls", s.files+"/"+name+"/photos")
	p.fill("destination", s.files+"/"+name+"/backup")
	p.shows("dialog", "add “photos” to the path")
	p.fill("destination", s.files+"/"+name+"/backup/photos")
	p.shows("dialog", "Destination folder for the content of the source")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"backup/photos/one": "photos/one"})
}

func TestGroupOfOneDownloadIsNamedAfterItsFile(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("image")
	p := visit(t, s, "#/add")
	p.fill("urls", folderServer(t, nil).GetUrl()+name+".iso?signature=secret")
	p.fill("destination", s.files+"/"+name+"/")
	p.fill("then", "webhook")
	p.fill("webhook", nowhere)
	p.press("Download")
	p.shows(".fingerprint", "whsec_")
	p.press("Close")
	p.until(`new RegExp('%s-iso-[0-9a-f]{8}').test(document.querySelector('main').innerText)`, name)
}

func TestRepeatedCopySaysThatItsFilesAreThere(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("again")
	s.write(t, name+"/from/one", name+"/to/other")
	p := visit(t, s, "#/remotes")
	for _, want := range []string{"file copied", "files copied, 1 already there"} {
		p.press("New")
		p.fill("urls", s.files+"/"+name+"/from/")
		p.fill("destination", s.files+"/"+name+"/to/")
		p.press("Copy now")
		p.shows("main", want)
	}
	p.shows(".outcomes", "Only at the destination")
	p.shows(".outcomes", "Already there")
	p.goTo("#/activity?search=" + name)
	p.shows("main", "1 already there, 1 only at the destination")
}

func TestNewOffersAPlaceBesideTheLastCopiedFolder(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("beside")
	top := s.files + "/" + name
	s.write(t, name+"/photos/one", name+"/reports/two")
	p := visit(t, s, "#/add")
	p.fill("urls", top+"/photos/")
	p.fill("destination", top+"/backup/photos")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	p.press("New")
	p.fill("urls", top+"/reports/")
	p.wantValue("destination", top+"/backup/reports/")
}

// A search changes the address shortly after the last key, and a change of the address closes dialogs.
func TestNewStaysOpenRightAfterASearch(t *testing.T) {
	t.Parallel()
	name := unique("typed")
	p := visit(t, sharedServer(t), "#/activity")
	p.until(`document.querySelector('[name=search]') && document.querySelector('#new')`)
	value[bool](p, `import('./new/dialog.js').then(() => true)`) // A slow import would outlast the search.
	p.do(evaluate(`{
		const search = document.querySelector('[name=search]');
		search.value = %q;
		search.dispatchEvent(new Event('input'));
		document.querySelector('#new').click();
	}`, name))
	p.shows("main", "Nothing matches")
	p.shows("dialog", "From")
}
