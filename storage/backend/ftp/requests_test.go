package ftp_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/storage/backend/upload"
)

// Each command costs a round trip, which is most of the time that a small file takes.
func TestCommandsOfUpload(t *testing.T) {
	const missing = "SIZE MDTM EPSV NLST CWD"
	for name, c := range map[string]struct {
		replace, inPlace bool
		want             string
	}{
		"new":      {want: "NOOP EPSV STOR NOOP SIZE MDTM " + missing + " RNFR RNTO"},
		"replaced": {replace: true, want: "NOOP EPSV STOR NOOP SIZE MDTM SIZE MDTM RNFR RNTO"},
		"in place": {inPlace: true, want: "NOOP " + missing + " EPSV STOR NOOP SIZE MDTM"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.content = s.content[:10]
			var mu sync.Mutex
			var commands []string
			s.Refuse = func(command, _ string) string {
				mu.Lock()
				defer mu.Unlock()
				commands = append(commands, command)
				return ""
			}
			u := s.sending("ftp://"+s.Addr, "up")
			u.Replace = c.replace
			u.Outgoing.InPlace = c.inPlace
			if c.replace {
				write(t, s.file("up"), []byte("old"))
			}
			s.begin(t, u, nil)
			mu.Lock()
			commands = nil
			mu.Unlock()
			if _, f := s.client.Send(t.Context(), u, 0, upload.Progress{Confirmed: func(int64, time.Time) {}}); f != nil {
				t.Fatal(f.Err)
			}
			mu.Lock()
			defer mu.Unlock()
			if got := strings.Join(commands, " "); got != c.want || s.Accepted.Load() != 1 {
				t.Errorf("%d connections with\n%s, want one with\n%s", s.Accepted.Load(), got, c.want)
			}
		})
	}
}
