package sftp_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

func TestTemporaryFileIsAsPrivateAsTheReplacedFile(t *testing.T) {
	for name, c := range map[string]struct {
		old fs.FileMode
		// noModes makes the server also ignore the permissions for a new file. oddHandles makes it report the mode 666
		// for open files.
		noChmod, noModes, oddHandles bool
		want                         errcode.Code
	}{
		"private":           {old: 0o600},
		"private, no chmod": {old: 0o600, noChmod: true},
		"private, no modes": {old: 0o600, noChmod: true, noModes: true, want: errcode.Status},
		"odd handles":       {old: 0o600, oddHandles: true},
		"public":            {old: 0o644},
		"public, no chmod":  {old: 0o666, noChmod: true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, 10)
			b.Replace = true
			if err := os.Chmod(write(t, b.file("f"), []byte("old")), c.old); err != nil {
				t.Fatal(err)
			}
			var opened atomic.Bool
			b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
				faulttest.Hit(t)
				if r.Type == "setstat" && c.noChmod {
					return sftptest.Denied
				}
				partial := b.file(filepath.Base(r.Path))
				if info, err := os.Stat(partial); r.Type == "write" && (err != nil || info.Mode()&^c.old&0o044 != 0) {
					t.Errorf("the content was sent to %v, %v", info, err)
				}
				if info, err := os.Stat(partial); r.Type == "fstat" && c.oddHandles && err == nil {
					_ = os.Chmod(partial, 0o666)
					defer os.Chmod(partial, info.Mode())
				}
				serve()
				if r.Type == "open" && (!opened.Swap(true) || c.noModes) {
					_ = os.Chmod(partial, 0o644) // whatever the umask is
				}
				return sftptest.OK
			})
			if c.want != "" {
				b.want(c.want, []byte("old"))
			} else {
				b.want("", b.content)
			}
		})
	}
}
