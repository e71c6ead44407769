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
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
)

// A checkpoint syncs the file and reports progress. Nothing is written during a checkpoint, so the
// interval between checkpoints is checkpointShare times the duration of the last one, but at least
// minCheckpoint and at most maxCheckpoint.
const (
	minCheckpoint   = 2 * time.Second
	maxCheckpoint   = 30 * time.Second
	checkpointShare = 20
)

func (c *uploadConn) Write(name string, opts fileserver.WriteOptions) (fileserver.Written, error) {
	u := c.upload
	content := opts.Content
	if content == nil {
		begin := opts.Offset
		if begin == u.Size {
			begin = 0 // nothing is read, but the permissions of the source are needed
		}
		opened, err := u.Open(c.ctx, begin, u.Size-opts.Offset)
		if err != nil {
			return fileserver.Written{}, err
		}
		defer opened.Close() //nolint:errcheck // it was only read
		content = opened
	}
	if c.spoiled {
		c.release() // an earlier Write has left its file open
	}
	if err := c.connect(); err != nil {
		return fileserver.Written{}, err
	}
	if e := upload.MayChange(c.ctx); e != nil {
		return fileserver.Written{}, e
	}
	config := c.client.transport.Config()
	w := &writer{
		WriteOptions: opts,
		client:       c.client,
		upload:       u,
		account:      c.account,
		session:      c.session,
		dog:          c.dog,
		name:         name,
		patience:     config.StallTimeout,
		slow:         cmp.Or(u.Network.FirstByteTimeout, config.HeaderTimeout),
		at:           opts.Offset,
		synced:       min(opts.Offset, u.Session.Synced),
		syncs:        c.session.syncs(),
		more:         make(chan *stream),
	}
	c.writer = w
	err := c.call(openTimeout, func(*session) error { return w.run(content) })
	begun := w.begun.Load()
	if err != nil {
		// The file is not closed after an error, because many servers treat a closed file as complete.
		c.spoiled = c.spoiled || begun
		return fileserver.Written{Begun: begun}, err
	}
	c.timeout = w.slow
	return fileserver.Written{
		Begun:        begun,
		Open:         w.beforeClose,
		Acknowledged: true,
		Synced:       w.synced,
		SyncFailed:   w.syncFailed,
	}, nil
}

// writer writes one file.
type writer struct {
	fileserver.WriteOptions
	client  *Client
	upload  *upload.Upload
	account account
	session *session
	dog     *fileserver.Watchdog
	name    string
	// patience is how long the server may take to respond to a write. slow is how long it may take
	// to sync, close or rename the file.
	patience, slow time.Duration

	file *sftp.File
	// begun is set once the server may have opened the file.
	begun atomic.Bool
	// created and beforeClose describe the open file, if the server does.
	created, beforeClose fileserver.Entry

	// The server has acknowledged the bytes before offset at, and has synced the bytes before offset
	// synced.
	at, synced int64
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
}

type pendingWrite struct {
	size int64
	done <-chan error
}

func (w *writer) inPlace() bool { return w.upload.Outgoing.InPlace }

func (w *writer) run(content io.Reader) error {
	// A complete file is opened only if it must be synced, because some servers truncate a file
	// that is opened again.
	size := w.upload.Size
	if w.Offset > 0 && w.Offset == size && (!w.syncs || w.synced == size) {
		return nil
	}
	if err := w.open(); err != nil {
		return err
	}
	if err := w.write(content); err != nil {
		return err
	}
	return w.close()
}

// open opens the file to be written. A new file is created with the folders that it needs.
func (w *writer) open() (err error) {
	flags := os.O_WRONLY
	if w.Offset == 0 {
		flags |= os.O_CREATE | os.O_TRUNC
	}
	if w.Exclusive {
		flags |= os.O_EXCL
	}
	w.begun.Store(true)
	w.file, err = w.session.sftp.OpenFile(w.name, flags)
	if w.Offset == 0 && errors.Is(err, fs.ErrNotExist) {
		if err := optional(makeFolder(w.session, path.Dir(w.name))); err != nil {
			return err
		}
		w.file, err = w.session.sftp.OpenFile(w.name, flags)
	}
	if err != nil {
		w.begun.Store(!isRefusal(err))
		return err
	}
	info, err := w.file.Stat()
	if err != nil {
		return optional(err)
	}
	w.created = entryOf(info)
	if w.created.Size < w.Offset {
		return fileserver.StartOver("the server has emptied the partial file")
	}
	if w.Offset == 0 && w.created.Mode != 0 && !w.KeepMode {
		// Restrict the permissions of the partial file to those of the source, but keep it
		// writable.
		return optional(w.session.sftp.Chmod(w.name, sourceMode(w.upload, w.created.Mode)|0o200))
	}
	return nil
}

