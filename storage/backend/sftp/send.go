package sftp

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"sync/atomic"
	"time"

	"github.com/pkg/sftp"

	"godwit/internal/panics"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// A checkpoint syncs the file and reports progress. Nothing is written during a checkpoint, so the
// interval between checkpoints is checkpointShare times the duration of the last one, but at least
// minCheckpoint and at most maxCheckpoint.
const (
	minCheckpoint   = 2 * time.Second
	maxCheckpoint   = 30 * time.Second
	checkpointShare = 20
)

// Send writes the content, starting at offset from, and gives the file its final name.
func (c *Client) Send(ctx context.Context, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	answer, f := c.send(ctx, d, from, false, p)
	if f != nil && d.Outgoing.InPlace && f.Err.Code == errcode.SessionLost {
		// The server does not resume. FindSession has verified that the file contains only bytes of
		// the source, so truncating it loses nothing.
		answer, f = c.send(ctx, d, 0, true, p)
	}
	if f != nil && f.Unknown && f.Err.Code != errcode.UploadIncomplete && f.Err.Code != errcode.SourceChanged {
		e := *f.Err
		e.Message += "; the server may have a part of the file under its name"
		f.Err = &e
	}
	return answer, f
}

// send makes one attempt. With restart, an in-place upload truncates the file of an earlier
// attempt.
func (c *Client) send(ctx context.Context, d *upload.Upload, from int64, restart bool, p upload.Progress) (*upload.Answer, *upload.Failure) {
	t, f := c.targetOf(d, d.Session.URL)
	if f != nil {
		return nil, f
	}
	begin := from
	if begin == d.Size {
		begin = 0 // nothing is read, but the permissions of the source are needed
	}
	content, err := d.Open(ctx, begin, d.Size-from)
	if err != nil {
		return nil, t.failed(ctx, err)
	}
	defer content.Close() //nolint:errcheck // it was only read
	s, _, err := c.sessionSoon(ctx, t.account)
	if err != nil {
		return nil, t.failed(ctx, err)
	}
	dog := newWatchdog(ctx)
	defer dog.stop()
	w := &writer{
		attempt: c.newAttempt(t, d, s, dog), client: c, progress: p, from: from, at: from, restart: restart,
		synced: min(from, d.Session.Synced), syncs: s.syncs(), more: make(chan *stream),
		slow: cmp.Or(d.Network.FirstByteTimeout, c.transport.Config().HeaderTimeout),
	}
	err = within(dog.ctx, func() error {
		if err := upload.MayChange(ctx); err != nil {
			return err
		}
		return w.run(content)
	})
	if err == nil {
		c.give(s)
		return upload.FileAnswer(d), nil
	}
	// The file is not closed after an error, because many servers treat a closed file as complete.
	c.end(s)
	if canceled := context.Cause(dog.ctx); canceled != nil {
		err = canceled
	} else if !isLost(err) {
		w.delivered.Store(false)
	}
	if w.delivered.Load() {
		return upload.FileAnswer(d), nil
	}
	f = t.failed(ctx, err)
	f.Unknown = w.exposed.Load()
	return nil, f
}

// writer sends the content of one upload.
type writer struct {
	attempt
	client   *Client
	progress upload.Progress
	// slow is how long the server may take to sync, close or rename the file.
	slow time.Duration
	file *sftp.File
	// created holds the attributes of the file when it was opened, or nil if the server does not
	// report them.
	created fs.FileInfo
	// keepMode is set if the file being written has permissions from before the upload.
	keepMode bool

	// from is the offset of the first write. The server has acknowledged the bytes before offset
	// at, and has synced the bytes before offset synced.
	from, at, synced int64
	// syncs is set if the file can be synced. syncFailed is set if the server could not store part
	// of the file.
	syncs, syncFailed bool

	// streams write the file. The first stream uses the main session; further streams arrive on the
	// channel more.
	streams []*stream
	more    chan *stream
	turn    int
	// widened is set once an additional stream has written to the file. closeFailed is set if the
	// server refused to close the file handle of an additional stream.
	widened, closeFailed atomic.Bool
	// pending are the writes that are not acknowledged yet, in order.
	pending []pendingWrite

	// restart makes an in-place upload truncate the file that it could not resume.
	restart bool
	// These flags are for in-place uploads. exposed means that the destination may have been
	// written. delivered means that the server has acknowledged the close, so a lost connection
	// changes nothing.
	exposed, delivered atomic.Bool
}

type pendingWrite struct {
	size int64
	done <-chan error
}

func (w *writer) inPlace() bool { return w.upload.Outgoing.InPlace }

