//go:build integration

package uitest

import (
	"bytes"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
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

// A proxy holds back the second half of the file.
func TestUploadShowsItsProgress(t *testing.T) {
	t.Parallel()
	const size = 64 << 20 // more than the buffers of the connections hold
	s := sharedServer(t)
	name := unique("large")
	target, err := url.Parse(s.url)
	check(t, err)
	released := make(chan struct{})
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ErrorLog = log.New(io.Discard, "", 0) // the browser aborts its streams
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			var half bytes.Buffer
			_, _ = io.CopyN(&half, r.Body, size/2)
			select {
			case <-released:
			case <-t.Context().Done():
			}
			r.Body = io.NopCloser(io.MultiReader(&half, r.Body))
		}
		forward.ServeHTTP(w, r)
	}))
	// Linux can grow a receive buffer to 32 MiB, which would take the other half of the file.
	proxy.Config.ConnState = func(conn net.Conn, state http.ConnState) {
		if tcp, ok := conn.(*net.TCPConn); ok && state == http.StateNew {
			if err := tcp.SetReadBuffer(1 << 20); err != nil {
				t.Error(err)
			}
		}
	}
	proxy.Start()
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
	})
	p := visit(t, &server{url: proxy.URL}, "#/activity?search="+name)
	p.press("New")
	p.fill("destination", s.files+"/"+name)
	p.do(evaluate(`{
		const dataTransfer = new DataTransfer();
		dataTransfer.items.add(new File([new Uint8Array(%d)], %q));
		document.querySelector('dialog').dispatchEvent(new DragEvent('drop', { dataTransfer }));
	}`, size, name))
	p.press("Upload")
	p.until(`/[4-9]\d%% of 64.0 MiB/.test(document.querySelector('dialog footer').innerText)`)
	p.pictures("uploading")
	p.press("Continue in the background")
	p.until(`document.querySelector('.running-rows progress')?.position >= 0.4`)
	p.pictures("uploading-row")
	p.press(name)
	p.shows(".head .badge", "Uploading")
	p.until(`parseInt(document.querySelector('.figures dd')?.innerText) >= 40`)
	p.wantControls(".head .buttons", "Edit", "Cancel")
	close(released)
	p.shows(".head .badge", "Completed")
}
