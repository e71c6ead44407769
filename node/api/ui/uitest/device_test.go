//go:build integration

package uitest

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
)

// download presses a button that saves a file, and returns the folder of the file. It works once in a tab.
func (p *tab) download(button string) string {
	p.t.Helper()
	folder := p.t.TempDir()
	p.do(command(cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{
		Behavior: cdpbrowser.SetDownloadBehaviorBehaviorAllow, DownloadPath: folder, EventsEnabled: new(true),
		BrowserContextID: chromedp.FromContext(p.ctx).BrowserContextID,
	}))
	p.press(button)
	select {
	case <-p.downloaded:
	case <-time.After(waitTimeout):
		p.t.Fatalf("the browser has saved nothing\n%s", p.text("body"))
	}
	return folder
}

// save returns the content of a file in a pane.
func (p *tab) save(name string) string {
	p.t.Helper()
	content, err := os.ReadFile(filepath.Join(p.download("Download "+name), name))
	check(p.t, err)
	return string(content)
}

// upload chooses files for the source pane. Their content is "uploaded", except for one named "empty".
func (p *tab) upload(names ...string) {
	p.t.Helper()
	p.until(`%s !== undefined`, control("Upload into the source"))
	p.do(evaluate(`window.chosen = new DataTransfer()`))
	for _, name := range names {
		p.do(evaluate(`chosen.items.add(new File([%q === 'empty' ? '' : 'uploaded'], %[1]q))`, name))
	}
	p.do(evaluate(`Object.assign(document.querySelector('#from [type=file]'), { files: chosen.files }).dispatchEvent(new Event('change'))`))
}

func TestUploadReplacesOnlyWhatItHasShown(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	name := unique("upload")
	const fresh = "50% #1 ü.txt"
	s.write(t, name+"/shown", name+"/changed")
	p := visit(t, s, "#/files"+s.between(name, name+"/sub"))
	p.upload("shown", "changed", "unseen", "empty", fresh)
	p.shows("dialog", "shown")
	s.write(t, name+"/unseen")
	check(t, os.WriteFile(filepath.Join(s.files, name, "changed"), []byte("newer"), 0o600))
	p.press("Replace 2 files")
	p.shows("dialog", "Uploaded 3 of 5")
	p.press("Close")
	p.shows("#from", "empty")
	s.wantFiles(t, name, map[string]string{"shown": "uploaded", fresh: "uploaded", "changed": "newer", "unseen": "unseen"})
	if got := p.save(fresh); got != "uploaded" {
		t.Errorf("the saved file has %q", got)
	}
	p.pictures("upload")
	p.goTo("#/transfers?search=" + name)
	p.press(fresh)
	p.shows("h1", fresh)
}
