package address

import "testing"

func TestCompleteURL(t *testing.T) {
	for arg, want := range map[string]string{
		"example.com/a.iso":          "http://example.com/a.iso",
		"localhost/a":                "http://localhost/a",
		"nas:8080/a b":               "http://nas:8080/a%20b",
		"127.0.0.1:8080":             "http://127.0.0.1:8080",
		"https://example.com/a b":    "https://example.com/a%20b",
		" https://example.com/a\n":   "https://example.com/a",
		"s3://bucket/a b":            "s3://bucket/a b",
		"folder/a.iso":               "folder/a.iso",
		"/srv/example.com/a":         "/srv/example.com/a",
		"complete_test.go":           "complete_test.go",
		"big.iso":                    "big.iso",
		"ftp://example.com/a":        "ftp://example.com/a",
		"javascript:alert(1)":        "javascript:alert(1)",
		"user:password@example.com/": "user:password@example.com/",

		"bob@[2001:db8::1]:a/b":     "sftp://bob@[2001:db8::1]/~/a/b",
		"bob@[2001:db8::1]:/a[1]:b": "sftp://bob@[2001:db8::1]//a[1]:b",
		"bob@[::ffff:192.0.2.1]:":   "sftp://bob@[::ffff:192.0.2.1]/~/",
		"bob@[fe80::1%eth0]:a":      "sftp://bob@[fe80::1%25eth0]/~/a",
		"bob@[2001:db8::1]":         "bob@[2001:db8::1]",
		"bob@[2001:db8::1]/a":       "bob@[2001:db8::1]/a",
		"bob@[0-9]:a":               "bob@[0-9]:a",
		"talk@[10:30]:notes":        "talk@[10:30]:notes",
		"./bob@[::1]:a":             "./bob@[::1]:a",
	} {
		if got := Complete(arg); got != want {
			t.Errorf("%s becomes %s, want %s", arg, got, want)
		}
	}
}
