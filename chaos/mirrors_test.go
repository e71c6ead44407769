//go:build integration

package chaos

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"godwit/client"
	"godwit/internal/faulttest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// deadURL is the URL of an origin that is gone.
func deadURL(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	return "http://" + l.Addr().String() + "/f"
}

// TestMirrors loses the first source before and in the middle of a download. A
// mirror takes over with the same content; different content is never joined.
func TestMirrors(t *testing.T) {
	t.Parallel()
	origin := func(t *testing.T, seed uint64) *webtest.Origin {
		return webtest.New(t, webtest.Options{Size: contentSize, Seed: seed})
	}
	// dies stops an origin when half of its content has been served.
	dies := func(t *testing.T, o *webtest.Origin) {
		faulttest.AllowMisses(t) // with several connections, either fault may stop the download first
		o.Set(func(b *webtest.Behavior) {
			b.CutAt = contentSize / 2
			b.CutTimes = webtest.Always
		})
		o.When(contentSize/2, func() {
			o.Set(func(b *webtest.Behavior) {
				b.Status = 503
				b.StatusTimes = webtest.Always
			})
		})
	}
	for kind, make := range destinations {
		t.Run("first is dead/"+kind, func(t *testing.T) {
			t.Parallel()
			second := origin(t, 1)
			dest := make(t)
			judge(t, fetch(t, dest, deadURL(t), "--mirror", second.URL("/f")), "")
			dest.holds(t, second.Content())
		})
		t.Run("first refuses/"+kind, func(t *testing.T) {
			t.Parallel()
			first := origin(t, 1)
			second := origin(t, 1)
			dest := make(t)
			first.Set(func(b *webtest.Behavior) {
				b.Status = 404
				b.StatusTimes = webtest.Always
			})
			judge(t, fetch(t, dest, first.URL("/f"), "--mirror", second.URL("/f")), "")
			dest.holds(t, second.Content())
		})
		t.Run("first dies/"+kind, func(t *testing.T) {
			t.Parallel()
			first := origin(t, 1)
			second := origin(t, 1)
			dest := make(t)
			dies(t, first)
			judge(t, fetch(t, dest, first.URL("/f"), "--mirror", second.URL("/f")), "")
			dest.holds(t, second.Content())
			if served := first.BytesServed() + second.BytesServed(); served > contentSize+inFlight {
				t.Errorf("%d bytes were served", served)
			}
		})
		t.Run("first dies and the mirror has other content/"+kind, func(t *testing.T) {
			t.Parallel()
			first := origin(t, 1)
			second := origin(t, 2)
			dest := make(t)
			dies(t, first)
			got := fetch(t, dest, first.URL("/f"), "--mirror", second.URL("/f"), "--retries", "2")
			if got.code == 0 { // nothing was stored yet, so all of it is the mirror's
				dest.holds(t, second.Content())
				return
			}
			if code, _ := got.failure(); !slices.Contains([]string{"http.unavailable", "source.changed", "net.reset"}, code) {
				t.Errorf("exit %d: %s", got.code, got.stderr)
			}
			dest.unpublished(t)
		})
		t.Run("other tag and the right digest/"+kind, func(t *testing.T) {
			t.Parallel()
			first := origin(t, 1)
			second := origin(t, 1)
			dest := make(t)
			first.Set(func(b *webtest.Behavior) { b.ETag = webtest.ETagWeak })
			dies(t, first)
			judge(t, fetch(t, dest, first.URL("/f"), "--mirror", second.URL("/f"), "--checksum", "sha256:"+second.SHA256()), "")
			dest.holds(t, second.Content())
			if served := first.BytesServed() + second.BytesServed(); served > contentSize+inFlight {
				t.Errorf("%d bytes were served", served)
			}
		})
		t.Run("other content and the digest of the first/"+kind, func(t *testing.T) {
			t.Parallel()
			first := origin(t, 1)
			second := origin(t, 2)
			dest := make(t)
			dies(t, first)
			got := fetch(t, dest, first.URL("/f"), "--mirror", second.URL("/f"), "--retries", "4", "--checksum", "sha256:"+first.SHA256())
			judge(t, got, "checksum.mismatch")
			dest.empty(t)
		})
	}
}

// TestRedirects redirects a download to a different origin. The content arrives, and no credentials
// are sent to that origin.
func TestRedirects(t *testing.T) {
	t.Parallel()
	first := webtest.New(t, webtest.Options{Size: contentSize, Seed: 1})
	second := webtest.New(t, webtest.Options{Size: contentSize, Seed: 1})
	first.Redirect("/f", 302, second.URL("/f?signed=1"))
	first.Redirect("/same", 307, "/g")
	first.Redirect("/loop", 302, "/loop")
	first.Redirect("/file", 302, "file:///etc/hosts")
	first.Redirect("/none", 302, "")
	secrets := []string{"-H", "Authorization: Bearer " + canary, "-H", "X-Api-Key: " + canary, "-H", "Cookie: a=" + canary}
	dest := toFile(t)
	judge(t, fetch(t, dest, first.URL("/f?sig="+canary), secrets...), "")
	dest.holds(t, second.Content())
	for _, r := range second.Requests() {
		for name, values := range r.Header {
			if strings.Contains(strings.Join(values, " "), canary) || name == "Referer" {
				t.Errorf("%s was sent to another origin", name)
			}
		}
	}
	for _, r := range first.Requests() {
		if r.Header.Get("X-Api-Key") != canary || r.Header.Get("Authorization") != "Bearer "+canary || r.Query != "sig="+canary {
			t.Errorf("the first origin got %v %s", r.Header, r.Query)
		}
	}
	dest = toFile(t)
	judge(t, fetch(t, dest, first.URL("/same"), secrets...), "")
	dest.holds(t, first.Content())
	for path, code := range map[string]string{"/loop": "redirect.too_many", "/file": "redirect.scheme", "/none": "redirect.invalid"} {
		dest := toFile(t)
		judge(t, fetch(t, dest, first.URL(path)), code)
		dest.empty(t)
	}
}

// TestDeniedNetwork checks that a server connects to no denied address, however the address is
// supplied. The test uses another address of this machine.
func TestDeniedNetwork(t *testing.T) {
	t.Parallel()
	denied, err := webtest.Start(webtest.Options{Size: 1, Addr: "127.0.0.2:0"})
	if err != nil {
		t.Skipf("all of 127.0.0.0/8 must be this machine, as on Linux: %v", err)
	}
	t.Cleanup(denied.Close)
	allowed := webtest.New(t, webtest.Options{Size: 1})
	allowed.Redirect("/moved", 302, denied.URL("/f"))
	s := serve(t, nil)
	source := s.file("source")
	if err := os.WriteFile(source, []byte("x"), 0o600); err != nil {
		t.Fatal(err)
	}
	upload := download("upload", "", "")
	upload.Direction = pb.Transfer_UPLOAD
	upload.Source.Url = "file://" + source
	upload.Destination.Url = denied.URL("/f")
	for _, transfer := range []*pb.Transfer{
		download("download", denied.URL("/f"), s.file("f")),
		download("redirect", allowed.URL("/moved"), s.file("g")),
		upload,
	} {
		_, err := s.Create(t.Context(), transfer, true)
		code := client.CodeOf(err)
		if err == nil {
			code = s.ended(transfer.GetId()).GetError().GetCode()
		}
		if code != "egress.denied" {
			t.Errorf("transfer %s has the error code %q, want egress.denied", transfer.GetId(), code)
		}
	}
	if total, _ := denied.Connections(); total > 0 {
		t.Errorf("%d connections were made", total)
	}
}