func (w *writer) run(content io.Reader) error {
	size := w.upload.Size
	// A complete file is opened only if it must be synced, because some servers truncate a file
	// that is opened again.
	if w.from == 0 || w.from < size || w.syncs && w.synced < size {
		if err := w.open(); err != nil {
			return err
		}
		if err := w.write(content); err != nil {
			return err
		}
	}
	return w.finish()
}

// open opens the file to be written. A new file is created with the folders that it needs.
func (w *writer) open() (err error) {
	flags := os.O_WRONLY
	if w.from == 0 {
		flags |= os.O_CREATE | os.O_TRUNC
	}
	if w.inPlace() {
		err = w.openInPlace(flags)
	} else {
		err = w.openFile(flags)
	}
	if isRefusal(err) {
		return w.explainOpen(err)
	}
	if err != nil {
		return err
	}
	if w.created, err = w.file.Stat(); err != nil {
		w.created = nil
		return optional(err)
	}
	if w.created.Size() < w.from {
		return upload.StartOver("the server has emptied the partial file")
	}
	if perm := w.created.Mode().Perm(); w.from == 0 && perm != 0 && !w.keepMode {
		// Restrict the permissions of the partial file to those of the source, but keep it
		// writable.
		return optional(w.session.sftp.Chmod(w.partial, w.mode(perm)|0o200))
	}
	return nil
}

func (w *writer) openFile(flags int) (err error) {
	w.file, err = w.session.sftp.OpenFile(w.partial, flags)
	if flags&os.O_CREATE == 0 || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := optional(makeFolder(w.session, path.Dir(w.partial))); err != nil {
		return err
	}
	w.file, err = w.session.sftp.OpenFile(w.partial, flags)
	return err
}

// makeFolder creates a folder and its parents. Unlike MkdirAll, it needs no stat.
func makeFolder(s *session, name string) error {
	err := s.sftp.Mkdir(name)
	if parent := path.Dir(name); errors.Is(err, fs.ErrNotExist) && parent != name {
		if err := optional(makeFolder(s, parent)); err != nil {
			return err
		}
		return s.sftp.Mkdir(name)
	}
	return err
}

// openInPlace opens the destination. A new file is created exclusively, unless the upload may
// replace an existing file.
func (w *writer) openInPlace(flags int) error {
	d := w.upload
	there, err := w.destination(w.session, d)
	// FindSession has compared the file of an earlier attempt with the source.
	compared := w.from > 0 || w.restart
	own := compared || d.Session.Exposed && there.info != nil && there.info.Size() == 0
	if e, ok := errors.AsType[*errcode.Error](err); err != nil && (!own || !ok || e.Code != errcode.DestExists) {
		return err
	}
	if compared && there.missing {
		return upload.Interrupted()
	}
	w.keepMode = d.Replace && !there.missing
	exclusive := w.from == 0 && !own && !d.Replace
	if exclusive {
		flags |= os.O_EXCL
	}
	w.exposed.Store(true)
	err = w.openFile(flags)
	if !isRefusal(err) {
		return err
	}
	w.exposed.Store(false)
	if !exclusive {
		return err
	}
	if there, err = w.destination(w.session, d); err != nil {
		return err
	}
	if there.unknown() {
		return errcode.Errorf(errcode.Status, "the server refuses to create the file and does not tell whether it exists; "+
			"check the path, or use --if-exists overwrite")
	}
	// The server does not support exclusive creation.
	w.exposed.Store(true)
	err = w.openFile(flags &^ os.O_EXCL)
	w.exposed.Store(!isRefusal(err))
	return err
}

// explainOpen returns the error for a refused open. Some servers never open a file a second time.
func (w *writer) explainOpen(refusal error) error {
	if w.from == 0 {
		switch {
		case w.restart:
			return upload.Incomplete("the upload was interrupted, and the server does not open its file again")
		case w.inPlace():
			return refusal
		}
		if there, err := lookup(w.session, w.partial); err != nil || there.info == nil {
			return cmp.Or(err, refusal)
		}
	}
	return upload.StartOver("the server does not open the partial file again")
}

// write writes the rest of the content.
func (w *writer) write(content io.Reader) error {
	w.streams = []*stream{{session: w.session, file: w.file}}
	defer w.widen()()
	err := w.fill(content)
	for _, p := range w.pending {
		<-p.done //nolint:errcheck // the attempt has failed already
	}
	if e, ok := errors.AsType[*errcode.Error](err); ok && e.Code == errcode.SourceChanged && w.inPlace() {
		// The upload fails here, and it owns the open file. The first error is the one to report.
		_ = w.session.sftp.Remove(w.path)
	}
	if isRefusal(err) {
		return w.explainWrite(err)
	}
	return err
}

