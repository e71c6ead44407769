package create

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// A stream's part size doubles every 1,000 parts, and its parts must fit in the 256 MiB memory budget.
const (
	// streamPart is the initial part size in bytes. It keeps parts within 64 MiB for the first 100 GiB, and allows
	// streams of up to 484 GiB.
	streamPart = 16 << 20
	// maxStart is the amount of spooled input, in bytes, after which the upload no longer switches to streaming. A disk
	// that has held this much has room for more than a stream could upload, so the rest is spooled too.
	maxStart = 242 << 30
	// streamGCPercent is the GOGC value used while streaming. It is low because the large part buffers would otherwise
	// let a lot of garbage accumulate.
	streamGCPercent = 20
	// spaceInterval is the number of bytes read between free space checks.
	spaceInterval = 1 << 20
)

// startReader reads the part of an input that is spooled to disk. It returns io.EOF early once the spool is full, so
// that the caller can stream the rest.
type startReader struct {
	r io.Reader
	// isFull reports whether a spool of the given size has reached its limit. If it is nil, the whole input is spooled.
	isFull func(size int64) bool
	// size is the number of bytes read. checked is its value at the last call to isFull.
	size, checked int64
	// full reports whether the reader stopped early.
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
func (u *uploader) stream(ctx context.Context, s *session.Session, t *pb.Transfer, rest io.Reader, lock *session.PipeLock) (err error) {
	if u.Quiet.ShowsHints(u.App) {
		fmt.Fprintln(u.App.Stderr, "Streaming the rest of the input to save disk space. This upload cannot be resumed.")
	}
	setGCPercent(streamGCPercent)
	pipeCtx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	if t.Source.Url, err = s.Pipe(pipeCtx, t.GetSource().GetUrl(), rest); err != nil {
		return err
	}
	if err := lock.SetSource(t.GetSource().GetUrl()); err != nil {
		return err
	}
	t.PartSize = cmp.Or(t.GetPartSize(), streamPart)
	u.Streaming = true
	if err := u.RunOne(ctx, s, t); err != nil {
		if cli.Describe(err).GetCode() == string(errcode.DestExists) && t.GetCompletionGroup() == "" {
			deleteRejected(ctx, s, t.GetSource().GetUrl())
		}
		return err
	}
	// Drain the input. If the upload was skipped, the process writing it would otherwise be killed by SIGPIPE.
	disconnect()
	_, err = io.Copy(io.Discard, &contextReader{ctx: ctx, r: rest})
	return err
}

// deleteRejected deletes the failed transfer of a pipe whose destination has other content. Spooled input is rejected
// before it has a transfer, and in both cases the command can then be repeated with its ID and --if-exists overwrite.
func deleteRejected(ctx context.Context, s *session.Session, pipe string) {
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Statuses: []pb.Transfer_Status{pb.Transfer_FAILED}}) {
		if err == nil && t.GetSource().GetUrl() == pipe {
			_ = s.Delete(ctx, t.GetId()) // the rejection is the error to report
			return
		}
	}
}
