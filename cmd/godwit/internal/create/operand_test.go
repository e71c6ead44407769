package create

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLocate(t *testing.T) {
	folder, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(folder)
	if err := os.WriteFile("config", []byte("Host short\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := parse(t, cpCmd, "--ssh-config", "config")
	c.ssh.App = c.App
	for _, tc := range []struct{ arg, file, folder string }{
		{"example.com/a", "example.com/a", "file://" + folder + "/example.com/a"},
		{"https://h/a ", "https://h/a", "https://h/a"},
		{"ftp://h/a ", "ftp://h/a%20", "ftp://h/a"},
		{"bob@h:a", "sftp://bob@h/~/a", "sftp://bob@h/~/a"},
		{"short:a ", "sftp://short/~/a%20", "sftp://short/~/a"},
	} {
		if got, err := c.locator.locate(tc.arg); err != nil || got.URL() != tc.file {
			t.Errorf("the file %q is %q (%v), want %q", tc.arg, got.URL(), err, tc.file)
		}
		if got, err := c.locator.locateFolder(tc.arg, "SRC"); err != nil || got.URL() != tc.folder {
			t.Errorf("the folder %q is %q (%v), want %q", tc.arg, got.URL(), err, tc.folder)
		}
	}
}
