package create

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// putInput uploads standard input or the output of the producer.
func (u *uploader) putInput(ctx context.Context, s *session.Session, t *pb.Transfer) error {
	if len(u.producer) == 0 {
		return u.putFrom(ctx, s, t, u.App.Stdin)
	}
	p, err := startProducer(ctx, u.App, u.producer)
	if err != nil {
		return err
	}
	defer p.stop()
	err = u.putFrom(ctx, s, t, p)
	if err != nil && p.failed.Load() {
		return cmp.Or(context.Cause(ctx), p.wait()) // Ctrl-C also stops the producer
	}
	return err
}

// putFrom spools input to disk and uploads it. If the input is too large for the disk and the destination is a bucket,
// the upload starts early and streams the remainder. This is possible only if the command stays in the foreground.
func (u *uploader) putFrom(ctx context.Context, s *session.Session, t *pb.Transfer, input io.Reader) error {
	start := &startReader{r: &contextReader{ctx: ctx, r: input}}
	var lock *session.PipeLock
	if s.Embedded() && !u.Detached() && !u.NoStart && place.SchemeOf(t.GetDestination().GetUrl()).HasBuckets() {
		var err error
		if lock, err = s.LockInput(); err != nil {
			return cli.Usagef("cannot use data folder: %s; use --data-dir to choose a different one", cli.Printable(err.Error()))
		}
		defer lock.Unlock()
		start.isFull = func(size int64) bool { return s.SpoolIsFull(size * s.CountPipes()) }
	}
	if err := u.spool(ctx, s, t, start); err != nil {
		return err
	}
	if start.full {
		return u.stream(ctx, s, t, input, lock)
	}
	return u.RunOne(ctx, s, t)
}

// spool sends the input to the server's spool, and makes it the source of t.
func (u *uploader) spool(ctx context.Context, s *session.Session, t *pb.Transfer, input io.Reader) error {
	k := &spoolReader{r: input, w: io.Discard, now: time.Now, lastPrint: time.Now()}
	if !u.Quiet.Quiet && !u.Quiet.NoProgress {
		k.w = u.App.Stderr
		k.inPlace = cli.IsTerminal(u.App.Stderr)
		if cli.IsTerminal(u.App.Stdin) && len(u.producer) == 0 {
			fmt.Fprintln(u.App.Stderr, "Reading from standard input; press Ctrl-D to finish.")
		}
	}
	url, size, err := s.Spool(ctx, k)
	k.clearLine()
	if err != nil {
		if cli.StoppedWaiting(err) && u.Quiet.ShowsHints(u.App) {
			fmt.Fprintln(u.App.Stderr, "Interrupted while reading standard input. Nothing was uploaded.")
		}
		if cli.Describe(err).GetCode() == string(errcode.StoreFull) {
			return cli.WithAdvice(err, "Free up space in the data folder, which stores the input before it is uploaded.")
		}
		return err
	}
	if size == 0 && u.producer != nil && len(u.producer) == 0 {
		return cli.Usagef("no command follows -- and standard input is empty; to upload an empty file, omit --")
	}
	if size == 0 && t.ExpectedSize == nil && (len(u.producer) > 0 || isRedirectedFile(u.App.Stdin)) {
		t.ExpectedSize = &size // no writer has failed, so the empty input may replace a file
	}
	t.Source = &pb.Endpoint{Url: url}
	t.Upload.Spooled = true
	return nil
}

// isRedirectedFile reports whether r is a file or /dev/null, as opposed to a pipe, a socket or a terminal.
func isRedirectedFile(r io.Reader) bool {
	f, ok := r.(*os.File)
	if !ok || cli.IsTerminal(f) {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0
}

// spoolReader periodically prints how much of standard input has been spooled.
type spoolReader struct {
	r   io.Reader
	w   io.Writer
	now func() time.Time
	// inPlace makes each progress line overwrite the previous one.
	inPlace bool
	// lastPrint is when the last line was printed. It is initially the start time.
	lastPrint time.Time
	n         int64
	printed   bool
}

func (k *spoolReader) Read(p []byte) (int, error) {
	n, err := k.r.Read(p)
	k.n += int64(n)
	every := progress.LineInterval
	end := "\n"
	if k.inPlace {
		every = progress.BarInterval
		end = "\r"
	}
	if now := k.now(); now.Sub(k.lastPrint) >= every {
		fmt.Fprintf(k.w, "standard input: %10s buffered; upload starts at end of input%s", cli.HumanBytes(k.n), end)
		k.lastPrint = now
		k.printed = true
	}
	return n, err
}

// clearLine removes the progress line from the terminal.
func (k *spoolReader) clearLine() {
	if k.inPlace && k.printed {
		fmt.Fprintf(k.w, "%62s\r", "")
	}
}

// contextReader stops reading when its context is canceled. The wrapped reader must not be used afterward.
type contextReader struct {
	ctx context.Context
	r   io.Reader
	// buffer receives the data, because a read that was abandoned must not write to the caller's buffer.
	buffer []byte
}

func (i *contextReader) Read(p []byte) (int, error) {
	type result struct {
		n   int
		err error
	}
	if i.ctx.Err() != nil {
		return 0, context.Cause(i.ctx)
	}
	i.buffer = slices.Grow(i.buffer, len(p))
	own := i.buffer[:len(p)]
	done := make(chan result, 1)
	go func() {
		n, err := i.r.Read(own)
		done <- result{n, err}
	}()
	select {
	case r := <-done:
		return copy(p, own[:r.n]), r.err
	case <-i.ctx.Done():
		return 0, context.Cause(i.ctx)
	}
}
