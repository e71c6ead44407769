//go:build integration

package uitest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// oddName has the characters that are special in URLs, patterns and HTML.
const oddName = "a #1 %41?*[x]{y}&+<b>ü"

// between returns the query for two folders below the node's root.
func (s *server) between(from, to string) string {
	return "?" + url.Values{"from": {s.files + "/" + from}, "to": {s.files + "/" + to}}.Encode()
}

// open follows links in one pane.
func (p *tab) open(side string, names ...string) {
	p.t.Helper()
	for _, name := range names {
		p.until(`((found) => (found?.click(), found))([...document.querySelectorAll('#%s a')].find((e) => e.innerText === %q))`, side, name)
	}
}

// wantFiles compares the content of files in a folder. A file is expected to hold the path in
// that folder at which the test wrote it, or with "" to be absent.
func (s *server) wantFiles(t *testing.T, folder string, origins map[string]string) {
	t.Helper()
	for name, want := range origins {
		content, _ := os.ReadFile(filepath.Join(s.files, folder, name))
		if got := strings.TrimPrefix(string(content), folder+"/"); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

// advanceClock sets the time of the browser ahead.
func advanceClock(by time.Duration) step {
	return evaluate(`{ const now = Date.now; Date.now = () => now() + %d; }`, by.Milliseconds())
}

func inTimeZone(name string) step {
	return command(emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: name})
}

func TestCreatePreviewAndRunASync(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("nightly")
	s.write(t, name+"/from/new", name+"/from/both", name+"/to/both", name+"/to/old")
	taken := unique("taken")
	s.createSync(t, &pb.Sync{Name: taken}, s.place(name+"/from/"))
	p := visit(t, s, "#/files")
	p.open("from", s.files+"/", name+"/", "from/")
	p.shows("#from", "both")
	p.open("to", s.files+"/", name+"/", "to/")
	p.shows("#to", "both")
	p.press("Sync …")
	p.press("Dry run")
	p.shows(".preview", "1 other file at the destination would stay")

	p.fill("deletes", "ALL")
	p.hasNoPreview() // other options need another dry run
	p.press("Dry run")
	p.shows(".deleted", "old")
	p.shows(".changed", "both")
	p.fill("name", taken)
	p.press("Sync now: delete 1 file and replace 1 file")
	p.blames("name", "Choose another name")

	s.write(t, name+"/to/unseen")
	p.fill("name", name)
	p.fill("schedule", "3600s")
	p.press("Sync now: delete 1 file and replace 1 file")
	p.shows(".deleted", "unseen")
	s.wantFiles(t, name, map[string]string{"to/new": "", "to/both": "to/both", "to/unseen": "to/unseen"})

	// A corrected result is checked again after an hour, but not at once.
	s.write(t, name+"/to/later")
	p.do(advanceClock(time.Hour))
	p.press("Sync now: delete 2 files and replace 1 file")
	p.shows(".deleted", "later")
	s.write(t, name+"/to/busy")
	p.press("Sync now: delete 3 files and replace 1 file")
	p.shows(".summary", "Incomplete")
	p.rowShows("sync.not_previewed", "busy")
	s.wantFiles(t, name, map[string]string{"to/new": "from/new", "to/both": "from/both", "to/old": "", "to/unseen": "", "to/busy": "to/busy"})
	created, err := s.Sync(t.Context(), name)
	check(t, err)
	if created.GetEvery().AsDuration() != time.Hour || created.GetOnlyDryRuns() {
		t.Errorf("the sync is %v", created)
	}
}

func TestSyncOfASelectionDeletesNothingElse(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("part")
	s.write(t, name+"/from/a/new", name+"/to/a/old", name+"/to/other")
	p := visit(t, s, "#/files/sync"+s.between(name+"/from", name+"/to")+"&item=a/", inTimeZone("Asia/Tokyo"))
	defer p.do(inTimeZone(""))
	p.fill("deletes", "ALL")
	p.dryRun()
	p.fill("name", name)
	p.fill("schedule", "cron")
	p.fill("cron", "at night")
	p.press("Sync now: delete 1 file")
	p.blames("cron", "")
	p.fill("cron", "0 3 1 1 *")
	p.press("Sync now: delete 1 file")
	p.shows(".summary", "Completed")
	p.shows("main", "Cron 0 3 1 1 *")
	p.shows("main", "Tokyo time")
	p.shows("main", "only 1 selected item")
	created, err := s.Sync(t.Context(), name)
	check(t, err)
	if next := created.GetNextRunTime().AsTime(); next.Hour() != 18 {
		t.Errorf("the next run is at %v", next)
	}
	p.goTo("#/syncs?search=" + name)
	p.shows(".work", "only 1 selected item")
	s.wantFiles(t, name, map[string]string{"to/a/new": "from/a/new", "to/a/old": "", "to/other": "to/other"})
}

// Like cp, a copy keeps a different file. Names are literal, in a file root and in a remote.
func TestCopyASelectionWithOddNames(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("odd")
	from := "a/" + oddName + "/"
	to := "b/" + oddName + "/"
	for _, file := range []string{from + "*", from + "other", from + oddName + "/deep", from + "both", to + "both"} {
		s.write(t, name+"/"+file)
	}
	check(t, os.Chtimes(filepath.Join(s.files, name, to, "both"), time.Time{}, time.Unix(1e9, 0)))
	_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: s.place(name + "/b/").GetUrl()})
	check(t, err)
	p := visit(t, s, "#/files")
	p.fill("from", s.files+"/"+name+"/a")
	p.press("Open the source")
	p.open("from", oddName+"/")
	for _, item := range []string{"*", oddName + "/", "both"} {
		p.press("Select " + item)
	}
	p.open("to", name+":", oddName+"/")
	p.shows("#to", "both")
	p.press("Copy …")
	p.press("Dry run")
	p.shows(".failed", "both") // has the same size on both sides
	p.do(evaluate(`{ const start = %s; start.click(); start.click(); }`, control("Copy now")))
	p.shows(".summary", "Incomplete")
	if runs := value[int](p, `document.querySelectorAll('.runs tbody tr').length`); runs != 1 {
		t.Errorf("a double click has started %d runs", runs)
	}
	s.wantFiles(t, name, map[string]string{
		to + "*": from + "*", to + oddName + "/deep": from + oddName + "/deep", to + "other": "", to + "both": to + "both", from + "*": from + "*",
	})
}

