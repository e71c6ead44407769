package ftp_test

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	mrand "math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"godwit/internal/network"
	"godwit/storage/backend"
	"godwit/storage/backend/ftp"
	"godwit/storage/backend/ftp/ftptest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// site is a server with one file, and a client.
type site struct {
	*ftptest.Server
	content []byte
	path    string
	client  *ftp.Client
}

func newSite(t *testing.T) *site {
	dir := t.TempDir()
	s := &site{Server: ftptest.New(t, dir), content: make([]byte, 3<<20+17), path: filepath.Join(dir, "a b%.bin")}
	_, _ = mrand.NewChaCha8([32]byte{}).Read(s.content)
	write(t, s.path, s.content)
	s.client = ftp.New(network.Config{Policy: network.ForegroundPolicy()})
	t.Cleanup(s.client.Close)
	return s
}

func write(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	hourAgo := time.Now().Add(-time.Hour)
	if err := os.Chtimes(path, hourAgo, hourAgo); err != nil {
		t.Fatal(err)
	}
}

func login(name, password string) []place.Header {
	return []place.Header{{Name: "Authorization", Value: "Basic " + base64.StdEncoding.EncodeToString([]byte(name+":"+password))}}
}

// all asks for the whole file.
func (s *site) all() backend.Request {
	return backend.Request{
		URL: "ftp://" + s.Addr + "/a%20b%25.bin", Headers: login(ftptest.User, ftptest.Password),
		Length: content.UnknownSize, Size: content.UnknownSize,
	}
}

// part returns a request for a range of the version that a response describes.
func (s *site) part(of *backend.Response) backend.Request {
	req := s.all()
	req.Offset = 1<<20 + 5
	req.Length = 1 << 20
	req.Size = of.Size
	req.Validator = of.Validator
	return req
}

// open opens and reads a file, and fails the test on an error.
func (s *site) open(t *testing.T, req backend.Request) (*backend.Response, []byte) {
	t.Helper()
	r, err := s.client.Open(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	got, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r, got
}

// codeOf returns the code of err, and fails the test if there is no error.
func codeOf(t *testing.T, err error) errcode.Code {
	t.Helper()
	e, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		t.Fatalf("the error is %v", err)
	}
	return e.Code
}

func TestOpenReadsRanges(t *testing.T) {
	s := newSite(t)
	first, got := s.open(t, s.all())
	if !bytes.Equal(got, s.content) || !first.Ranges || !first.Validator.Strong() || first.Size != int64(len(s.content)) {
		t.Errorf("%d bytes, %+v", len(got), first)
	}
	req := s.part(first)
	if _, got := s.open(t, req); !bytes.Equal(got, s.content[req.Offset:req.Offset+req.Length]) {
		t.Errorf("%d bytes of a part", len(got))
	}
	s.open(t, s.all())
	if n := s.Accepted.Load(); n != 1 {
		t.Errorf("%d connections", n)
	}
	s.Cut()
	s.open(t, s.all()) // the connection that was kept has ended
}

// If a server names a different address for the data connection, the client does not connect to
// that address.
func TestDataComesFromTheServer(t *testing.T) {
	s := newSite(t)
	s.PasvHost = "192,0,2,1"
	if _, got := s.open(t, s.all()); !bytes.Equal(got, s.content) {
		t.Errorf("%d bytes", len(got))
	}
}

func TestServerWithoutRanges(t *testing.T) {
	s := newSite(t)
	s.NoRest = true
	first, _ := s.open(t, s.all())
	r, got := s.open(t, s.part(first))
	if r.Offset != 0 || r.Ranges || !bytes.Equal(got, s.content) {
		t.Errorf("%d bytes from %d", len(got), r.Offset)
	}
}

// A refusal of SIZE and MDTM does not prove that a file is missing; only the reply to RETR does.
func TestRefusedDescriptionIsUnknown(t *testing.T) {
	s := newSite(t)
	req := s.all()
	req.URL += ".other"
	req.Method = "HEAD"
	if r, _ := s.open(t, req); r.Size != content.UnknownSize || !r.Validator.Empty() {
		t.Errorf("the response is %+v", r)
	}
	req.Method = ""
	if _, err := s.client.Open(t.Context(), req); codeOf(t, err) != errcode.SourceMissing {
		t.Errorf("the download fails with %v", err)
	}
}

func TestOpenNoticesChange(t *testing.T) {
	s := newSite(t)
	r, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if _, err := io.ReadFull(r.Body, make([]byte, 1000)); err != nil {
		t.Fatal(err)
	}
	f, err := os.OpenFile(s.path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString("x"); err != nil {
		t.Fatal(err)
	}
	_ = f.Close()
	if _, err := io.ReadAll(r.Body); codeOf(t, err) != errcode.SourceChanged {
		t.Errorf("a file that grows while it is read: %v", err)
	}
	if _, err := s.client.Open(t.Context(), s.part(r)); codeOf(t, err) != errcode.SourceChanged {
		t.Errorf("another size: %v", err)
	}
}

func TestOpenRefuses(t *testing.T) {
	s := newSite(t)
	for name, tt := range map[string]struct {
		change func(*backend.Request)
		want   errcode.Code
	}{
		"no file":        {func(r *backend.Request) { r.URL = "ftp://" + s.Addr + "/none" }, errcode.SourceMissing},
		"wrong password": {func(r *backend.Request) { r.Headers = login(ftptest.User, "guess") }, errcode.Login},
		"anonymous":      {func(r *backend.Request) { r.Headers = nil }, errcode.Login},
		"no TLS":         {func(r *backend.Request) { r.URL = "ftps://" + s.Addr + "/a" }, errcode.Status},
		"no proxy":       {func(r *backend.Request) { r.Network.Proxy = "ftp://" + s.Addr }, errcode.Network},
	} {
		t.Run(name, func(t *testing.T) {
			req := s.all()
			tt.change(&req)
			if _, err := s.client.Open(t.Context(), req); codeOf(t, err) != tt.want {
				t.Errorf("got %v, want %s", err, tt.want)
			}
		})
	}
}

func TestServicePolicyHolds(t *testing.T) {
	s := newSite(t)
	c := ftp.New(network.Config{})
	defer c.Close()
	if _, err := c.Open(t.Context(), s.all()); codeOf(t, err) != errcode.Egress {
		t.Errorf("a loopback address: %v", err)
	}
	if n := s.Accepted.Load(); n != 0 {
		t.Errorf("%d connections", n)
	}
}
