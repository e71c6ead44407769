package place

import (
	"path"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

func TestParseStored(t *testing.T) {
	deep := strings.Repeat("/a", 256)
	for _, tc := range []struct {
		in, want string
		code     errcode.Code
	}{
		{in: "file:///data/x.iso", want: "file:///data/x.iso"},
		{in: "FILE:///data//./x", want: "file:///data/x"},
		{in: "file://../../etc/cron.d/x", code: errcode.PathEscape},
		{in: "file:///a/../../b", code: errcode.PathEscape},
		{in: "file:///a/..", code: errcode.PathEscape},
		{in: `file://C:\x`, code: errcode.PathEscape},
		{in: `file://\\srv\s`, code: errcode.PathEscape},
		{in: `file:///a/..\..\x`, code: errcode.PathEscape},
		{in: "file://host/x", code: errcode.PathEscape},
		{in: "file:///a\x00b", code: errcode.PathInvalid},
		{in: "file:///a\nb", code: errcode.PathInvalid},
		{in: "file:///a\x1b[31mb", code: errcode.PathInvalid},
		{in: "file:///a\u202eb", code: errcode.PathInvalid},
		{in: "file:///a\xffb", code: errcode.PathInvalid},
		{in: "file:///" + strings.Repeat("a", 255), want: "file:///" + strings.Repeat("a", 255)},
		{in: "file:///" + strings.Repeat("a", 256), code: errcode.PathInvalid},
		{in: "file:///" + strings.Repeat("a/", 2047) + "aa", code: errcode.PathInvalid},
		{in: "file://" + strings.Repeat("/"+strings.Repeat("a", 63), 64) + "/", code: errcode.PathInvalid},
		{in: "file://" + strings.Repeat("/"+strings.Repeat("a", 63), 64), want: "file://" + strings.Repeat("/"+strings.Repeat("a", 63), 64)},
		{in: "file://" + deep[2:], want: "file://" + deep[2:]},
		{in: "file://" + deep, code: errcode.PathInvalid},
		{in: "file:///", code: errcode.PathInvalid},
		{in: "file:///data/", code: errcode.PathInvalid},
		{in: "file:///data/.", code: errcode.PathInvalid},
		{in: "file:///d/~/$HOME/*/{a,b}/%s%2e", want: "file:///d/~/$HOME/*/{a,b}/%s."},
		{in: "file:///d/M%C3%A4rz%20100%?#", want: "file:///d/März 100%?#"},
		{in: "file:///d/a%2520b%25", want: "file:///d/a%2520b%"},
		{in: "file:///d/%2e%2e/etc", code: errcode.PathEscape},
		{in: "file:///d/a%2F..%2Fb", code: errcode.PathEscape},
		{in: "file:///d/a%00", code: errcode.PathInvalid},
		{in: "file:///d/Icon%0d%e2%80%8e", want: "file:///d/Icon%0D%E2%80%8E"},
		{in: "file:///d/caf%E9%25E9", want: "file:///d/caf%E9%25E9"},
		{in: "file:///d/100%effort", code: errcode.PathInvalid},
		{in: "file:///x.zip/../../y", code: errcode.PathEscape},
		{in: "file:///a 1/db 2026-12-23T02:00:00.dump", want: "file:///a 1/db 2026-12-23T02:00:00.dump"},
		{in: "file:///x. ", want: "file:///x. "},
		{in: "file:///con.txt", want: "file:///con.txt"},
		{in: "", code: errcode.DestInvalid},
		{in: "/data/x", code: errcode.DestInvalid},
		{in: "http://h/x", code: errcode.DestInvalid},
		{in: "file:/data/x", code: errcode.DestInvalid},
		{in: "S3://bucket/a/b.iso", want: "s3://bucket/a/b.iso"},
		{in: "s3://AB/k", code: errcode.Bucket},
		{in: "s3://ABC/k", want: "s3://ABC/k"},
		{in: "s3://a..b/k", code: errcode.Bucket},
		{in: "s3://1.2.3.4/k", code: errcode.Bucket},
		{in: "s3://" + strings.Repeat("a", 63) + "/k", want: "s3://" + strings.Repeat("a", 63) + "/k"},
		{in: "s3://" + strings.Repeat("a", 64) + "/k", code: errcode.Bucket},
		{in: "s3://-xx/k", code: errcode.Bucket},
		{in: "s3://xx-/k", code: errcode.Bucket},
		{in: "s3://a_b/k", want: "s3://a_b/k"},
		{in: "s3://_ab/k", code: errcode.Bucket},
		{in: "s3:///k", code: errcode.Bucket},
		{in: "s3://bucket", code: errcode.Key},
		{in: "s3://bucket/", code: errcode.Key},
		{in: "s3://bucket/" + strings.Repeat("k", 1024), want: "s3://bucket/" + strings.Repeat("k", 1024)},
		{in: "s3://bucket/" + strings.Repeat("k", 1025), code: errcode.Key},
		{in: "s3://bucket/a\x00", code: errcode.Key},
		{in: "s3://bucket/a\x01\r", want: "s3://bucket/a\x01\r"},
		{in: "s3://bucket/a\xff", code: errcode.Key},
		{in: "s3://bucket//x", want: "s3://bucket//x"},
		{in: "s3://bucket/a//b", want: "s3://bucket/a//b"},
		{in: "s3://bucket/../x", want: "s3://bucket/../x"},
		{in: "s3://bucket/.", want: "s3://bucket/."},
		{in: "s3://bucket/_godwit/cluster", code: errcode.KeyReserved},
		{in: "s3://bucket/_GodWit/x", code: errcode.KeyReserved},
		{in: "s3://bucket/%5fgodwit/x", code: errcode.KeyReserved},
		{in: "s3://bucket/%255fgodwit/x", code: errcode.KeyReserved},
		{in: "s3://bucket/a/%2e%2e/_godwit/x", code: errcode.KeyReserved},
		{in: "s3://bucket/./_godwit", code: errcode.KeyReserved},
		{in: "s3://bucket/_godwits/x", want: "s3://bucket/_godwits/x"},
		{in: "s3://bucket/100%/x", want: "s3://bucket/100%/x"},
	} {
		t.Run(chars.Cut(tc.in, 40), func(t *testing.T) {
			got, err := ParseStored(tc.in, "destination")
			if tc.code == "" {
				if err != nil || got.URL() != tc.want {
					t.Fatalf("got %q (%v), want %q", got.URL(), err, tc.want)
				}
				return
			}
			if err == nil || err.Code != tc.code || err.Field != "destination" {
				t.Fatalf("got %q and %+v, want %s", got.URL(), err, tc.code)
			}
			if strings.ContainsFunc(err.Error(), chars.Unprintable) {
				t.Fatalf("the error repeats its input: %q", err.Error())
			}
		})
	}
}

func TestLocationName(t *testing.T) {
	for in, want := range map[string]string{"file:///a/b": "/a/b", "s3://bucket/a/b": "bucket/a/b"} {
		got, err := ParseStored(in, "destination")
		if err != nil || got.Name() != want {
			t.Errorf("%s: %q (%v), want %q", in, got.Name(), err, want)
		}
	}
}

func FuzzParseStored(f *testing.F) {
	for _, s := range []string{
		"file:///a/b", "file:///a/../b", "s3://bucket/key", "s3://b/_godwit/x", `file://C:\x`, "file:///a//./b/.",
		"s3://bucket/%25255fgodwit/", "file:///CON.txt", "file:///\x00", "s3://1.2.3.4/k", "http://h/",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		got, err := ParseStored(raw, "destination")
		if err != nil {
			if err.Code.Class() != errcode.Refused || !utf8.ValidString(err.Error()) {
				t.Fatalf("ParseStored(%q): %+v, want an error of the class Refused in valid UTF-8", raw, err)
			}
			return
		}
		if again, err := ParseStored(got.URL(), "destination"); err != nil || again != got {
			t.Fatalf("%q becomes %q, which becomes %q (%v)", raw, got.URL(), again.URL(), err)
		}
		if got.Host() == "" && (!path.IsAbs(got.Path()) || path.Clean(got.Path()) != got.Path() || !filepath.IsLocal(got.Path()[1:])) {
			t.Fatalf("%q gives path %q", raw, got.Path())
		}
		if got.Host() != "" && KeyUnder(got.Path(), ReservedPrefix) {
			t.Fatalf("%q gives key %q", raw, got.Path())
		}
	})
}