func TestCopyKeepsEmptyFolders(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("empty")
	for _, folder := range []string{"a/empty", "a/other"} {
		check(t, os.MkdirAll(filepath.Join(s.files, name, folder), 0o700))
	}
	check(t, os.Symlink("other", filepath.Join(s.files, name, "a/link")))
	s.write(t, name+"/a/file")
	for _, c := range []struct{ to, items, status, result string }{
		{"all", "", "Completed", "2 files copied"},
		{"one", "&item=empty/", "Completed", "0 files copied"},
		{"gone", "&item=empty/&item=missing/&item=file", "Incomplete", "1 vanished"},
	} {
		t.Run(c.to, func(t *testing.T) {
			to := name + "/" + c.to
			p := visit(t, s, "#/files/copy"+s.between(name+"/a", to)+c.items)
			p.dryRun()
			p.press("Copy now")
			p.shows(".summary", c.status)
			p.shows("main", c.result)
			empty := s.has(to + "/empty")
			other := s.has(to + "/other")
			if !empty || other != (c.items == "") {
				t.Errorf("empty exists: %v, other exists: %v", empty, other)
			}
		})
	}
}

func TestSelectAllAndOpenALink(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("link")
	s.write(t, name+"/A/sibling", name+"/A /file", name+"/A /sub/deep")
	check(t, os.Symlink("sub", filepath.Join(s.files, name, "A /link")))
	p := visit(t, s, "#/files?to="+s.files)
	p.fill("from", s.files+"/"+name+"/A ")
	p.press("Open the source")
	p.shows("#from", "symbolic link")
	p.press("Select all")
	p.shows(".bulk", "2 items selected")
	p.press("Clear selection")
	p.shows(".bulk", "Everything")
	p.open("from", "link")
	p.shows("#from", "deep")
}

func TestNameOfAnObjectIsLiteral(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	for at, want := range map[string]string{"s3://bkt/a#1/%41?b": "%41?b", "https://h/%41?b": "A"} {
		if got := value[string](p, `import('./lib/format.js').then(({ fileName }) => fileName(%q))`, at); got != want {
			t.Errorf("%s is named %s, want %s", at, got, want)
		}
	}
}

