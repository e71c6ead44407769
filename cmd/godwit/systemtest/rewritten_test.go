//go:build integration || race

package systemtest

import (
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
	"godwit/storage/backend/ftp/ftptest"
)

// The sources of these tests are rewritten with the same size and time.

func ftpURL(server *ftptest.Server) string {
	return "ftp://" + ftptest.User + ":" + ftptest.Password + "@" + server.Addr
}

func TestOverwriteCopiesRewrittenSource(t *testing.T) {
	w := newCopyWorld(t)
	from := t.TempDir()
	to := t.TempDir()
	source := ftpURL(ftptest.New(t, from)) + "/x"
	modified := time.Now().Add(-time.Hour)
	for name, folder := range map[string]string{"/downloaded": to, "/uploaded": ftpURL(ftptest.New(t, to))} {
		for _, text := range []string{"AAA", "BBB"} {
			writeDated(t, from+"/x", text, modified)
			out := w.exits(t, 0, "cp", source, folder+name, "--if-exists=overwrite")
			if got, err := os.ReadFile(to + name); string(got) != text {
				t.Errorf("%s has %q, %v; want %q\n%s", name, got, err, text, out)
			}
		}
	}
}

// cutWriter fails after a number of bytes.
type cutWriter struct {
	io.Writer
	left int
}

func (w *cutWriter) Write(p []byte) (int, error) {
	w.left -= len(p)
	if w.left < 0 {
		return 0, io.ErrClosedPipe
	}
	return w.Writer.Write(p)
}

func TestResumedMoveOfRewrittenSource_Long(t *testing.T) {
	speedtest.Long(t)
	const size = 1 << 20
	w := newCopyWorld(t)
	from := t.TempDir()
	to := t.TempDir()
	modified := time.Now().Add(-time.Hour)
	rewritten := strings.Repeat("B", size)
	writeDated(t, from+"/x", strings.Repeat("A", size), modified)
	server := ftptest.New(t, from)
	var cut, resumed atomic.Bool
	server.Sending = func(_ string, data io.Writer) io.Writer {
		if cut.Swap(true) {
			return data
		}
		return &cutWriter{Writer: data, left: size / 2}
	}
	server.Refuse = func(command, _ string) string {
		if command == "RETR" && cut.Load() && !resumed.Load() {
			return "450 busy"
		}
		return ""
	}
	args := []string{"mv", ftpURL(server) + "/x", to + "/", "--stable-for=0", "--connections=1", "--retries=0"}
	w.exits(t, 1, args...)
	writeDated(t, from+"/x", rewritten, modified)
	resumed.Store(true)
	w.exits(t, 0, args...)
	if got, err := os.ReadFile(to + "/x"); string(got) != rewritten {
		t.Errorf("the copy has %d bytes of the first version, %v", strings.Count(string(got), "A"), err)
	}
	if left, _ := os.ReadDir(from); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}
