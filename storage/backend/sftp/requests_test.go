package sftp_test

import (
	"os"
	"strings"
	"sync"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/sftp/sftptest"
)

// Each request costs a round trip, which is most of the time that a small file takes.
func TestRequestsOfUpload(t *testing.T) {
	const written = "open fstat setstat write fsync fstat close lstat"
	for name, c := range map[string]struct {
		replace, inPlace bool
		want             string
	}{
		"new":      {want: "lstat " + written + " setstat lstat rename"},
		"replaced": {replace: true, want: "lstat open fstat lstat setstat write fsync fstat close lstat lstat setstat setstat posix-rename"},
		"in place": {inPlace: true, want: "lstat lstat " + written + " setstat"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, 10)
			b.Replace = c.replace
			b.Outgoing.InPlace = c.inPlace
			if c.replace {
				if err := os.Chmod(write(t, b.file("f"), []byte("old")), 0o664); err != nil {
					t.Fatal(err)
				}
			}
			var mu sync.Mutex
			var requests []string
			b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
				faulttest.Hit(t)
				mu.Lock()
				requests = append(requests, r.Type)
				mu.Unlock()
				serve()
				return sftptest.OK
			})
			b.want("", b.content)
			mu.Lock()
			defer mu.Unlock()
			if got := strings.Join(requests, " "); got != c.want || b.Accepted.Load() != 1 {
				t.Errorf("%d connections with\n%s, want one with\n%s", b.Accepted.Load(), got, c.want)
			}
		})
	}
}
