package place_test

import (
	"strings"
	"testing"

	"godwit/transfer/place"
)

func TestParse(t *testing.T) {
	for _, c := range []struct {
		raw, url, host, path, folder string
	}{
		{"FILE:///a//b/./c", "file:///a/b/c", "", "/a/b/c", "file:///a/b/c/"},
		{"file:///a/b/.", "file:///a/b/", "", "/a/b/", ""},
		{"file:///", "file:///", "", "/", ""},
		{"s3://bucket", "s3://bucket/", "bucket", "", ""},
		{"S3://bucket/a%20b?c", "s3://bucket/a%20b?c", "bucket", "a%20b?c", "s3://bucket/a%20b?c/"},
		{"http://Host:80/a%20b?x=/", "http://host/a%20b?x=/", "host", "/a b", "http://host/a%20b/?x=/"},
		{"https://host:444", "https://host:444/", "host:444", "/", ""},
		{"sftp://host/~", "sftp://host/~/", "host", "/~/", ""},
		{"sftp://host/a?b", "sftp://host/a%3Fb", "host", "/a?b", "sftp://host/a%3Fb/"},
		{"ftpes://host/pub/", "ftps://host:21/pub/", "host:21", "/pub/", ""},
	} {
		l, err := place.Parse(c.raw, "url")
		if err != nil || l.URL() != c.url || l.Host() != c.host || l.Path() != c.path || l.IsFolder() != (c.folder == "") {
			t.Errorf("Parse(%q) = %q, host %q, path %q, folder %t, %v", c.raw, l.URL(), l.Host(), l.Path(), l.IsFolder(), err)
		}
		if c.folder == "" {
			c.folder = c.url
		}
		if l, err := place.ParseFolder(c.raw, "url"); err != nil || l.URL() != c.folder {
			t.Errorf("ParseFolder(%q) = %q, %v; want %q", c.raw, l.URL(), err, c.folder)
		}
	}
	if _, err := place.Parse("gopher://host/a", "url"); err == nil || !strings.Contains(err.Message, "sftp://") {
		t.Errorf("the error for an unknown scheme does not name the known ones: %v", err)
	}
}

func TestNamesBelowAFolderKeepTheirMeaning(t *testing.T) {
	for _, scheme := range place.Schemes() {
		host := "host"
		if scheme.IsLocal() {
			host = ""
		}
		folder, err := place.ParseFolder(scheme.Name+"://"+host+"/dir", "url")
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"a b", "a%20b", "100%", "%%41%2", "sub/ü?#.txt", "a;type=i"} {
			if l, err := place.Parse(place.BelowURL(folder.URL(), name), "url"); err != nil || l.Path() != folder.Path()+name {
				t.Errorf("%q below %s has the path %q, %v", name, folder.URL(), l.Path(), err)
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"file:///a%2541/", "s3://bucket/a", "https://host/a?b#c", "ftpes://host/a;type=i", "sftp://host/~"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		l, err := place.Parse(raw, "url")
		if err != nil {
			return
		}
		if again, err := place.Parse(l.URL(), "url"); err != nil || again != l {
			t.Errorf("%q is %q, and then %q, %v", raw, l.URL(), again.URL(), err)
		}
	})
}
