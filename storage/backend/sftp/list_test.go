package sftp_test

import (
	"cmp"
	"strings"
	"testing"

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