// close syncs and closes the file.
func (w *writer) close() error {
	if err := w.sync(); err != nil {
		return err
	}
	w.dog.Allow(w.slow)
	info, err := w.file.Stat()
	if err == nil {
		w.beforeClose = entryOf(info)
	} else if !isRefusal(err) {
		return err
	}
	err = w.file.Close()
	if isRefusal(err) || w.closeFailed.Load() {
		return fileserver.ErrNotStored
	}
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

// write writes the rest of the content.
func (w *writer) write(content io.Reader) error {
	w.streams = []*stream{{session: w.session, file: w.file}}
	defer w.widen()()
	err := w.fill(content)
	for _, p := range w.pending {
		<-p.done //nolint:errcheck // the attempt has failed already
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
	if w.Offset == 0 || w.at > w.Offset {
		return refusal
	}
	err := w.rewrite(w.dog.Context, w.file, w.Offset-1)
	if isRefusal(err) {
		return fileserver.StartOver("the server does not resume a partial file")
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
	for next := w.Offset; next < w.upload.Size; {
		// An in-place upload ignores the request to end early, because the server may process a
		// partial file.
		ending := w.upload.Ending() && !w.inPlace()
		// Sync early, because unsynced bytes must be read back when the upload resumes. On a link
		// that breaks often, this keeps the read-back short and avoids repeating it.
		early := w.syncs && (w.synced < w.Offset || (w.synced == 0 && next >= window && w.upload.Size > 2*window))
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
		if w.Offset > 0 && w.at == w.Offset {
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
	for len(w.pending) > most || (len(w.pending) > 0 && len(w.pending[0].done) > 0) {
		p := w.pending[0]
		w.pending = w.pending[1:]
		if err := <-p.done; err != nil {
			return err
		}
		w.at += p.size
		w.dog.Allow(w.patience)
	}
	return nil
}

// writeBlock starts the write of the next block, and returns its size.
func (w *writer) writeBlock(content io.Reader, offset int64) (int64, error) {
	w.turn++
	l := w.streams[w.turn%len(w.streams)]
	size := min(int64(l.session.block), w.upload.Size-offset)
	block := l.session.buffers.Get().(*[]byte)
	w.dog.Suspend()
	_, err := io.ReadFull(content, (*block)[:size])
	w.dog.Allow(w.patience)
	if err != nil {
		return 0, err
	}
	l.writing.Add(1)
	done := l.session.requests.start(panics.Func(w.dog.Context, func() error {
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
	w.dog.Suspend()
	w.report()
	w.dog.Allow(w.patience)
	return nil
}

// sync makes the acknowledged bytes durable. It is not retried after an error, because a second
// fsync succeeds although the bytes are lost.
func (w *writer) sync() error {
	if !w.syncs || w.synced == w.at {
		return nil
	}
	w.dog.Allow(w.slow)
	err := w.file.Sync()
	if err == nil {
		w.synced = w.at
		return nil
	}
	status, ok := errors.AsType[*sftp.StatusError](err)
	w.syncs = false
	w.syncFailed = ok && status.FxCode() == sftp.ErrSSHFxFailure
	return optional(err)
}

// report reports the acknowledged bytes, unless the caller has stopped waiting for the upload.
func (w *writer) report() {
	switch {
	case w.dog.Context.Err() != nil:
	case w.synced == w.at && w.Progress.Synced != nil:
		w.Progress.Synced(w.at)
	default:
		w.Progress.Confirmed(w.at, time.Time{})
	}
}