func TestMoveAFolder(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("move")
	s.write(t, name+"/a/sub/file", name+"/a/both", name+"/b/both")
	check(t, os.Mkdir(filepath.Join(s.files, name, "a/empty"), 0o700))
	p := visit(t, s, "#/files"+s.between(name+"/b", name+"/a"))
	p.press("Swap sides")
	p.shows("#from", "sub/")
	p.press("Move …")
	p.press("Dry run")
	p.shows(".failed", "both")
	p.shows(".failed", "choose “Replace it”")
	p.shows(".preview", "1 file would be removed from the source")
	p.fill("ifExists", "OVERWRITE")
	p.press("Dry run")
	p.press("Move now: replace 1 file")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"b/sub/file": "a/sub/file", "b/both": "a/both", "a/both": ""})
	if strings.Contains(p.text("main"), "**") {
		t.Error("the page shows a pattern that selects everything")
	}
	for folder, want := range map[string]bool{"a": true, "a/sub": false, "b/empty": true} {
		if s.has(name+"/"+folder) != want {
			t.Errorf("%s exists: %v", folder, !want)
		}
	}
}

func TestMoveIntoASubfolderButNotIntoItself(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("nested")
	s.write(t, name+"/file", name+"/sub/kept")
	p := visit(t, s, "")
	for _, refused := range []string{s.between(name, name), s.between(name, name+"/sub") + "&item=sub/", s.between(name+"/missing", name+"/sub")} {
		p.goTo("#/files/move" + refused)
		p.press("Dry run")
		p.shows("dialog [role=alert]", "")
		p.hasNoPreview()
		p.press("Cancel")
	}
	p.goTo("#/files" + s.between(name, name+"/sub"))
	p.press("Select file")
	p.press("Move …")
	p.press("Cancel") // keeps the selection
	p.fill("to", s.files+"/"+name+"/"+oddName)
	p.press("Move …") // takes the typed place
	p.press("Dry run")
	p.press("Move now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{oddName + "/file": "file", "file": "", "sub/kept": "sub/kept"})
}

func TestMoveASelectionUpAndDown(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("up")
	s.write(t, name+"/a/file", name+"/a/sub/deep", name+"/a/a/file", name+"/other")
	check(t, os.Symlink(".", filepath.Join(s.files, name, "self")))
	_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: s.place(name + "/").GetUrl()})
	check(t, err)
	p := visit(t, s, "")
	for query, advice := range map[string]string{
		s.between(name+"/a", name) + "&item=a/":       "select items that are not named like",
		s.between(name+"/self", name) + "&item=other": "through a symlink",
		s.between(name, name+"/a") + "&item=a/":       "select items that do not contain it",
	} {
		p.goTo("#/files/move" + query)
		p.press("Dry run")
		p.blames("destination", advice)
		p.press("Cancel")
	}
	for _, root := range []string{s.files + "/" + name + "/", name + ":"} {
		for _, move := range []struct{ from, to string }{{"a/", ""}, {"", "a/"}} {
			p.goTo("#/files?from=" + root + move.from)
			p.press("Select file")
			p.press("Select sub/")
			p.fill("to", root+move.to)
			p.press("Move …")
			p.press("Dry run")
			p.press("Move now")
			p.shows(".summary", "Completed")
			s.wantFiles(t, name, map[string]string{
				move.to + "file": "a/file", move.to + "sub/deep": "a/sub/deep", move.from + "file": "", "a/a/file": "a/a/file", "other": "other",
			})
			if s.has(name + "/" + move.from + "sub") {
				t.Errorf("the emptied folder is still in %q", move.from)
			}
		}
	}
}

