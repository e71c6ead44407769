package ftp_test

import (
	"fmt"
	"io"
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
		"new":      {want: "EPSV STOR SIZE " + missing + " RNFR RNTO"},
		"replaced": {replace: true, want: "STAT EPSV STOR SIZE SIZE STAT RNFR RNTO"},
		"in place": {inPlace: true, want: "" + missing + " EPSV STOR SIZE"},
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

// record returns a function that returns and clears the commands that were received after the login. Those with an
// entry in replies get that reply.
func (s *site) record(t *testing.T, replies map[string]string) func() string {
	var mu sync.Mutex
	var commands []string
	s.Refuse = func(command, _ string) string {
		faulttest.Hit(t)
		mu.Lock()
		defer mu.Unlock()
		if command != "FEAT" && command != "TYPE" {
			commands = append(commands, command)
		}
		return replies[command]
	}
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		defer func() { commands = nil }()
		return strings.Join(commands, " ")
	}
}

func TestCommandsOfStat(t *testing.T) {
	const facts = "250-Start\r\n %s;size=5;modify=20200102030405; /%s\r\n250 End"
	for name, c := range map[string]struct {
		mlst, size, want string
		wantSize         int64
	}{
		"file":           {mlst: fmt.Sprintf(facts, "type=file", "f"), want: "MLST", wantSize: 5},
		"symlink":        {mlst: fmt.Sprintf(facts, "type=OS.unix=symlink", "f"), want: "MLST SIZE MDTM", wantSize: 7},
		"other name":     {mlst: fmt.Sprintf(facts, "type=file", "g"), want: "MLST SIZE MDTM", wantSize: 7},
		"no time":        {mlst: "250-Start\r\n type=file;size=5; f\r\n250 End", want: "MLST SIZE MDTM", wantSize: 7},
		"forbidden":      {mlst: "550 Permission denied", want: "MLST SIZE MDTM", wantSize: 7},
		"wrongly absent": {mlst: "550 No such file", want: "MLST SIZE MDTM", wantSize: 7},
		"missing":        {mlst: "550 'f' cannot be listed", size: "550 f: No such file or directory", want: "MLST SIZE"},
	} {
		s := newSite(t)
		write(t, s.file("f"), []byte("content"))
		commands := s.record(t, map[string]string{"FEAT": "211-Features\r\n MLST type*;\r\n211 End", "MLST": c.mlst, "SIZE": c.size})
		at := backend.At("ftp://" + s.Addr + "/f")
		at.Headers = s.all().Headers
		info, err := s.client.Stat(t.Context(), at)
		if got := commands(); got != c.want || info.Size != c.wantSize || errcode.IsMissing(err) != (c.size != "") {
			t.Errorf("%s: sent %s, and got size %d and error %v", name, got, info.Size, err)
		}
	}
}

// Some servers say the same about a folder as ProFTPD does about a missing file, but only in their reply to SIZE.
func TestFreeNameNeedsTwoReplies(t *testing.T) {
	for mlst, want := range map[string]string{
		"550 'up' cannot be listed":             "SIZE MLST",
		"250-Start\r\n type=dir; up\r\n250 End": "SIZE MLST MDTM EPSV NLST CWD",
	} {
		s := newSite(t)
		commands := s.record(t, map[string]string{"FEAT": "211-Features\r\n MLST type*;\r\n211 End", "MLST": mlst, "SIZE": "550 File not found"})
		s.begin(t, s.sending("ftp://"+s.Addr, "up"), nil)
		if got := commands(); got != want {
			t.Errorf("%q: sent %s, want %s", mlst, got, want)
		}
	}
}

func TestUploadReplacesAClosedIdleConnection(t *testing.T) {
	s := newSite(t)
	u := s.sending("ftp://"+s.Addr, "up")
	s.begin(t, u, nil)
	s.Cut()
	if _, f := s.client.Send(t.Context(), u, 0, upload.Progress{Confirmed: func(int64, time.Time) {}}); f != nil || s.Stored.Load() != u.Size {
		t.Errorf("stored %d of %d bytes: %+v", s.Stored.Load(), u.Size, f)
	}
}

func TestUnversionedReadSendsNoLookup(t *testing.T) {
	s := newSite(t)
	write(t, s.file("f"), []byte("content"))
	commands := s.record(t, nil)
	at := backend.At("ftp://" + s.Addr + "/f")
	at.Headers = s.all().Headers
	for knownSize, want := range map[int64]string{
		0:                     "SIZE MDTM EPSV RETR SIZE MDTM",
		backend.SmallFile + 1: "SIZE MDTM EPSV RETR SIZE MDTM",
		5:                     "EPSV RETR",
		7:                     "EPSV RETR",
		9:                     "EPSV RETR EPSV REST RETR", // a short file may be a truncated transfer
	} {
		req := at.Request()
		req.KnownSize = knownSize
		req.Unversioned = true
		r, err := s.client.Open(t.Context(), req)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(r.Body)
		_ = r.Body.Close()
		if got := commands(); got != want || string(body) != "content" || err != nil {
			t.Errorf("known size %d: sent %s and got %q, %v; want %s", knownSize, got, body, err, want)
		}
	}
}

func TestSettingAsideNeedsOneLookup(t *testing.T) {
	const aside = "f.godwit-0123abcd.moving"
	for size, want := range map[string]string{
		"550 No such file": "SIZE RNFR RNTO",
		"213 5":            "SIZE SIZE MDTM",
	} {
		s := newSite(t)
		write(t, s.file("f"), []byte("content"))
		commands := s.record(t, map[string]string{"SIZE": size})
		from := backend.At("ftp://" + s.Addr + "/f")
		from.Headers = s.all().Headers
		to := backend.At("ftp://" + s.Addr + "/" + aside)
		to.Headers = from.Headers
		err := s.client.Rename(t.Context(), from, to)
		if got := commands(); got != want || errcode.Has(err, errcode.DestExists) != (size == "213 5") {
			t.Errorf("%s: sent %s and got %v, want %s", size, got, err, want)
		}
	}
}
