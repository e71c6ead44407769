//go:build integration

package uitest

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// silentWAV returns a second of sound with 8,000 samples of 8 bits.
func silentWAV() []byte {
	const samples = 8000
	wav := binary.LittleEndian.AppendUint32([]byte("RIFF"), 36+samples)
	wav = append(wav, "WAVEfmt "...)
	for _, field := range []uint32{16, 1<<16 | 1, samples, samples, 8<<16 | 1} {
		wav = binary.LittleEndian.AppendUint32(wav, field)
	}
	wav = binary.LittleEndian.AppendUint32(append(wav, "data"...), samples)
	return append(wav, bytes.Repeat([]byte{128}, samples)...)
}

// embeds is the expression for whether an element with a tag name can load a URL.
const embeds = `new Promise((resolve) => {
	const element = document.createElement(%q);
	element.onload = element.onloadedmetadata = () => resolve(true);
	element.onerror = () => resolve(false);
	element.src = %q;
})`

func TestSignedLinksInABrowser(t *testing.T) {
	t.Parallel()
	s := sharedServer(t)
	const script = `<script>document.documentElement.setAttribute('ran', '')</script>`
	files := map[string][]byte{
		"/":          []byte("<p>An application"),
		"/talk.wav":  silentWAV(),
		"/page.html": []byte("<p>A page" + script),
		"/logo.svg":  []byte(`<svg xmlns="http://www.w3.org/2000/svg" width="1" height="1">` + script + `</svg>`),
	}
	application := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, r.URL.Path, time.Time{}, bytes.NewReader(files[r.URL.Path]))
	}))
	t.Cleanup(application.Close)
	links := func(path string) (signed, unsigned string) {
		id := unique("signed")
		s.download(t, id, application.URL+path, id)
		signed, _, err := s.LinkContent(t.Context(), id, time.Hour)
		check(t, err)
		return signed, s.url + "/v1/transfers/" + id + "/content"
	}
	w, err := browser.take()
	check(t, err)
	t.Cleanup(func() { browser.release(w) })
	p := &tab{t: t, ctx: w.ctx}

	p.do(chromedp.Navigate(application.URL))
	for tag, path := range map[string]string{"audio": "/talk.wav", "video": "/talk.wav", "img": "/logo.svg"} {
		signed, unsigned := links(path)
		if !value[bool](p, embeds, tag, signed) {
			t.Errorf("<%s> of another origin cannot load a signed link", tag)
		}
		if value[bool](p, embeds, tag, unsigned) {
			t.Errorf("<%s> of another origin loads content without a signature", tag)
		}
	}

	sound, _ := links("/talk.wav")
	p.do(chromedp.Navigate(sound))
	// Timers do not run in a sandbox, so the test polls.
	for deadline := time.Now().Add(waitTimeout); !value[bool](p, `document.querySelector('video')?.readyState > 0`); {
		if time.Now().After(deadline) {
			t.Fatal("a signed link does not play in a tab")
		}
	}

	for _, path := range []string{"/page.html", "/logo.svg"} {
		signed, unsigned := links(path)
		for url, want := range map[string]bool{application.URL + path: true, signed: false, unsigned: false} {
			p.do(chromedp.Navigate(url))
			if ran := value[bool](p, `document.documentElement.hasAttribute('ran')`); ran != want {
				t.Errorf("the script in %s ran: %t, want %t", url, ran, want)
			}
		}
	}
	p.do(chromedp.Navigate(application.URL)) // release clears the storage, which a sandbox forbids
}
