package transfer

import (
	"cmp"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A destination URL with a fragment is refused, however it is set. A source URL may have a
// fragment.
func TestTargetsAreNotCutShort(t *testing.T) {
	c := Context{Now: time.Unix(1, 0)}
	for url, good := range map[string]bool{
		"http://h/report#7.pdf": false, "http://h/report#": false, "http://h/a?b=c#d": false, "http://h/what?.pdf": false, "http://h/why?not.tar": false,
		"http://h/report%237.pdf": true, "http://h/what%3F.pdf": true, "http://h/f?uploads": true, "http://h/f?v1.2": true, "http://h/f?a.pdf&": true,
		"http://h/f?name=a.pdf": true, "http://h/f?http://x/a.pdf": true, "http://h/f?x.eyJhbGciOi": true, "http://h/a.pdf": true,
	} {
		spec, err := request.Normalize(request.Spec{ID: "a", Direction: request.Upload, Source: place.EndAt("file:///d/x"), Destination: place.EndAt(url), Size: content.UnknownSize})
		if (err == nil) != good || (err == nil && spec.Destination.URL() != url) {
			t.Errorf("Normalize of an upload to %s = %s, %v; want it accepted unchanged: %t", url, spec.Destination.URL(), err, good)
		}
		upload := State{Spec: request.Spec{Direction: request.Upload, Destination: place.EndAt("http://h/")}, Phase: PhasePaused, Pauses: []PauseReason{PauseRecoverableError}, Resolving: true}
		canonical, _ := place.NormalizeURL(url, "url")
		source, _ := place.NormalizeReplacement(url, "url")
		if _, _, err := Apply(upload, Update{Source: &source}, c); (err == nil) != good {
			t.Errorf("update to %s: %v", url, err)
		}
		if s, _, _ := Apply(upload, Resolved{Found: true, Source: &source}, c); (s.Phase == PhaseQueued) != good {
			t.Errorf("resolved to %s: %s", url, s.Phase)
		}
		download := State{Spec: request.Spec{Source: place.EndAt("http://h/")}, Phase: PhasePaused, Pauses: []PauseReason{PauseApplication}}
		if s, _, err := Apply(download, Update{Source: &source}, c); err != nil || s.Spec.Source.URL() != canonical {
			t.Errorf("a download from %s: %v, %s", url, err, s.Spec.Source.URL())
		}
	}
}

// Every URL that is valid for a new transfer can also be set later, by a user or by a resolver.
func TestNewURLsOfEveryScheme(t *testing.T) {
	download := request.Spec{Direction: request.Download, Source: place.EndAt("http://h/a"), Destination: place.EndAt("file:///d/a")}
	upload := request.Spec{Direction: request.Upload, Source: place.EndAt("file:///d/a"), Destination: place.EndAt("http://h/a")}
	withHeader := download
	spooled := download
	withHeader.Server().Headers = []place.Header{{Name: "Accept", Value: "x"}}
	spooled.Outgoing.Spooled = true
	for _, c := range []struct {
		spec      request.Spec
		url, want string // want is "" for a refusal
	}{
		{download, "SFTP://h:22/a#1", "sftp://h/a%231"},
		{download, "ftpes://h/a", "ftps://h:21/a"},
		{download, "s3://bucket/a#1", "s3://bucket/a#1"},
		{download, "file:///s/a%20b%2541", "file:///s/a b%2541"},
		{download, "file:///d/a", ""},
		{download, "ftp://h/folder/", ""},
		{download, "s3://bucket", ""},
		{withHeader, "sftp://h/a", ""},
		{spooled, "file:///s/a", ""},
		{upload, "sftp://h/a", "sftp://h/a"},
		{upload, "s3://bucket/a", ""},
	} {
		url, e := place.NormalizeReplacement(c.url, "url")
		if e != nil {
			t.Fatalf("NormalizeReplacement(%q): %v, want no error", c.url, e)
		}
		paused := State{Spec: c.spec, Phase: PhasePaused, Pauses: []PauseReason{PauseRecoverableError}, Resolving: true}
		for _, ev := range []Event{Update{Source: &url}, Resolved{Found: true, Source: &url}} {
			s, _, err := Apply(paused, ev, Context{Now: time.Unix(1, 0)})
			if got := s.Spec.Server().URL(); got != cmp.Or(c.want, "http://h/a") {
				t.Errorf("%T with %s: the URL is %s, %v", ev, c.url, got, err)
			}
		}
	}
}
