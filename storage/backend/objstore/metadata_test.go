package objstore

import "testing"

func TestContentTypeFor(t *testing.T) {
	for _, c := range []struct{ name, reported, want string }{
		{"site/app.webmanifest", "", "application/manifest+json"},
		{"APP.WEBMANIFEST", "", "application/manifest+json"},
		{"app.webmanifest", "application/json", "application/json"},
		{"live/0001.ts", "", "video/mp2t"},
		{"film.webm", "", "video/webm"},
		{"logo.png", "", "image/png"},
		{"webmanifest", "", ""},
	} {
		if got := ContentTypeFor(c.name, c.reported); got != c.want {
			t.Errorf("ContentTypeFor(%q, %q) = %q, want %q", c.name, c.reported, got, c.want)
		}
	}
}