func TestKeyUnderOtherPrefixes(t *testing.T) {
	for _, tc := range []struct {
		key, prefix string
		want        bool
	}{
		{"state/x", "/state/", true},
		{"statex", "state", false},
		{"a/state/x", "a/state", true},
		{"x", "", false},
	} {
		if got := KeyUnder(tc.key, tc.prefix); got != tc.want {
			t.Errorf("%q under %q: %v", tc.key, tc.prefix, got)
		}
	}
}

func TestRemoteName(t *testing.T) {
	for in, want := range map[string]string{
		"http://h/a/b.iso":                              "b.iso",
		"http://h/a/b.iso?x=/c.iso#/d":                  "b.iso",
		"http://h/":                                     "download",
		"http://h":                                      "download",
		"http://h/a/":                                   "download",
		"http://h/my%20file.txt":                        "my file.txt",
		"http://h/b%C3%BCcher.txt":                      "bücher.txt",
		"http://h/..%2f..%2fetc%2fpasswd":               "passwd",
		"http://h/a%5Cb":                                "b",
		"http://h/.bashrc":                              "bashrc",
		"http://h/.":                                    "download",
		"http://h/..":                                   "download",
		"http://h/%2e%2e":                               "download",
		"http://h/db-2026-12-23T02:00:00Z.log":          "db-2026-12-23T02:00:00Z.log",
		"http://h/what%3F%20%2A.txt":                    "what? *.txt",
		"http://h/a.%20.":                               "a",
		"http://h/a%0d%0ab":                             "ab",
		"http://h/a%E2%80%AEgnp.exe":                    "agnp.exe",
		"http://h/%ff":                                  "%FF",
		"http://h/%zz":                                  "%zz",
		"http://h/" + strings.Repeat("a", 10<<10):       strings.Repeat("a", 255),
		"http://h/" + strings.Repeat("%C3%BC", 150):     strings.Repeat("ü", 127),
		"http://h/a" + strings.Repeat("%C3%BC", 150):    "a" + strings.Repeat("ü", 127),
		"http://h/" + strings.Repeat("a", 252) + ".txt": strings.Repeat("a", 251) + ".txt",
		"http://h/" + strings.Repeat("%C3%BC", 150) + ".tar.gz": strings.Repeat("ü", 124) + ".tar.gz",
	} {
		if got := FileName(in); got != want {
			t.Errorf("%s: got %q, want %q", chars.Cut(in, 40), got, want)
		}
	}
}

// For any URL, the name is a single component that is acceptable as a destination.
func FuzzRemoteName(f *testing.F) {
	for _, s := range []string{"b.iso", "..%2f..%2fx", ".bashrc", "CON", "a:b", "%ff", "a%5Cb", "nul.", "%2e%2e", " ", "%F0%9F%98%80", "COM1 .x"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, segment string) {
		name := FileName("http://h/" + segment)
		if !filepath.IsLocal(name) || strings.ContainsFunc(name, separator) || strings.HasPrefix(name, ".") || len(name) > maxName {
			t.Fatalf("%q gives %q", segment, name)
		}
		if got, err := ParseStored(BelowURL("file:///d/", name), "destination"); err != nil || got.Path() != "/d/"+name {
			t.Fatalf("%q gives %q, which is refused: %v", segment, name, err)
		}
	})
}
