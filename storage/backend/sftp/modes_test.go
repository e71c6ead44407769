package sftp_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

func TestTemporaryFileIsAsPrivateAsTheReplacedFile(t *testing.T) {
	for name, c := range map[string]struct {
		old     fs.FileMode
		noChmod bool
		want    errcode.Code
	}{
		"private":           {old: 0o600},
		"private, no chmod": {old: 0o600, noChmod: true, want: errcode.Status},
		"public":            {old: 0o644},
		"public, no chmod":  {old: 0o666, noChmod: true},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, 10)
			b.Replace = true
			if err := os.Chmod(write(t, b.file("f"), []byte("old")), c.old); err != nil {
				t.Fatal(err)
			}
			b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
				faulttest.Hit(t)
				if r.Type == "setstat" && c.noChmod {
					return sftptest.Denied
				}
				partial := b.file(filepath.Base(r.Path))
				if info, err := os.Stat(partial); r.Type == "write" && (err != nil || info.Mode()&^c.old&0o044 != 0) {
					t.Errorf("the content was sent to %v, %v", info, err)
				}
				serve()
				if r.Type == "open" {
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
