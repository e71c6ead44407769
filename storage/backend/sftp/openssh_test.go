package sftp_test

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// openSSH is an OpenSSH server with the settings that reach it.
type openSSH struct {
	*sftptest.OpenSSH
	network place.Network
}

func newOpenSSH(t *testing.T) *openSSH {
	speedtest.Full(t)
	s, err := sftptest.StartOpenSSH(t.TempDir())
	if errors.Is(err, sftptest.ErrNoOpenSSH) {
		speedtest.Missing(t, err)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return &openSSH{s, place.Network{Key: s.Key, HostKey: s.HostKey}}
}

func TestOpenSSH(t *testing.T) {
	s := newOpenSSH(t)
	dir := t.TempDir()
	sent := make([]byte, 5<<20+3)
	write(t, filepath.Join(dir, "big file"), sent)
	c := newClient(t, "")
	req := backend.Request{
		URL: "sftp://" + s.Addr + dir + "/big%20file", Headers: login(s.User, ""), Length: content.UnknownSize, Size: content.UnknownSize,
		Network: s.network,
	}
	for range 2 {
		if got := readAll(t, c, req); len(got) != len(sent) {
			t.Errorf("%d bytes", len(got))
		}
	}
	req.Offset = 1 << 20
	req.Length = 2 << 20
	if got := readAll(t, c, req); len(got) != 2<<20 {
		t.Errorf("%d bytes of a part", len(got))
	}
}

// TestUploadToOpenSSH breaks the connection halfway through the upload.
func TestUploadToOpenSSH(t *testing.T) {
	s := newOpenSSH(t)
	path := filepath.Join(t.TempDir(), "new", "file")
	sent := make([]byte, 20<<20+3)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	up := newSending(newClient(t, ""), "sftp://"+s.Addr+path, sent)
	up.Headers = login(s.User, "")
	up.Network = s.network
	var streams atomic.Int32
	up.Connected = func(n int) { streams.Store(max(streams.Load(), int32(n))) }
	var cut sync.Once
	up.Finishing = func() bool {
		if up.read.Load() > int64(len(sent)/2) {
			cut.Do(s.Cut)
		}
		return false
	}
	if f := up.once(t); f == nil || f.Err.Code != errcode.Reset {
		t.Fatalf("the upload whose connection is cut fails with %+v, want the code %s", f, errcode.Reset)
	}
	up.must(t, path, sent)
	if n := up.read.Load() - int64(len(sent)); n > 10<<20 {
		t.Errorf("%d bytes were sent twice", n)
	}
	if streams.Load() != 2 {
		t.Errorf("%d streams were used at a time", streams.Load())
	}
	again := newSending(up.client, up.URL, sent[:10])
	again.Headers = up.Headers
	again.Network = up.Network
	if f := again.once(t); f == nil || f.Err.Code != errcode.DestExists {
		t.Errorf("it exists: %+v", f)
	}
	again.Replace = true
	again.must(t, path, sent[:10])
}
