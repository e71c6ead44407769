package sftp_test

import (
	"cmp"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

// TestFolderThatCannotBeEntered lists a folder that shows no entries. OpenSSH does that for mode 744.
func TestFolderThatCannotBeEntered(t *testing.T) {
	tests := []struct {
		name string
		// denied is the prefix of the paths that the server refuses to describe.
		denied string
		empty  bool
	}{
		{name: "mode 744", denied: "sub/"},
		{name: "empty", denied: "other", empty: true},
		{name: "empty, and nothing is described", denied: "sub", empty: true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			withDistant(t, true, func(d *distant) {
				d.put("sub/f%d", 1)
				d.refuse = func(r sftptest.Request) sftptest.Status {
					switch {
					case r.Type == "readdir":
						return sftptest.EOF
					case strings.HasSuffix(r.Type, "stat") && strings.HasPrefix(r.Path, tt.denied):
						return sftptest.Denied
					}
					return sftptest.OK
				}
				var failure error
				for _, err := range d.client.List(d.t.Context(), d.at("sub/"), backend.ListOptions{}) {
					failure = cmp.Or(failure, err)
				}
				if (tt.empty && failure != nil) || (!tt.empty && !errcode.Has(failure, errcode.ListDenied)) {
					d.t.Errorf("the listing has ended with %v", failure)
				}
				if _, err := d.client.Stat(d.t.Context(), d.at("sub/f0")); !tt.empty && errcode.IsMissing(err) {
					d.t.Errorf("the file in the folder counts as missing: %v", err)
				}
			})
		})
	}
}

// TestForbiddenFoldersBesideLargeFile checks that such folders fail alone, and that only the first waits for
// the large file.
func TestForbiddenFoldersBesideLargeFile(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		forbidden := d.put("closed%d/f", 5)
		d.put("open%d/f", 1)
		write(d.t, filepath.Join(d.dir, "large"), pattern(1<<20))
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "opendir" && strings.HasPrefix(r.Path, "closed") {
				return sftptest.Denied
			}
			return sftptest.OK
		}
		large, err := d.client.Open(d.t.Context(), d.at("large").Request())
		d.succeed(err)
		defer large.Body.Close()
		began := time.Now()
		var denied int
		var last string
		for entry, err := range d.client.List(d.t.Context(), d.at(""), backend.ListOptions{Recursive: true}) {
			if errcode.Has(err, errcode.ListDenied) {
				denied++
				continue
			}
			d.succeed(err)
			last = entry.Path
		}
		if took := time.Since(began); denied != len(forbidden) || last != "open0/f" || took > 10*time.Second {
			d.t.Errorf("%d folders were denied, the last entry is %q, and the listing took %v", denied, last, took)
		}
	})
}