func TestStartClearsOnlyOwnOldCompletedCopies(t *testing.T) {
	t.Parallel()
	_, ml := newTeamServer(t)
	ml.write(t, "from/file")
	colleague, err := client.New(client.Config{Servers: []string{ml.url}, Token: ml.token(t, "writer")})
	check(t, err)
	const recent = "copy-0000000000000001"
	ofPage := map[string]string{"origin": "godwit-ui"}
	kept := map[string]struct {
		by     *client.Client
		source string
		labels map[string]string
	}{
		recent:                  {ml.Client, "from/", ofPage},
		"copy-0000000000000002": {ml.Client, "missing/", ofPage},
		"copy-0000000000000003": {ml.Client, "from/", nil},
		"copy-0000000000000004": {colleague, "from/", ofPage},
	}
	for name, c := range kept {
		template := &pb.Transfer{Source: ml.place(c.source), Destination: ml.place(name + "/"), Labels: c.labels}
		_, err := c.by.CreateSync(t.Context(), &pb.CreateSyncRequest{Sync: &pb.Sync{Name: name, Template: template}})
		check(t, err)
		ml.runSync(t, name)
	}
	p := visit(t, ml, "?namespace=ml")
	p.signIn(testToken)
	p.shows("main", "model.bin")
	start := func(verb string) string {
		p.goTo("#/files/" + strings.ToLower(verb) + ml.between("from", verb))
		p.shows("dialog h2", "New "+strings.ToLower(verb))
		p.dryRun()
		p.press(verb + " now")
		p.shows(".summary", "Completed")
		return value[string](p, `location.hash.split('/').pop()`)
	}
	old := start("Copy")
	backdate := fmt.Sprintf("for (const s of message.syncs) if (s.name > %q && s.name <= %q) s.finishTime = new Date(0)", recent, old)
	p.do(amend("ListSyncs", backdate), advanceClock(365*24*time.Hour))
	start("Move")
	p.goTo("#/copies")
	p.until(`document.querySelector('[href$=%q]') && !document.querySelector('[href$=%q]')`, recent, old)
	for name := range kept { // they precede old in the order of removal
		_, err := ml.Sync(t.Context(), name)
		check(t, err)
	}
}

func TestCanceledDryRunIsNoResult(t *testing.T) {
	t.Parallel()
	silent := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-t.Context().Done() }))
	t.Cleanup(silent.Close)
	s := sharedServer(t)
	p := visit(t, s, "#/files/copy?from="+silent.URL+"&to="+s.files+"/"+unique("canceled"))
	p.do(amend("CreateSync", "window.draft = message.name"))
	p.press("Dry run")
	p.until(`window.draft`)
	_, err := s.CancelSync(t.Context(), value[string](p, `window.draft`))
	check(t, err)
	p.shows("dialog [role=alert]", "stopped before it finished")
	p.hasNoPreview()
}

// A failure holds back the deletions of one run only, so the user must see them.
func TestDryRunWithAFailureShowsDeletions(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("held")
	s.write(t, name+"/from/both", name+"/to/both", name+"/to/old")
	p := visit(t, s, "#/files/sync"+s.between(name+"/from", name+"/to"))
	p.fill("ifExists", "FAIL")
	p.fill("deletes", "ALL")
	p.press("Dry run")
	p.shows(".failed", "both")
	p.shows(".deleted", "old")
}

func TestPageJoinsPathsAsTheServerDoes(t *testing.T) {
	t.Parallel()
	p := visit(t, sharedServer(t), "")
	const name = "a #%41?ü"
	for _, scheme := range place.Schemes() {
		if scheme.IsLocal() { // the server escapes fewer characters, to the same effect
			continue
		}
		folder := scheme.Prefix() + "host/"
		got := value[string](p, `import('./lib/places.js').then(({ below }) => below(%q, %q))`, folder, name)
		if want := place.BelowURL(folder, name); got != want {
			t.Errorf("the page has %s, the server %s", got, want)
		}
	}
}

func TestBrowseALargeFolderBesideAFailure(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("large")
	for n := range 201 {
		s.write(t, fmt.Sprintf("%s/many/f%03d", name, n))
	}
	p := visit(t, s, "#/files?to="+nowhere+"&from="+s.files+"/"+name)
	p.shows("#to [role=alert]", "")
	p.shows("#from", "many/")
	p.tabTo("many/")
	p.do(chromedp.KeyEvent(kb.Enter))
	p.shows("#from", "f199")
	p.tabTo("Select f000")
	p.do(chromedp.KeyEvent(" "))
	p.press("Next")
	p.press("Select f200")
	p.shows(".bulk", "2 items selected")
	p.press("Previous")
	p.until(`%s?.checked`, control("Select f000"))
	for _, text := range []string{"many/", name + "/", "file root"} {
		p.press("Up from the source")
		p.shows("#from", text)
	}
	p.fill("to", s.files+"/"+name+"/new")
	p.press("Open the destination")
	p.shows("#to", "does not exist yet")
	p.fill("from", "http://bob:secret@127.0.0.1:1/")
	p.press("Open the source")
	p.shows(".outcome.bad", "Add a remote")
}

