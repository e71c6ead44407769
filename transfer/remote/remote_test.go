package remote

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"
	"testing"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestJoin(t *testing.T) {
	for _, tc := range []struct{ root, path, want string }{
		{"s3://data/ml/", "2026/a b%41.bin", "s3://data/ml/2026/a b%41.bin"},
		{"s3://", "/data/a", "s3://data/a"},
		{"https://h/pub/", "a b?#%41", "https://h/pub/a%20b%3F%23%2541"},
		{"file:///srv/", "a..b/", "file:///srv/a..b/"},
		{"sftp://h/srv/", "//a", "sftp://h/srv/a"},
		{"sftp://h/~/", "", "sftp://h/~/"},
		{"sftp://h/~/", "/etc/passwd", ""},
		{"ftp://h/", "/etc/passwd", ""},
		{"s3://data/ml/", "../a", ""},
		{"s3://data/ml/", `a\..\..\b`, ""},
		{"https://h/pub/", "%252e%252e/a", ""},
		{"https://h/pub/", "..;/a", ""},
	} {
		if got, e := Join(tc.root, tc.path); got != tc.want || (e != nil) != (tc.want == "") {
			t.Errorf("Join(%q, %q) = %q, %v; want %q", tc.root, tc.path, got, e, tc.want)
		}
	}
}

func TestContains(t *testing.T) {
	for url, root := range map[string]string{
		"s3://data/ml": "s3://data/ml/", "s3://data/ml2/a": "s3://data/ml/", "https://h/pub/a/../../b": "https://h/pub/",
		"ftp://h//etc/passwd": "ftp://h/", "ftp://h/%2Fetc/passwd": "ftp://h/", "https://h.example/a": "https://h/",
	} {
		if r := (Remote{Root: root}); r.Contains(url) || !r.Contains(root+"a") {
			t.Errorf("%s must contain its files, and not %s", root, url)
		}
	}
}

func FuzzJoin(f *testing.F) {
	for _, seed := range []string{"lake:a/b", "lake:../a", "lake:%2e%2e/a", "lake:/a", `lake:a\b`, "http://h/a", "lake:;type=i"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, at string) {
		_, below, ok := Cut(at)
		for _, root := range []string{"s3://data/ml/", "file:///ml/", "https://h/ml/", "ftp://h/ml/", "sftp://h/ml/", "webdav://h/ml/"} {
			url, e := Join(root, below)
			if !ok || e != nil {
				continue
			}
			l, e := place.Parse(url, "url")
			if e != nil {
				continue
			}
			if clean := path.Clean("/"+l.Path()) + "/"; !strings.HasPrefix(clean, "/ml/") || !(&Remote{Root: root}).Contains(l.URL()) {
				t.Errorf("%q below %s is %s", below, root, l.URL())
			}
		}
	})
}

func TestInvalidRemotes(t *testing.T) {
	key := Secret{AccessKeyID: "id", SecretAccessKey: "CANARY"}
	for name, tc := range map[string]struct {
		Remote
		code errcode.Code
	}{
		"query":               {Remote{Root: "https://h/?sig=CANARY"}, errcode.URLInvalid},
		"login in the URL":    {Remote{Root: "https://bob:CANARY@h/"}, errcode.URLUserinfo},
		"dots":                {Remote{Root: "sftp://h/a/../"}, errcode.PathEscape},
		"key for SFTP":        {Remote{Root: "sftp://h/", Secret: key}, errcode.RemoteInvalid},
		"whole host key":      {Remote{Root: "sftp://h/", HostKey: "ssh-ed25519 AAAACANARY"}, errcode.RemoteInvalid},
		"line of ssh-keygen":  {Remote{Root: "sftp://h/", HostKey: "256 SHA256:abc bob (ED25519)"}, errcode.RemoteInvalid},
		"half a key":          {Remote{Root: "s3://data", Secret: Secret{SecretAccessKey: "CANARY"}}, errcode.RemoteInvalid},
		"key and profile":     {Remote{Root: "s3://data", Secret: key, S3: place.S3{Profile: "p"}}, errcode.RemoteInvalid},
		"no user":             {Remote{Root: "ftp://h/", Secret: Secret{Password: "CANARY"}}, errcode.RemoteInvalid},
		"token for FTP":       {Remote{Root: "ftp://h/", Secret: Secret{Token: "CANARY"}}, errcode.RemoteInvalid},
		"two kinds":           {Remote{Root: "https://h/", User: "bob", Secret: Secret{Token: "CANARY", Password: "CANARY"}}, errcode.RemoteInvalid},
		"line break":          {Remote{Root: "https://h/", Secret: Secret{Token: "CANARY\r\nX: y"}}, errcode.RemoteInvalid},
		"endpoint for HTTP":   {Remote{Root: "https://h/", S3: place.S3{Endpoint: "https://h"}}, errcode.Field},
		"query in endpoint":   {Remote{Root: "s3://data", S3: place.S3{Endpoint: "https://h/?k=CANARY"}}, errcode.URLInvalid},
		"endpoint, no scheme": {Remote{Root: "s3://data", S3: place.S3{Endpoint: "h:9000"}}, errcode.URLScheme},
	} {
		tc.Name = "r"
		if _, e := tc.Normalize(); e == nil || e.Code != tc.code || strings.Contains(e.Error(), "CANARY") {
			t.Errorf("%s: %v, want %s", name, e, tc.code)
		}
	}
}

func TestSecretIsNotPrinted(t *testing.T) {
	r := Remote{Secret: Secret{Password: "CANARY"}}
	encoded, err := json.Marshal(r)
	if text := fmt.Sprintf("%v %+v %#v %s", r, r, r, encoded); err != nil || strings.Contains(text, "CANARY") {
		t.Errorf("the remote is printed and encoded as %s, %v; want no password, nil", text, err)
	}
}
