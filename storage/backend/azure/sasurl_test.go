package azure

import (
	"strings"
	"testing"

	"godwit/storage/backend/account"
	"godwit/transfer/sasurl"
)

// signedURLs has "container:path" for each URL of Blob Storage.
var signedURLs = map[string]string{
	"https://shop.blob.example/box/a%20b/?sr=c&sig=x":      "box:a b/",
	"https://shop.dfs.core.example/box/d?sr=d&sig=x":       "box:d",
	"https://shop.blob.example/?ss=bf&srt=sco&sig=x":       ":",
	"http://127.0.0.1:1/shop/box/f?sr=b&sig=x":             "box:f",
	"https://shop.blob.example/box/f?sr=b&sig=x&comp=page": "",
	"https://shop.file.core.example/s/f?ss=bf&srt=o&sig=x": "",
	"https://flow.example/invoke?sp=run&sv=1.0&sig=x":      "",
	"https://shop.blob.example/box?sr=c":                   "",
	"az://box/f?sr=c&sig=x":                                "",
}

// The advice for a SAS URL is to make it the secret of a remote.
func TestSignedURLsAreSecrets(t *testing.T) {
	for text, want := range signedURLs {
		got := ""
		if u, ok := sasurl.Parse(text); ok {
			got = u.Container + ":" + u.Path
			must(t, errorOf(complete(account.Settings{Secret: text})))
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestContainerAsFolder(t *testing.T) {
	for _, pattern := range []string{ // a bar stands for the added slash
		"https://shop.blob.example/box|?sr=c&sig=x",
		"http://127.0.0.1:1/shop/box|?ss=b&srt=o&sig=x",
		"https://shop.blob.example/box/?sr=c&sig=x",
		"https://shop.blob.example/box/f?sr=c&sig=x",
		"https://shop.blob.example/in-root?sr=b&sig=x",
		"https://shop.blob.example/in-root.txt?sr=c&sig=x",
		"https://cdn.example/f?sr=c&sig=x",
	} {
		if got := sasurl.ContainerAsFolder(strings.ReplaceAll(pattern, "|", "")); got != strings.ReplaceAll(pattern, "|", "/") {
			t.Errorf("%s: got %s", pattern, got)
		}
	}
}

func FuzzSignedURL(f *testing.F) {
	for text := range signedURLs {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		u, ok := sasurl.Parse(text)
		other, _ := sasurl.Parse(text + "&sig=other")
		if ok && (u.Advice() != other.Advice() || strings.ContainsAny(u.Advice(), "\n\x1b")) {
			t.Errorf("the advice has the query or a control character: %q", other.Advice())
		}
	})
}
