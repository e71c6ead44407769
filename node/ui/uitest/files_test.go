package uitest

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	pb "godwit/protos/godwit/v1"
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

func TestCreatePreviewAndRunASync(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("nightly")
	s.write(t, name+"/from/new", name+"/from/both", name+"/to/both", name+"/to/old")
	taken := unique("taken")
	s.createSync(t, &pb.Sync{Name: taken}, s.place(name+"/from/"))
	p := visit(t, s, "#/syncs")
	p.press("New sync")
	p.open("from", s.files+"/", name+"/", "from/")
	p.shows("#from", "both")
	p.open("to", s.files+"/", name+"/", "to/")
	p.shows("#to", "both")
	p.press("Sync …")
	p.press("Dry run")
	p.shows(".preview", "1 other file at the destination would stay")

	p.fill("deletes", "ALL")
	p.wantControls(".preview") // other options need another dry run
	p.press("Dry run")
	p.shows(".deleted", "old")
	p.shows(".changed", "both")
	p.fill("name", taken)
	p.press("Sync now: delete 1 file and replace 1 file")
	p.shows(".preview", "Choose another name")

	s.write(t, name+"/to/unseen")
	p.fill("name", name)
	p.fill("schedule", "3600s")
	p.press("Sync now: delete 1 file and replace 1 file")
	p.shows(".deleted", "unseen")
	s.wantFiles(t, name, map[string]string{"to/new": "", "to/both": "to/both", "to/unseen": "to/unseen"})

	p.press("Sync now: delete 2 files and replace 1 file")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"to/new": "from/new", "to/both": "from/both", "to/old": "", "to/unseen": ""})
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
	p := visit(t, s, "#/files/sync"+s.between(name+"/from", name+"/to")+"&item=a/")
	p.fill("deletes", "ALL")
	p.press("Dry run")
	p.fill("name", name)
	p.fill("schedule", "cron")
	p.fill("cron", "at night")
	p.press("Sync now: delete 1 file")
	p.shows(".preview [role=alert]", "")
	p.fill("cron", "0 3 1 1 *")
	p.press("Sync now: delete 1 file")
	p.shows(".summary", "Completed")
	p.shows("main", "cron 0 3 1 1 *")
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
	p.shows(".preview", "1 file would be removed from the source")
	p.fill("ifExists", "OVERWRITE")
	p.press("Dry run")
	p.press("Move now: replace 1 file")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{"b/sub/file": "a/sub/file", "b/both": "a/both", "a/both": ""})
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
		p.until(`!document.querySelector('.preview [role=alert]')`)
		p.press("Dry run")
		p.shows(".preview [role=alert]", "")
		p.wantControls(".preview")
	}
	p.goTo("#/files" + s.between(name, name+"/sub"))
	p.press("Select file")
	p.press("Move …")
	p.press("Back to the files") // keeps the selection
	p.fill("to", s.files+"/"+name+"/"+oddName)
	p.press("Move …") // opens the typed place
	p.shows("#to", "does not exist yet")
	p.press("Move …")
	p.press("Dry run")
	p.press("Move now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, name, map[string]string{oddName + "/file": "file", "file": "", "sub/kept": "sub/kept"})
}

func TestStartClearsOnlyOldCompletedCopies(t *testing.T) {
	t.Parallel()
	s := newServer(t, "n1")
	s.write(t, "from/file")
	const old, recent, failed = "copy-000000000000000a", "copy-000000000000000b", "copy-000000000000000c"
	for name, source := range map[string]string{old: "from/", recent: "from/", failed: "missing/", "sync-000000000000000d": "from/"} {
		s.createSync(t, &pb.Sync{Name: name}, s.place(source))
		s.runSync(t, name)
	}
	p := visit(t, s, "#/files/copy"+s.between("from", "to"))
	p.do(amend("ListSyncs", fmt.Sprintf("for (const s of message.syncs) if (s.name !== %q) s.finishTime = new Date(0)", recent)))
	p.press("Dry run")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	p.goTo("#/syncs?show=once")
	p.until(`%s && !%s`, control("One-off 4"), control(old))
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
	p.do(chromedp.KeyEvent(kb.Tab), chromedp.KeyEvent(" "))
	p.press("Next")
	p.press("Select f200")
	p.shows(".bulk", "2 items selected")
	p.press("Previous")
	p.until(`%s?.checked`, control("Select f000"))
	for _, text := range []string{"many/", name + "/", "file root"} {
		p.press("Up from the source")
		p.shows("#from", text)
	}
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
	for _, place := range []string{s.files + "/", name + ":"} {
		p.fill("urls", folder+"a%2F"+name)
		p.press(place)
		p.press("Download")
		p.shows(".badge", "Completed")
		p.press("Add")
	}
	p.fill("urls", folder)
	p.fill("destination", name+":all")
	p.press("Download")
	p.press("Copy the files in the folder")
	p.press("Dry run")
	p.press("Copy now")
	p.shows(".summary", "Completed")
	s.wantFiles(t, "", map[string]string{"a_" + name: name, name + "-remote/a_" + name: name, name + "-remote/all/" + name: name})
}
