package spool

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"godwit/internal/panics"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A pipe is a source that is too large to spool to disk. Its first part is spooled, and the rest is read from a CLI
// command while the transfer runs. A pipe exists only in the node's memory. Its URL does not refer to any file, so the
// spooled prefix can never be published alone, even after a crash.
type pipe struct {
	start *os.File
	rest  io.Reader
	// interrupt causes current and future reads of the unspooled remainder to fail.
	interrupt func()
	// claimed is set once an attempt starts reading rest, which can be read only once. Until then, a failed attempt can
	// start over, because the beginning of the content is on disk.
	claimed atomic.Bool
}

// AddPipe registers a source that consists of the spooled content at the URL start, followed by the data read from
// rest. The source's URL ends with [request.PipeSuffix]. Reads from rest must return [io.EOF] only at the true end of
// the content, and must fail after interrupt is called. The caller must call remove to free the spooled content's disk
// space.
func (s *Spool) AddPipe(start string, rest io.Reader, interrupt func()) (remove func(), err error) {
	name, below := strings.CutPrefix(start, s.Folder)
	inFolder := below && !strings.Contains(name, "/")
	if !inFolder || !place.SchemeOf(start).IsLocal() {
		return nil, errors.New("start is not in the spool folder")
	}
	file, err := os.Open(place.NameInStore(start))
	if err != nil {
		return nil, err
	}
	// Unlink the file so that it cannot outlive the process.
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	s.pipes.Store(start+request.PipeSuffix, &pipe{start: file, rest: rest, interrupt: interrupt})
	return func() {
		s.pipes.Delete(start + request.PipeSuffix)
		_ = file.Close() // the reader may have closed it
	}, nil
}

// OpenPipe opens a source registered with [Spool.AddPipe]. The response has no size and does not support ranges.
// OpenPipe fails with source.input_lost if the source is gone, or if an earlier attempt read past the spooled prefix.
func (s *Spool) OpenPipe(ctx context.Context, req backend.Request) (*backend.Response, error) {
	found, _ := s.pipes.Load(req.URL)
	p, ok := found.(*pipe)
	if !ok || p.claimed.Load() {
		return nil, errcode.Errorf(errcode.InputLost, "input did not fit on the disk and cannot be sent again")
	}
	const unknown = content.UnknownSize
	body := io.NopCloser(&pipeReader{pipe: p, ctx: ctx})
	return &backend.Response{Size: unknown, Length: unknown, ReportedSize: unknown, Exact: true, OpenOnce: true, Body: body}, nil
}

// pipeReader reads a pipe for one attempt.
type pipeReader struct {
	*pipe
	ctx context.Context
	// offset is the read position within the spooled prefix. inRest is set once this reader has claimed the unspooled
	// remainder.
	offset int64
	inRest bool
}

func (r *pipeReader) Read(b []byte) (int, error) {
	n, err := r.read(b)
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return n, err
	case r.ctx.Err() != nil:
		return n, context.Cause(r.ctx)
	}
	return n, errcode.Errorf(errcode.InputLost, "input is incomplete: its command failed or was interrupted")
}

func (r *pipeReader) read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	if !r.inRest {
		n, err := r.start.ReadAt(b, r.offset)
		r.offset += int64(n)
		switch {
		case n > 0:
			return n, nil
		case !errors.Is(err, io.EOF):
			return 0, err
		case r.claimed.Swap(true):
			return 0, io.ErrClosedPipe
		}
		r.inRest = true
		context.AfterFunc(r.ctx, panics.Guard(r.ctx, r.interrupt))
		_ = r.start.Close() // frees its disk space
	}
	return r.rest.Read(b)
}
