package ftp_test

import (
	"io/fs"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/transfer/errcode"
)

func TestReplacedFileKeepsItsMode(t *testing.T) {
	for name, c := range map[string]struct {
		old, want fs.FileMode
		// replies overrides commands. noOverwrite rejects STOR for an existing file. privateDefault creates files with
		// the mode 600.
		replies                     map[string]string
		noOverwrite, privateDefault bool
		code                        errcode.Code
	}{
		"private":                 {old: 0o600, want: 0o600},
		"for the group":           {old: 0o640, want: 0o640},
		"read-only":               {old: 0o400, want: 0o400},
		"private, no CHMOD":       {old: 0o600, want: 0o600, replies: map[string]string{"SITE": "500 unknown"}, code: errcode.Status},
		"private, CHMOD ignored":  {old: 0o600, want: 0o600, replies: map[string]string{"SITE": "200 ok"}, code: errcode.Status},
		"private, no overwriting": {old: 0o600, want: 0o600, noOverwrite: true},
		"private, no appending":   {old: 0o600, want: 0o600, replies: map[string]string{"APPE": "451 not permitted"}},
		"private, only new files": {old: 0o600, want: 0o600, noOverwrite: true, replies: map[string]string{"APPE": "550 no"}, code: errcode.Status},

		"public":               {old: 0o644, want: 0o644},
		"executable":           {old: 0o755, want: 0o755},
		"public, no CHMOD":     {old: 0o664, want: 0o644, replies: map[string]string{"SITE": "500 unknown"}},
		"no modes reported":    {old: 0o640, want: 0o644, replies: map[string]string{"STAT": "502 unknown"}},
		"STAT of the server":   {old: 0o640, want: 0o644, replies: map[string]string{"STAT": "211 connected"}},
		"the same fake mode":   {old: 0o644, want: 0o644, replies: fakeMode("0640")},
		"all files are closed": {old: 0o600, want: 0o600, replies: fakeMode("0600"), noOverwrite: true, privateDefault: true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.content = s.content[:10]
			s.Modes = !c.privateDefault
			// whileSent is the temporary file's mode at the last STOR or APPE, or 0 if that command created it.
			var whileSent atomic.Uint32
			s.Refuse = func(command, argument string) string {
				faulttest.Hit(t)
				if info, err := os.Stat(s.file(argument)); (command == "STOR" || command == "APPE") && err == nil {
					if c.noOverwrite && command == "STOR" {
						return "550 overwrite permission denied"
					}
					whileSent.Store(uint32(info.Mode()))
				}
				return c.replies[command]
			}
			write(t, s.file("up"), []byte("old"))
			if err := os.Chmod(s.file("up"), c.old); err != nil {
				t.Fatal(err)
			}
			u := s.sending("ftp://"+s.Addr, "up")
			u.Replace = true
			s.begin(t, u, nil)
			if code := s.finish(t, u); code != c.code {
				t.Fatalf("got %q, want %q", code, c.code)
			}
			if info, err := os.Stat(s.file("up")); err != nil || info.Mode() != c.want {
				t.Errorf("got %v, %v, want the mode %o", info, err, c.want)
			}
			if c.code != "" {
				s.expect(t, "up", []byte("old"))
				partial, _ := url.Parse(u.Session.URL)
				s.expect(t, strings.TrimPrefix(partial.Path, "/"), nil)
				return
			}
			s.expect(t, "up", s.content)
			if got := fs.FileMode(whileSent.Load()); c.want&0o004 == 0 && !c.privateDefault && got != c.want|0o600 {
				t.Errorf("the content was sent to a file with the mode %o", got)
			}
		})
	}
}

// fakeMode returns the replies of a server that reports one mode for all files.
func fakeMode(mode string) map[string]string {
	return map[string]string{
		"FEAT": "211-Features\r\n SIZE\r\n MLST type*;UNIX.mode*;\r\n211 End",
		"MLST": "250-Start\r\n type=file;UNIX.mode=" + mode + "; up\r\n250 End",
	}
}
