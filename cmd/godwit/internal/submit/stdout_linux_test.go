package submit

import (
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

func TestPipeGrowsOnlyForLongOutput(t *testing.T) {
	const small = 64 << 10
	for _, c := range []struct {
		name                  string
		before, output, after int
	}{
		{"short output", small, longOutput - 1, small},
		{"long output", small, longOutput, pipeSize},
		{"larger pipe", 2 * pipeSize, longOutput, 2 * pipeSize},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, w, err := os.Pipe()
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			defer w.Close()
			if _, err := unix.FcntlInt(w.Fd(), unix.F_SETPIPE_SZ, c.before); err != nil {
				t.Skipf("cannot set the size of a pipe: %v", err)
			}
			go func() { _, _ = io.Copy(io.Discard, r) }()
			if _, err := (&pipeWriter{w: w}).Write(make([]byte, c.output)); err != nil {
				t.Fatal(err)
			}
			if size, err := unix.FcntlInt(w.Fd(), unix.F_GETPIPE_SZ, 0); err != nil || size != c.after {
				t.Errorf("pipe size = %d, %v; want %d", size, err, c.after)
			}
		})
	}
}
