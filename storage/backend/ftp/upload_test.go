package ftp_test

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"godwit/storage/backend/ftp/ftptest"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// sending returns an upload of the content of the site.
func (s *site) sending(base, name string) *upload.Upload {
	u := &upload.Upload{URL: base + "/" + name, Headers: login(ftptest.User, ftptest.Password), Size: int64(len(s.content))}
	u.Open = func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(s.content[offset : offset+length])), nil
	}
	return u
}

func (s *site) file(name string) string { return filepath.Join(filepath.Dir(s.path), name) }

// begin opens the session of an upload. If stored is not nil, it writes stored to the upload's
// file, as if an attempt had been interrupted.
func (s *site) begin(t *testing.T, u *upload.Upload, stored []byte) {
	t.Helper()
	opened, f := s.client.OpenSession(t.Context(), u)
	if f != nil {
		t.Fatal(f.Err)
	}
	u.Session = opened.Session
	u.Session.Exposed = u.Outgoing.InPlace && stored != nil
	partial, _ := url.Parse(cmp.Or(opened.URL, u.URL))
	if stored != nil {
		write(t, s.file(partial.Path), stored)
	}
}

// finish does the rest of an upload, and returns its error code.
func (s *site) finish(t *testing.T, u *upload.Upload) errcode.Code {
	t.Helper()
	var found upload.Found
	var f *upload.Failure
	if u.Session.URL != "" || u.Session.Exposed {
		found, f = s.client.FindSession(t.Context(), u)
	}
	if f == nil && found.Answer == nil {
		_, f = s.client.Send(t.Context(), u, found.Offset, upload.Progress{Confirmed: func(int64, time.Time) {}})
	}
	if f != nil {
		t.Log(f.Err)
		return f.Err.Code
	}
	return ""
}

func (s *site) expect(t *testing.T, name string, want []byte) {
	t.Helper()
	if got, _ := os.ReadFile(s.file(name)); !bytes.Equal(got, want) {
		t.Errorf("%s has %d other bytes, want %d", name, len(got), len(want))
	}
}

func refusing(reply string, commands ...string) func(command, argument string) string {
	return func(command, _ string) string {
		if slices.Contains(commands, command) {
			return reply
		}
		return ""
	}
}

func TestUploadResumes(t *testing.T) {
	const half = 3 << 19
	for name, c := range map[string]struct {
		refused          []string
		inPlace, damaged bool
		want             errcode.Code
		resumed          bool
	}{
		"with REST":                    {resumed: true},
		"with APPE":                    {refused: []string{"REST"}, resumed: true},
		"a file that cannot be read":   {refused: []string{"RETR"}, resumed: true},
		"not without REST and APPE":    {refused: []string{"REST", "APPE"}, want: errcode.SessionLost},
		"not without SIZE":             {refused: []string{"SIZE"}},
		"not after other bytes":        {damaged: true, want: errcode.SessionLost},
		"in place":                     {inPlace: true, resumed: true},
		"in place from the start":      {inPlace: true, refused: []string{"REST", "APPE"}},
		"not in place on another file": {inPlace: true, damaged: true, want: errcode.UploadIncomplete},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			if len(c.refused) > 0 {
				s.Refuse = refusing("502 unknown", c.refused...)
			}
			u := s.sending("ftp://"+s.Addr, "up")
			stored := slices.Clone(s.content[:half])
			u.Outgoing.InPlace = c.inPlace
			if c.damaged {
				stored[half-1]++
			}
			s.begin(t, u, stored)
			if code := s.finish(t, u); code != c.want {
				t.Fatalf("got %q, want %q", code, c.want)
			}
			if c.want != "" {
				return
			}
			s.expect(t, "up", s.content)
			if resumed := s.Stored.Load() == u.Size-half; resumed != c.resumed {
				t.Errorf("%d of %d bytes were sent", s.Stored.Load(), u.Size)
			}
		})
	}
}

// If SIZE is one byte short, APPE repeats a byte, and the final size looks right.
func TestUploadDetectsAppendAtWrongOffset(t *testing.T) {
	const size = 200 << 10
	for _, stored := range []int{size / 2, size} {
		s := newSite(t)
		s.content = s.content[:size]
		s.Refuse = func(command, name string) string {
			if info, err := os.Stat(s.file(name)); command == "SIZE" && err == nil {
				return fmt.Sprint("213 ", info.Size()-1)
			}
			return refusing("502 unknown", "REST")(command, name)
		}
		u := s.sending("ftp://"+s.Addr, "up")
		s.begin(t, u, s.content[:stored])
		if code := s.finish(t, u); code != errcode.SessionLost {
			t.Errorf("after %d stored bytes: got %q, want %q", stored, code, errcode.SessionLost)
		}
	}
}

func TestUploadKeepsAFileThatAppearsMeanwhile(t *testing.T) {
	s := newSite(t)
	u := s.sending("ftp://"+s.Addr, "up")
	s.begin(t, u, nil)
	write(t, s.file("up"), []byte("theirs"))
	if code := s.finish(t, u); code != errcode.DestExists {
		t.Errorf("got %q", code)
	}
	s.expect(t, "up", []byte("theirs"))
}

func TestUploadWhereRenameReplacesNothing(t *testing.T) {
	for renames, want := range map[bool]errcode.Code{true: "", false: errcode.UploadRename} {
		s := newSite(t)
		s.Refuse = func(command, name string) string {
			if _, err := os.Stat(s.file(name)); command == "RNTO" && (err == nil || !renames) {
				return "553 no"
			}
			return ""
		}
		write(t, s.file("up"), []byte("old"))
		u := s.sending("ftp://"+s.Addr, "up")
		u.Replace = true
		s.begin(t, u, nil)
		if code := s.finish(t, u); code != want {
			t.Errorf("got %q, want %q", code, want)
		}
		s.expect(t, "up", map[bool][]byte{true: s.content, false: []byte("old")}[renames])
		if old, _ := filepath.Glob(s.file(".*.godwit-old")); len(old) > 0 {
			t.Errorf("left behind: %s", old)
		}
	}
}

