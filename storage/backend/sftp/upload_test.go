package sftp_test

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// sending is an upload together with the logic that the actors would apply to it.
type sending struct {
	client *sftp.Client
	upload.Upload
	read atomic.Int64
}

// made is the modification time of the source of every upload.
var made = time.Date(2020, 5, 17, 12, 0, 0, 0, time.UTC)

func newSending(c *sftp.Client, url string, content []byte) *sending {
	s := &sending{client: c}
	s.Upload = upload.Upload{
		URL: url, Headers: login(sftptest.User, sftptest.Password), Size: int64(len(content)),
		Outgoing: request.Outgoing{SourcePin: request.Pin{Modified: made}}, Mode: func() fs.FileMode { return 0o750 },
		Open: func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
			return io.NopCloser(io.TeeReader(bytes.NewReader(content[offset:offset+length]), counter{&s.read})), nil
		},
		OpenQuietly: func(_ context.Context, offset, length int64) (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(content[offset : offset+length])), nil
		},
	}
	return s
}

type counter struct{ n *atomic.Int64 }

func (c counter) Write(p []byte) (int, error) {
	c.n.Add(int64(len(p)))
	return len(p), nil
}

// once makes one attempt, with the same requests and state as package transfer would use.
func (s *sending) once(t *testing.T) (f *upload.Failure) {
	t.Helper()
	defer func() {
		if f != nil && f.Err.Code == errcode.SessionLost {
			if e := s.client.Discard(t.Context(), &s.Upload, s.Session.URL); e != nil {
				t.Log(e)
			}
			s.Session = outgoing.Session{Exposed: s.Session.Exposed}
		}
	}()
	var found upload.Found
	if s.Session.URL == "" && !s.Session.Exposed {
		opened, f := s.client.OpenSession(t.Context(), &s.Upload)
		if f != nil {
			return f
		}
		s.Session = opened.Session
	} else if found, f = s.client.FindSession(t.Context(), &s.Upload); f != nil || found.Answer != nil {
		return f
	}
	if found.Offset < s.Session.Offset {
		return &upload.Failure{Err: errcode.Errorf(errcode.SessionLost, "the server has %d bytes", found.Offset)}
	}
	s.Session.Offset = found.Offset
	// As with the real sender, Send sees the session as it was when Send began.
	d := s.Upload
	_, f = s.client.Send(t.Context(), &d, found.Offset, upload.Progress{
		Confirmed: func(offset int64, _ time.Time) { s.Session.Offset = max(s.Session.Offset, offset) },
		Synced: func(offset int64) {
			s.Session.Offset = max(s.Session.Offset, offset)
			s.Session.Synced = offset
		},
	})
	s.Session.Exposed = s.Session.Exposed || (f != nil && f.Unknown)
	return f
}

// must sends the whole content, and checks that the folder then contains only the file.
func (s *sending) must(t *testing.T, path string, content []byte) {
	t.Helper()
	if f := s.once(t); f != nil {
		t.Fatal(f.Err)
	}
	got, err := os.ReadFile(path)
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("%d bytes arrived, %v", len(got), err)
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(path), ".*")); len(left) > 0 {
		t.Errorf("there is %v", left)
	}
}

func TestUpload(t *testing.T) {
	s := newSite(t)
	folder := filepath.Join(filepath.Dir(s.path), "new", "folder")
	for name, size := range map[string]int{"empty": 0, "small": 10, "big file%": len(s.content), strings.Repeat("ä", 127): 1} {
		path := filepath.Join(folder, name)
		up := newSending(s.client, place.BelowURL("sftp://"+s.Addr+"/~/new/folder/", name), s.content[:size])
		up.must(t, path, s.content[:size])
		info, err := os.Stat(path)
		if err != nil || !info.ModTime().Equal(made) || info.Mode() != 0o750 {
			t.Errorf("Stat of the uploaded file %s = %v, %v; want the modification time %v and the mode 0750",
				name, info, err, made)
		}
	}
	if n := s.Accepted.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
}

