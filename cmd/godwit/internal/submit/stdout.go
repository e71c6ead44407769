package submit

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/minio/crc64nvme"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// longOutput is the number of bytes after which the output pipe is enlarged. With shorter output, the pipe's size can
// decide whether godwit notices that a reader such as head has exited, and so affects the exit code.
const longOutput = 16 << 20

// pipeWriter is a writer that records whether it was written to and whether the reader closed the pipe.
type pipeWriter struct {
	w            io.Writer
	written      int64
	crc          uint64
	used, closed bool
}

func (p *pipeWriter) Write(data []byte) (int, error) {
	n, err := p.w.Write(data)
	if p.written < longOutput && p.written+int64(n) >= longOutput {
		growPipe(p.w)
	}
	p.written += int64(n)
	p.crc = crc64nvme.Update(p.crc, data[:n])
	p.used = true
	p.closed = errors.Is(err, syscall.EPIPE)
	if errors.Is(err, syscall.ENOSPC) {
		return n, errcode.Errorf(errcode.StoreFull, "no space left for standard output")
	}
	return n, err
}

// verify compares the output with the bytes that t received. The output was read from a file, which another program may
// have changed before or after the transfer verified it.
func (p *pipeWriter) verify(t *pb.Transfer) error {
	received := t.GetChecksums().GetCrc64Nvme()
	if received == "" || received == base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint64(nil, p.crc)) {
		return nil
	}
	return errcode.Errorf(errcode.StoreCorrupt, "temporary file was modified during the download, so the output must not be used")
}

// ToStdout streams a download to standard output, then deletes the transfer and its file.
func (r *Runner) ToStdout(ctx context.Context, s *session.Session, want *pb.Transfer) error {
	// A killed command may have left its file. Use that only if it is up to date, and otherwise replace it.
	want.IfExists = pb.ExistsPolicy_OVERWRITE
	q := r.newEnsurer(s, r.note)
	ensured, err := q.ensure(ctx, want)
	if err != nil {
		return r.explain(want, err)
	}
	found := ensured.GetTransfer()
	// Watch the transfer while reading it, so that it is resumed if the process running it exits.
	var last *pb.Transfer
	var followErr error
	var follower sync.WaitGroup
	followCtx, stop := context.WithCancel(ctx)
	defer stop()
	follower.Go(func() {
		d := progress.NewDisplay(r.App, progress.Verbosity{Quiet: r.Quiet.Quiet, NoProgress: true}, 1)
		last, followErr = followOne(followCtx, s, found, d, true, q.newWaitLimit(want, found))
		if errors.Is(followErr, errGaveUp) {
			stop()
		}
	})
	// Catch SIGPIPE so that a reader such as head cannot kill the process before the transfer is deleted.
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	out := &pipeWriter{w: r.App.Stdout}
	if err := s.Cat(followCtx, out, found.GetId(), 0); err != nil {
		stop()
		follower.Wait()
		gaveUp := errors.Is(followErr, errGaveUp)
		if current, getErr := s.Get(ctx, last.GetId()); getErr == nil && !gaveUp {
			last = current
		}
		switch {
		case out.closed:
			return cmp.Or[error](deleteDownload(ctx, s, last), cli.ErrClosedPipe)
		case !out.used && client.CodeOf(err) == string(errcode.Offset):
			// An earlier command was killed after it discarded the beginning of the file, so start over.
			if err := deleteDownload(ctx, s, last); err != nil {
				return err
			}
			return r.ToStdout(ctx, s, want)
		case out.used && mayHaveDiscarded(last):
			_ = deleteDownload(ctx, s, last) // on error, the next command deletes it
			if gaveUp {
				return cli.WithAdvice(followErr, progress.WaitAdvice(last))
			}
			if last.GetStatus() == pb.Transfer_FAILED {
				return r.explain(last, client.ErrorOf(last))
			}
		case gaveUp:
			return r.giveUp(s, last, followErr)
		case cli.StoppedWaiting(err) || ctx.Err() != nil:
			s.PauseAll(found.GetId())
			r.printNextSteps(s, found, context.Cause(ctx))
		case client.ErrorOf(last) != nil:
			MarkSeen(ctx, r.App, s, last)
			return r.explain(last, client.ErrorOf(last))
		}
		return err
	}
	follower.Wait()
	if err = followErr; err == nil {
		r.printWarnings("standard output", last)
		err = errors.Join(client.ErrorOf(last), s.Delete(ctx, last.GetId()))
	}
	if err != nil {
		return err
	}
	return errors.Join(out.verify(last), os.Remove(place.NameInStore(want.GetDestination().GetUrl())))
}

// mayHaveDiscarded reports whether a download to standard output may be larger than its on-disk buffer, in which case
// data that was already read may have been discarded.
func mayHaveDiscarded(t *pb.Transfer) bool {
	size := progress.Total(t)
	mayExceedWindow := size < 0 || size > t.GetWindowSize()
	return t.GetWindowSize() > 0 && mayExceedWindow
}

// deleteDownload deletes a download to standard output and its file, even if ctx was canceled.
func deleteDownload(ctx context.Context, s *session.Session, t *pb.Transfer) error {
	ctx, cancel := withGrace(ctx, 3*time.Second)
	defer cancel()
	return s.DeleteDownload(ctx, t)
}
