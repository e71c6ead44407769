package file

import (
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/storagetest"
)

// A published file has its token for as long as it has its size.
func TestTokenOfAChangedFile(t *testing.T) {
	o, err := New(Config{})
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "file")
	up, parts, opts := finished(t, o, name, "the content")
	if _, err := o.Complete(t.Context(), up, parts, opts); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, supported := o.label(f, tokenAttr); !supported {
		t.Skip("the file system has no extended attributes")
	}
	want := func(when, token string) {
		t.Helper()
		if info, err := o.Stat(t.Context(), storagetest.At(name)); err != nil || info.Token != token {
			t.Errorf("%s: token %q, %v", when, info.Token, err)
		}
	}
	want("published", opts.Token)
	if err := f.Truncate(5); err != nil {
		t.Fatal(err)
	}
	want("changed", "")
	if !o.setLabel(f, tokenAttr, "older") {
		t.Fatal("the label was refused")
	}
	want("published by an older version", "older")
}
