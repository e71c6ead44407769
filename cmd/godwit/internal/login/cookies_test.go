package login

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "godwit/protos/godwit/v1"
)

func TestCookies(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cookies.txt")
	lines := []string{
		"# Netscape HTTP Cookie File", "",
		"example.com\tFALSE\t/\tFALSE\t0\tsession\ta=b",
		"#HttpOnly_.example.com\tTRUE\t/files\tTRUE\t4102444800\tkey\t\"x y\"",
		"example.com\tFALSE\t/\tFALSE\t1\told\t1",
		"example.com\tFALSE\t/\tFALSE\t0\ttown\tK\xf6ln",
		"odd line",
		"127.0.0.1\tFALSE\t/\tFALSE\t0\tlocal\t1",
	}
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\r\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	var warnings []string
	c := &Cookies{}
	warn := func(text string) { warnings = append(warnings, text) }
	if err := c.Load("--load-cookies", file, warn); err != nil {
		t.Fatal(err)
	}
	for to, want := range map[string]string{
		"https://example.com/files/a":     `key="x y"; session=a=b`,
		"http://example.com/files/a":      "session=a=b",
		"https://www.example.com/files/a": `key="x y"`,
		"https://example.org/files/a":     "",
		"http://127.0.0.1:8080/":          "local=1",
		"sftp://example.com/a":            "",
	} {
		got := ""
		for _, h := range c.Add(nil, to) {
			got += h.GetValue()
		}
		if got != want {
			t.Errorf("%s gets %q, not %q", to, got, want)
		}
	}
	if own := []*pb.Header{{Name: "cookie", Value: "mine"}}; c.Add(own, "https://example.com/")[0].GetValue() != "mine; session=a=b" {
		t.Error("the cookies of the file are not added to those of the header")
	}
	if len(warnings) != 2 || !strings.Contains(warnings[0], "line 6 and 1 more") || !strings.HasSuffix(warnings[1], "example.com: old") {
		t.Errorf("warnings: %q", warnings)
	}
	if err := os.WriteFile(file, []byte("session=abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.Load("--load-cookies", file, warn); err == nil || !strings.Contains(err.Error(), "line 1") {
		t.Errorf("no cookie file: %v", err)
	}
}
