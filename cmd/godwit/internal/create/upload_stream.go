package create

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// The parts of a stream double in size after each 1,000, and must fit into the memory budget of 256 MiB.
const (
	// streamPart is the size of the first parts in bytes. The parts of 100 GiB then stay within 64 MiB, and a stream
	// can have 484 GiB.
	streamPart = 16 << 20
	// maxStart is the size in bytes from which an input is spooled to its end, because the disk holds more than a stream.
	maxStart = 242 << 30
	// streamGCPercent keeps garbage from growing as large as the parts.
	streamGCPercent = 20
	// spaceInterval is how many bytes are read between two checks of the free space.
	spaceInterval = 1 << 20
)

// startReader reads the start of an input, and ends early if the spool is full.
type startReader struct {
	r io.Reader
	// isFull reports whether a spool of size bytes must not grow. It is nil if the whole input is spooled.
	isFull func(size int64) bool
	// size is how many bytes were read, and checked is the size at the last call of isFull.
	size, checked int64
	// full reports that the reader ended early.
	full bool
}

func (s *startReader) Read(p []byte) (int, error) {
	if s.isFull != nil && s.size-s.checked >= spaceInterval && s.size < maxStart {
		s.checked = s.size
		s.full = s.isFull(s.size)
	}
	if s.full {
		return 0, io.EOF
	}
	n, err := s.r.Read(p)
	s.size += int64(n)
	return n, err
}

// stream uploads the spooled source of t, followed by rest.
func (u *uploader) stream(ctx context.Context, s *session.Session, t *pb.Transfer, rest io.Reader) (err error) {
	if !u.Quiet.Quiet && u.App.Format != cli.JSON {
		fmt.Fprintln(u.App.Stderr, "Streaming the rest of the input to save disk space. This upload cannot be resumed.")
	}
	setGCPercent(streamGCPercent)
	pipeCtx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	if t.Source.Url, err = s.Pipe(pipeCtx, t.GetSource().GetUrl(), rest); err != nil {
		return err
	}
	t.PartSize = cmp.Or(t.GetPartSize(), streamPart)
	u.Streaming = true
	if err := u.RunOne(ctx, s, t); err != nil {
		return err
	}
	// After a skipped upload, the writer of the input would otherwise die of SIGPIPE.
	disconnect()
	_, err = io.Copy(io.Discard, contextReader{ctx: ctx, r: rest})
	return err
}