func TestAddOffersPlacesAndRecognizesAFolder(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("offered")
	folder := folderServer(t, nil, name).GetUrl()
	_, err := s.CreateRemote(t.Context(), &pb.Remote{Name: name, Url: s.place(name + "-remote/").GetUrl()})
	check(t, err)
	p := visit(t, s, "#/add")
	for _, offered := range []string{s.files + "/", name + ":"} {
		p.fill("urls", folder+"a%2F"+name)
		p.press("Browse for the destination")
		if value[string](p, `document.querySelector('[name=destination]').value`) != "" {
			p.press("Up")
		}
		p.pick(offered)
		p.press("Download")
		p.shows(".badge", "Completed")
		p.press("New")
	}
	p.fill("urls", folder)
	p.fill("destination", name+":all")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, "", map[string]string{name: name, name + "-remote/" + name: name, name + "-remote/all/" + name: name})
}

func TestPreviewKeepsSpacesInNames(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("spaces")
	s.write(t, name+"/from/a  b", name+"/to/a  b")
	p := visit(t, s, "#/files")
	p.open("from", s.files+"/", name+"/", "from/")
	p.shows("#from", "a  b")
	p.open("to", s.files+"/", name+"/", "to/")
	p.shows("#to", "a  b")
	p.press("Select all")
	p.press("Sync …")
	p.shows(".names", "a  b")
	p.press("Dry run")
	p.shows(".changed", "a  b")
}

// wantNames waits until the source pane has these rows, in this order.
func (p *tab) wantNames(names ...string) {
	p.t.Helper()
	p.until(`[...document.querySelectorAll('#from .entry')].map((e) => e.innerText).join() === %q`, strings.Join(names, ","))
}

func TestSortAndFilterAFolder(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("sorted")
	s.write(t, name+"/z/file")
	for age, file := range []string{"Scan-10", "scan-2", "notes", "scan-1000"} {
		s.write(t, name+"/"+file)
		check(t, os.Chtimes(filepath.Join(s.files, name, file), time.Time{}, time.Unix(1e9-int64(age), 0)))
	}
	p := visit(t, s, "#/files"+s.between(name, name+"/z"))
	p.wantNames("z/", "notes", "scan-2", "Scan-10", "scan-1000")
	p.press("Sort the source by size") // A longer name makes a larger file.
	p.wantNames("z/", "scan-1000", "Scan-10", "scan-2", "notes")
	p.press("Sort the source by modified")
	p.wantNames("z/", "Scan-10", "scan-2", "notes", "scan-1000")
	p.press("Sort the source by modified")
	p.wantNames("z/", "scan-1000", "notes", "scan-2", "Scan-10")
	// Some systems have only a wide font.
	p.do(chromedp.EmulateViewport(390, 768), evaluate(`document.body.style.fontFamily = 'DejaVu Sans'`))
	const clipped = `[...document.querySelectorAll('.pane, .entries, .entries td')].filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.outerHTML)`
	for _, element := range value[[]string](p, clipped) {
		t.Errorf("on a phone, this element is clipped: %s", element)
	}
	p.pictures("sorted")
	p.fill("fromFilter", "SCAN-1")
	p.wantNames("scan-1000", "Scan-10")
	p.shows(".bulk", "including filtered items")
	p.press("Select these 2")
	p.press("Copy …")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"z/Scan-10": "Scan-10", "z/scan-1000": "scan-1000", "z/scan-2": ""})
}

func TestPartlyLoadedFolderSaysSo(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	names := make([]string, 5002)
	for n := range names {
		names[n] = fmt.Sprintf("f%04d", n)
	}
	p := visit(t, s, "#/files?from="+folderServer(t, nil, names...).GetUrl())
	p.shows("#from .partial", "Only a part of this folder is loaded")
	p.fill("fromFilter", "f5001")
	p.shows("#from", "None of the loaded names matches")
	p.fill("fromName", "f5000")
	p.do(evaluate(`document.querySelector('[name=fromName]').focus()`), chromedp.KeyEvent(kb.Enter))
	p.wantNames("f5001")
	p.shows("#from .partial", "2 names from “f5000” on")
	p.press("Back to the first name")
	p.press("Load more")
	p.wantNames("f5001")
	p.until(`!document.querySelector('.partial')`)
}