func TestUploadGoesOn(t *testing.T) {
	speedtest.Slow(t)
	s := newSite(t)
	content := bytes.Repeat(s.content, 4)
	up := newSending(s.client, "sftp://"+s.Addr+"/~/up", content)
	s.CutAfter.Store(5 << 20)
	breaks := 0
	for up.once(t) != nil {
		breaks++
		if breaks > 20 {
			t.Fatal("it never arrives")
		}
		growing, _ := filepath.Glob(filepath.Join(filepath.Dir(s.path), ".up*"))
		if info, err := os.Stat(strings.Join(growing, " ")); err != nil || info.Mode().Perm()&0o007 != 0 {
			t.Errorf("others may read what has arrived: %v, %v", info, err)
		}
		s.client.Close() // another node has other connections
	}
	s.CutAfter.Store(0)
	up.must(t, filepath.Join(filepath.Dir(s.path), "up"), content) // as if the response was lost
	if most := int64(len(content) + breaks*4<<20); breaks == 0 || up.read.Load() > most {
		t.Errorf("%d bytes were read, %d are enough after %d breaks", up.read.Load(), most, breaks)
	}
}

func TestUploadAgainstWhatExists(t *testing.T) {
	s := newSite(t)
	url := "sftp://" + s.Addr + "/~/a%20b%25.bin"
	up := newSending(s.client, url, []byte("new"))
	if f := up.once(t); f == nil || f.Err.Code != errcode.DestExists {
		t.Errorf("it exists: %+v", f)
	}
	// The destination may appear during the upload.
	late := newSending(s.client, "sftp://"+s.Addr+"/~/late", []byte("new"))
	opened, f := s.client.OpenSession(t.Context(), &late.Upload)
	if f != nil {
		t.Fatal(f.Err)
	}
	late.Session = opened.Session
	write(t, filepath.Join(filepath.Dir(s.path), "late"), []byte("old"))
	if f := late.once(t); f == nil || f.Err.Code != errcode.DestExists {
		t.Errorf("it came to exist: %+v", f)
	}
	if e := s.client.Discard(t.Context(), &late.Upload, late.Session.URL); e != nil {
		t.Errorf("Discard of the refused upload = %v, want nil", e)
	}
	up.Replace = true
	up.must(t, s.path, []byte("new"))
	if info, err := os.Stat(s.path); err != nil || info.Mode() != 0o600 {
		t.Errorf("permissions of the file that was replaced: %v, %v", info, err)
	}
	up = newSending(s.client, "sftp://"+s.Addr+filepath.Dir(s.path), []byte("new"))
	if f := up.once(t); f == nil || f.Err.Code != errcode.Status {
		t.Errorf("a folder: %+v", f)
	}
}

func TestUploadStopsWithItsNode(t *testing.T) {
	s := newSite(t)
	up := newSending(s.client, "sftp://"+s.Addr+"/~/up", s.content)
	up.Finishing = func() bool { return up.read.Load() >= 1<<20 }
	if f := up.once(t); f == nil || f.Err.Code != errcode.ShuttingDown || up.Session.Offset < 1<<20 {
		t.Errorf("%+v after %d bytes", f, up.Session.Offset)
	}
	up.Finishing = nil
	up.must(t, filepath.Join(filepath.Dir(s.path), "up"), s.content)
}

func TestUploadWhoseFileIsGone(t *testing.T) {
	s := newSite(t)
	up := newSending(s.client, "sftp://"+s.Addr+"/~/up", s.content)
	up.Session.URL = "sftp://" + s.Addr + "/~/.up.godwit-part"
	if _, f := s.client.Send(t.Context(), &up.Upload, 10, upload.Progress{}); f == nil || f.Err.Code != errcode.SessionLost {
		t.Errorf("Send without its partial file fails with %+v, want the code %s", f, errcode.SessionLost)
	}
}