func TestUploadOfWrongSizeIsNotPublished(t *testing.T) {
	s := newSite(t)
	s.Refuse = func(command, name string) string {
		if _, err := os.Stat(s.file(name)); command == "SIZE" && err == nil {
			return "213 17"
		}
		return ""
	}
	u := s.sending("ftp://"+s.Addr, "up")
	s.begin(t, u, nil)
	if code := s.finish(t, u); code != errcode.SessionLost {
		t.Errorf("got %q", code)
	}
	s.expect(t, "up", nil)
}

func TestUploadOfChangedSourceLeavesNoFile(t *testing.T) {
	for _, inPlace := range []bool{false, true} {
		s := newSite(t)
		u := s.sending("ftp://"+s.Addr, "up")
		u.Outgoing.InPlace = inPlace
		u.Open = func(context.Context, int64, int64) (io.ReadCloser, error) {
			return io.NopCloser(io.MultiReader(bytes.NewReader(s.content[:1<<20]), iotest.ErrReader(errcode.Errorf(errcode.SourceChanged, "changed")))), nil
		}
		s.begin(t, u, nil)
		if code := s.finish(t, u); code != errcode.SourceChanged {
			t.Errorf("got %q", code)
		}
		if _, err := os.Stat(s.file("up")); err == nil {
			t.Errorf("in place %t: the file exists", inPlace)
		}
	}
}

// TestUploadToServers writes over TLS to vsftpd and ProFTPD. ProFTPD resumes nothing by default.
func TestUploadToServers(t *testing.T) {
	for name, want := range map[string]errcode.Code{"vsftpd": "", "proftpd": errcode.SessionLost} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			dir := filepath.Dir(s.path)
			network := place.Network{Authorities: newCertificate(t, dir)}
			pem := filepath.Join(dir, "tls.pem")
			var base string
			if name == "vsftpd" {
				base = vsftpd(t, dir, "write_enable=YES\nanon_upload_enable=YES\nanon_mkdir_write_enable=YES\nanon_other_write_enable=YES\n"+
					"ssl_enable=YES\nallow_anon_ssl=YES\nforce_anon_data_ssl=YES\nrequire_ssl_reuse=YES\nssl_ciphers=HIGH\nrsa_cert_file="+pem+"\n")
			} else {
				base = proftpd(t, dir, "LoadModule mod_tls.c\nTLSEngine on\nTLSRequired on\nTLSRSACertificateFile "+pem+"\nTLSRSACertificateKeyFile "+pem+"\n")
			}
			send := func(path string, size int, stored []byte) errcode.Code {
				u := s.sending("ftps://"+base, path)
				u.Network = network
				u.Size = int64(size)
				u.Replace = true
				if name == "vsftpd" {
					u.Headers = nil // anonymous
				}
				s.begin(t, u, stored)
				return s.finish(t, u)
			}
			for _, size := range []int{0, len(s.content)} { // the second file replaces the first
				if code := send("new/folder/up", size, nil); code != "" {
					t.Fatalf("%d bytes: %s", size, code)
				}
				s.expect(t, "new/folder/up", s.content[:size])
			}
			if code := send("resumed", len(s.content), s.content[:1<<20]); code != want {
				t.Errorf("resuming: got %q, want %q", code, want)
			} else if code == "" {
				s.expect(t, "resumed", s.content)
			}
		})
	}
}

func TestUploadToServerThatHangsUpAfterTransfer(t *testing.T) {
	s := newSite(t)
	s.content = s.content[:10]
	var stored atomic.Bool
	s.Refuse = func(command, _ string) string {
		if stored.Swap(command == "STOR") {
			return "421 timeout"
		}
		return ""
	}
	u := s.sending("ftp://"+s.Addr, "up")
	s.begin(t, u, nil)
	if code := s.finish(t, u); code != "" {
		t.Errorf("got %q", code)
	}
	s.expect(t, "up", s.content)
}

// FTP cannot create a file exclusively, and opening a source on another server may take long.
func TestInPlaceKeepsFileThatAppearsWhileSourceOpens(t *testing.T) {
	s := newSite(t)
	u := s.sending("ftp://"+s.Addr, "up")
	u.Outgoing.InPlace = true
	s.begin(t, u, nil)
	open := u.Open
	u.Open = func(ctx context.Context, offset, length int64) (io.ReadCloser, error) {
		write(t, s.file("up"), []byte("theirs"))
		return open(ctx, offset, length)
	}
	_, f := s.client.Send(t.Context(), u, 0, upload.Progress{Confirmed: func(int64, time.Time) {}})
	if f == nil || f.Err.Code != errcode.DestExists || f.Unknown {
		t.Errorf("failure %+v, want %s", f, errcode.DestExists)
	}
	if got, err := os.ReadFile(s.file("up")); string(got) != "theirs" {
		t.Errorf("the other file was replaced by %d bytes: %v", len(got), err)
	}
}

func TestOnlyAFullDiskIsWaitedFor(t *testing.T) {
	for reply, want := range map[string]errcode.Code{"552 quota exceeded": errcode.UploadTooLarge, "452 no space": errcode.StatusRetry} {
		s := newSite(t)
		s.Refuse = refusing(reply, "STOR", "APPE")
		u := s.sending("ftp://"+s.Addr, "up")
		s.begin(t, u, nil)
		if code := s.finish(t, u); code != want {
			t.Errorf("after %q: got %q, want %q", reply, code, want)
		}
	}
}