// explainWrite returns the error for a refused write. If the server can only write new files
// sequentially, the upload must start over with a new file. If the server is out of space, the
// partial file is kept.
func (w *writer) explainWrite(refusal error) error {
	if w.widened.Load() {
		w.client.keepInOrder(w.account)
	}
	if w.from == 0 || w.at > w.from {
		return refusal
	}
	err := w.rewrite(w.dog.ctx, w.file, w.from-1)
	if isRefusal(err) {
		return upload.StartOver("the server does not resume a partial file")
	}
	return cmp.Or(err, refusal)
}

// rewrite writes the byte at offset again, to test whether the server supports random access. Such
// a write needs no additional space.
func (w *writer) rewrite(ctx context.Context, file *sftp.File, offset int64) error {
	source, err := w.upload.Reread(ctx, offset, 1)
	if err != nil {
		return err
	}
	defer source.Close() //nolint:errcheck // it was only read
	var b [1]byte
	if _, err := io.ReadFull(source, b[:]); err != nil {
		return err
	}
	_, err = file.WriteAt(b[:], offset)
	return err
}

// fill keeps the streams busy until the server has acknowledged the whole content.
func (w *writer) fill(content io.Reader) error {
	due := time.Now().Add(minCheckpoint)
	for next := w.from; next < w.upload.Size; {
		// An in-place upload ignores the request to end early, because the server may process a
		// partial file.
		ending := w.upload.Ending() && !w.inPlace()
		// Sync early, because unsynced bytes must be read back when the upload resumes. On a link
		// that breaks often, this keeps the read-back short and avoids repeating it.
		early := w.syncs && (w.synced < w.from || w.synced == 0 && next >= window && w.upload.Size > 2*window)
		if started := time.Now(); ending || early || started.After(due) {
			if err := w.checkpoint(); err != nil {
				return err
			}
			due = time.Now().Add(min(max(checkpointShare*time.Since(started), minCheckpoint), maxCheckpoint))
		}
		if ending {
			return upload.Stopping().Err
		}
		w.join()
		most := len(w.streams)*w.session.depth() - 1
		if w.from > 0 && w.at == w.from {
			most = 0 // a server that cannot resume may take a second to refuse each write
		}
		if err := w.await(most); err != nil {
			return err
		}
		size, err := w.writeBlock(content, next)
		if err != nil {
			return err
		}
		next += size
	}
	return w.await(0)
}

// await handles the responses to pending writes as they arrive, until the number of pending writes
// is no greater than the argument most.
func (w *writer) await(most int) error {
	for len(w.pending) > most || len(w.pending) > 0 && len(w.pending[0].done) > 0 {
		p := w.pending[0]
		w.pending = w.pending[1:]
		if err := <-p.done; err != nil {
			return err
		}
		w.at += p.size
		w.dog.allow(w.patience)
	}
	return nil
}

// writeBlock starts the write of the next block, and returns its size.
func (w *writer) writeBlock(content io.Reader, offset int64) (int64, error) {
	w.turn++
	l := w.streams[w.turn%len(w.streams)]
	size := min(int64(l.session.block), w.upload.Size-offset)
	block := l.session.buffers.Get().(*[]byte)
	w.dog.suspend()
	_, err := io.ReadFull(content, (*block)[:size])
	w.dog.allow(w.patience)
	if err != nil {
		return 0, err
	}
	l.writing.Add(1)
	done := l.session.requests.start(panics.Func(w.dog.ctx, func() error {
		defer l.writing.Done()
		defer l.session.buffers.Put(block)
		_, err := l.file.WriteAt((*block)[:size], offset)
		return err
	}))
	w.pending = append(w.pending, pendingWrite{size: size, done: done})
	return size, nil
}

// checkpoint syncs the file if the server supports that, and reports the progress.
func (w *writer) checkpoint() error {
	if w.syncs || w.upload.Ending() {
		if err := w.await(0); err != nil {
			return err
		}
	}
	if err := w.sync(); err != nil {
		return err
	}
	w.dog.suspend()
	w.report()
	w.dog.allow(w.patience)
	return nil
}

// sync makes the acknowledged bytes durable. It is not retried after an error, because a second
// fsync succeeds although the bytes are lost.
func (w *writer) sync() error {
	if !w.syncs || w.synced == w.at {
		return nil
	}
	w.dog.allow(w.slow)
	err := w.file.Sync()
	if err == nil {
		w.synced = w.at
		return nil
	}
	status, ok := errors.AsType[*sftp.StatusError](err)
	w.syncs, w.syncFailed = false, ok && status.FxCode() == sftp.ErrSSHFxFailure
	return optional(err)
}

// report reports the acknowledged bytes, unless the caller has stopped waiting for the upload.
func (w *writer) report() {
	switch {
	case w.dog.ctx.Err() != nil:
	case w.synced == w.at && w.progress.Synced != nil:
		w.progress.Synced(w.at)
	default:
		w.progress.Confirmed(w.at, time.Time{})
	}
}
