package sftp_test

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"sync/atomic"
	"testing"

	"godwit/storage/backend/sftp/sftptest"
)

func TestDescribingDoesNotOpen(t *testing.T) {
	s := newSite(t)
	s.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "open" {
			t.Error("the file was opened")
		}
		serve()
		return sftptest.OK
	})
	head := s.all()
	head.Method = http.MethodHead
	r, err := s.client.Open(t.Context(), head)
	if err != nil || r.Size != int64(len(s.content)) || !r.Validator.Strong() {
		t.Fatalf("%+v, %v", r, err)
	}
}

func TestServerRemovesFileWhenItIsClosed(t *testing.T) {
	s := newSite(t)
	closed := make(chan struct{})
	s.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		serve()
		if r.Type == "close" && os.Remove(s.path) == nil {
			close(closed)
		}
		return sftptest.OK
	})
	download, end := context.WithCancel(t.Context())
	defer end()
	var got bytes.Buffer
	for got.Len() < len(s.content) {
		req := s.all()
		req.Offset = int64(got.Len())
		req.Length = 1 << 20
		req.Retain = true
		r, err := s.client.Open(download, req)
		if err != nil {
			t.Fatalf("at byte %d: %v", got.Len(), err)
		}
		if _, err := got.ReadFrom(r.Body); err != nil {
			t.Fatal(err)
		}
		r.Body.Close()
	}
	if !bytes.Equal(got.Bytes(), s.content) {
		t.Error("other bytes have arrived")
	}
	end()
	<-closed
}

func TestEarlyEndIsNotTheEnd(t *testing.T) {
	s := newSite(t)
	write(t, s.path, s.content[:100_000])
	const endOfFile sftptest.Status = 1
	var reads atomic.Int32
	s.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "read" && reads.Add(1) == 2 {
			return endOfFile
		}
		serve()
		return sftptest.OK
	})
	r, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if n, err := new(bytes.Buffer).ReadFrom(r.Body); err == nil || r.Size != 100_000 {
		t.Errorf("%d of %d bytes were delivered as the file", n, r.Size)
	}
}
