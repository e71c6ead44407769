package cli

import (
	"crypto/rand"
	"errors"
	"os"
	"strings"
	"testing"
)

func TestFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{"-": "dash", "wide": "\xff\xfea\x00\r\x00\n\x00", "latin": "a\n\xe4"} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.WriteFile("huge", nil, 0o600), os.Truncate("huge", 8<<30)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		file File
		want string
	}{
		{File{Name: "wide"}, "a\n"},
		{File{Name: "wide", MaxSize: 8, Stdin: strings.NewReader("input")}, "a\n"},
		{File{Name: "wide", MaxSize: 7}, "--list: file is larger than 7 B"},
		{File{Name: "huge"}, "--list: file is larger than 16.0 MiB"},
		{File{Name: "-", MaxSize: 7, Stdin: rand.Reader}, "--list: file is larger than 7 B"},
		{File{Name: "-"}, "dash"},
		{File{Name: "-", Stdin: strings.NewReader("\ufeffinput")}, "input"},
		{File{Name: "latin"}, "--list: cannot read file: line 2 is not UTF-8: save the file as UTF-8"},
		{File{Name: "missing"}, "--list: cannot read missing: no such file or directory"},
	} {
		c.file.Flag = "--list"
		got, err := c.file.Text()
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: got %q, want %q", c.file, got, c.want)
		}
	}
}
