package ftp_test

import (
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// Each command costs a round trip, which is most of the time that a small file takes.
func TestCommandsOfUpload(t *testing.T) {
	const missing = "SIZE MDTM EPSV NLST CWD"
	for name, c := range map[string]struct {
		replace, inPlace bool
		want             string
	}{
		"new":      {want: "NOOP EPSV STOR NOOP SIZE " + missing + " RNFR RNTO"},
		"replaced": {replace: true, want: "NOOP STAT EPSV STOR NOOP SIZE SIZE STAT RNFR RNTO"},
		"in place": {inPlace: true, want: "NOOP " + missing + " EPSV STOR NOOP SIZE"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.content = s.content[:10]
			var mu sync.Mutex
			var commands []string
			s.Refuse = func(command, _ string) string {
				faulttest.Hit(t)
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

func TestMissingNamesAreNotEntered(t *testing.T) {
	const files = 4
	for reply, wantCWD := range map[string]int32{
		"550 Can't check for file existence": 1,
		"550 Permission denied":              2 * files,
		"500 Unknown command":                2 * files,
	} {
		s := newSite(t)
		var entered atomic.Int32
		s.Refuse = func(command, _ string) string {
			if command == "CWD" {
				entered.Add(1)
			}
			return map[string]string{"FEAT": "211-Features\r\n SIZE\r\n MLST type*;\r\n211 End", "MLST": reply}[command]
		}
		for i := range files {
			u := s.sending("ftp://"+s.Addr, "new"+strconv.Itoa(i))
			s.begin(t, u, nil)
			folder := backend.At(u.URL + "/")
			folder.Headers = u.Headers
			for _, err := range s.client.List(t.Context(), folder, backend.ListOptions{}) {
				if !errcode.IsMissing(err) {
					t.Errorf("%s: the listing of a missing folder yields %v", reply, err)
				}
			}
		}
		if got := entered.Load(); got != wantCWD {
			t.Errorf("%s: CWD was sent %d times, want %d", reply, got, wantCWD)
		}
	}
}
