package sftp

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"sync/atomic"
	"time"

	"godwit/internal/outflow"
	"godwit/storage/backend/fileserver"
	"godwit/storage/backend/upload"
)

// These constants control how often an upload pauses to sync the file and report progress. To keep the overhead low,
// the interval between such checkpoints is checkpointShare times the duration of the last one, but at least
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
		opened, err := u.Open(context.WithValue(c.ctx, sourceKey{}, c.account), begin, u.Size-opts.Offset)
		if err != nil {
			return fileserver.Written{}, err
		}
		defer opened.Close() //nolint:errcheck // it was only read
		content = opened
	}
	if c.broken {
		c.release() // an earlier Write left its file open
	}
	var written fileserver.Written
	attempt := func() (err error) {
		for {
			written, err = c.write(name, opts, content)
			if written.Begun || !errors.Is(err, errCrowded) {
				return err
			}
			c.release()
		}
	}
	err := c.confirm(attempt, func(err error) bool { return isRefusal(err) && !written.Begun })
	return written, err
}

// write makes a single attempt at Write. It reads from content only after it has opened the file.
func (c *uploadConn) write(name string, opts fileserver.WriteOptions, content io.Reader) (fileserver.Written, error) {
	if err := c.connect(); err != nil {
		return fileserver.Written{}, err
	}
	if e := upload.MayChange(c.ctx); e != nil {
		return fileserver.Written{}, e
	}
	u := c.upload
	config := c.client.transport.Config()
	w := &writer{
		WriteOptions: opts,
		client:       c.client,
		upload:       u,
		account:      c.account,
		user:         c.user.withTimeout(config.StallTimeout),
		pipelines:    c.pipelines(),
		name:         name,
		destination:  c.destination,
		slow:         cmp.Or(u.Network.FirstByteTimeout, config.HeaderTimeout),
		at:           opts.Offset,
		synced:       min(opts.Offset, u.Session.Synced),
		syncs:        c.user.syncs(),
		more:         make(chan *stream),
	}
	c.writer = w
	c.ahead = nil
	err := c.call(openTimeout, func(caller) error { return w.run(content, c.lookAhead) })
	if err != nil {
		// The file is not closed after an error, because many servers treat a closed file as complete.
		c.broken = c.broken || w.begun
		return fileserver.Written{Begun: w.begun}, err
	}
	c.timeout = w.slow
	return fileserver.Written{
		Begun:        w.begun,
		Open:         w.beforeClose,
		Acknowledged: true,
		Synced:       w.synced,
		SyncFailed:   w.syncFailed,
	}, nil
}

// lookAhead sends the LSTAT requests that the Publisher will need after the file is closed, without waiting for the
// responses. It includes the destination only for small files, which are renamed immediately, and only if the server's
// rename would also fail for an existing destination.
func (c *uploadConn) lookAhead() {
	if !c.pipelines() {
		return
	}
	c.ahead = map[string]*call{c.partial: c.user.start(newPacket(packetLstat, c.partial))}
	if !c.user.alone && c.traits.Conforms {
		c.ahead[c.destination] = c.user.start(newPacket(packetLstat, c.destination))
	}
}

// writer writes one file.
type writer struct {
	fileserver.WriteOptions
	client  *Client
	upload  *upload.Upload
	account account
	// name is the file being written, and destination is its final name.
	name, destination string
	// user sends requests with the timeout for writes. slow is the longer timeout for syncing, closing or renaming the
	// file.
	user caller
	slow time.Duration
	// pipelines is true if requests may be sent without waiting for earlier responses; see [uploadConn.pipelines].
	pipelines bool

	// file is the SFTP handle returned by the server.
	file string
	// createMode holds the permissions to request when creating the file, or 0 to leave them to the server.
	createMode fs.FileMode
	// begun is set once the server may have opened the file.
	begun bool
	// syncing and describing are the FSYNC and FSTAT requests that were pipelined with the last write, or nil.
	syncing, describing *call
	// created and beforeClose hold the open file's attributes, if the server reports them.
	created, beforeClose fileserver.Entry

	// at is the offset up to which the server has acknowledged the data, and synced is the offset up to which it has
	// synced the data to disk.
	at, synced int64
	// syncs is set if the file can be synced. syncFailed is set if the server could not store part
	// of the file.
	syncs, syncFailed bool

	// streams holds the streams that are writing the file. The first uses the main session. Additional streams are
	// received from the more channel as they are opened.
	streams []*stream
	more    chan *stream
	turn    int
	// widened is set once an additional stream has written to the file. closeFailed is set if the server failed to
	// close an additional stream's handle.
	widened, closeFailed atomic.Bool
	// pending holds the unacknowledged writes, in order.
	pending []pendingWrite
	flow    *outflow.Flow
}

type pendingWrite struct {
	size int64
	user caller
	call *call
}

func (w *writer) inPlace() bool { return w.upload.Outgoing.InPlace }

// run writes the file. It calls closing right after sending the CLOSE request.
func (w *writer) run(content io.Reader, closing func()) error {
	// If the file was already fully written, reopen it only if it still needs to be synced, because some servers
	// truncate a file when it is reopened.
	size := w.upload.Size
	isWritten := w.Offset > 0 && w.Offset == size
	needsSync := w.syncs && w.synced != size
	if isWritten && !needsSync {
		return nil
	}
	if err := w.open(); err != nil {
		return err
	}
	if err := w.write(content); err != nil {
		return err
	}
	return w.close(closing)
}

// open opens the file for writing. For a new file, it also creates any missing parent folders.
func (w *writer) open() error {
	r := w.user.withTimeout(openTimeout)
	var replaced *call
	if w.pipelines && w.Offset == 0 && w.replacesByRename() {
		replaced = r.start(newPacket(packetLstat, w.destination))
	}
	stat, err := w.openFile(r)
	if w.Offset == 0 && r.mayLackFolder(err) {
		r.suspected = nil // only the retry's result counts
		if err := w.makeFolders(r); err != nil {
			return err
		}
		stat, err = w.openFile(r)
	}
	if err != nil {
		w.begun = !isRefusal(err) && !errors.Is(err, errCrowded)
		return err
	}
	var found attributes
	if stat != nil {
		found, err = r.attributes(stat)
	}
	if stat == nil || isRefusal(err) {
		found, err = r.stat(packetFstat, w.file)
	}
	if err != nil {
		return optional(err)
	}
	w.created = entryOf(found)
	if w.created.Size < w.Offset {
		return fileserver.StartOver("server truncated the partial file")
	}
	if w.Offset == 0 && w.created.Mode != 0 && !w.KeepMode {
		return w.restrict(r, replaced)
	}
	return nil
}

// replacesByRename reports whether the file inherits the permissions of an existing destination when it is renamed.
func (w *writer) replacesByRename() bool {
	u := w.upload
	return u.Replace && !u.ExactMode && !u.Duplicate && !w.inPlace()
}

// makeFolders creates the file's missing parent folders. Those that are private at the source stay private.
func (w *writer) makeFolders(r caller) error {
	folder := fileserver.Dir(w.name)
	if w.upload.FolderModes != nil {
		if err := r.makePrivateFolders(folder, w.upload.FolderModes()); err != nil {
			return err
		}
	}
	return optional(r.makeFolder(folder))
}

// restrict limits the permissions of the new file to those of its source and of the file that it will replace, but
// keeps it writable. replaced is the pending LSTAT request for that file, or nil.
func (w *writer) restrict(r caller, replaced *call) error {
	var limit fs.FileMode
	switch {
	case w.upload.Duplicate:
		limit = w.upload.Mode()
	case w.replacesByRename():
		old, err := r.lookup(w.destination, replaced)
		if optional(err) != nil {
			return err
		}
		limit = old.reportedMode()
	}
	mode := sourceMode(w.upload, w.created.Mode) | 0o200
	if !fileserver.Exposes(w.created.Mode, limit) {
		return r.setstat(modePacket(w.name, mode), w.pipelines)
	}
	if err := r.setstat(modePacket(w.name, mode&(limit|modeOwnerAccess)), w.pipelines); err != nil {
		return err
	}
	// Ask as for the replaced file, because servers without permissions may make up other ones for an open handle.
	now, err := r.stat(packetLstat, w.name)
	if err != nil || !fileserver.Exposes(now.perm(), limit) {
		return optional(err)
	}
	if w.createMode != 0 {
		return fileserver.CannotRestrict(limit)
	}

	// A server that rejects SETSTAT may still accept permissions for a new file, so start over.
	if err := r.do(newPacket(packetClose, w.file)); optional(err) != nil {
		return err
	}
	if err := r.remove(w.name); optional(err) != nil {
		return err
	}
	w.createMode = limit | 0o600
	return w.open()
}

// openFile opens the file. When pipelining, it also returns a pending STAT request for the new file.
func (w *writer) openFile(r caller) (stat *call, err error) {
	flags := uint32(openWrite)
	if w.Offset == 0 {
		flags |= openCreate
	}
	// On OpenSSH, open temporary files without truncating them, so that a delayed OPEN cannot destroy data written by a
	// later attempt. If a longer file was left over, the final size check catches it. Other servers may reject writes
	// without the truncate flag.
	needsTruncation := w.inPlace() || !w.user.openSSH
	if w.Offset == 0 && needsTruncation {
		flags |= openTruncate
	}
	if w.Exclusive {
		flags |= openExclusive
	}
	w.begun = true
	opening := r.start(openPacket(w.name, flags, w.createMode))
	if w.pipelines && w.Offset == 0 {
		stat = r.start(newPacket(packetStat, w.name))
	}
	w.file, err = r.ownHandle(opening)
	return stat, err
}

// close syncs and closes the file.
func (w *writer) close(closing func()) error {
	if err := w.sync(); err != nil {
		return err
	}
	r := w.user.withTimeout(w.slow)
	if w.describing == nil {
		w.describing = r.start(newPacket(packetFstat, w.file))
	}
	found, err := r.attributes(w.describing)
	if err == nil {
		w.beforeClose = entryOf(found)
	} else if !isRefusal(err) {
		return err
	}
	closed := r.start(newPacket(packetClose, w.file))
	closing()
	err = r.status(closed)
	if isRefusal(err) || w.closeFailed.Load() {
		return fileserver.ErrNotStored
	}
	return err
}

// write writes the rest of the content.
func (w *writer) write(content io.Reader) error {
	ctx, cancel := context.WithCancel(w.user.ctx)
	defer cancel()
	w.streams = []*stream{{user: w.user, file: w.file}}
	defer w.widen(ctx)()
	w.flow = outflow.Begin(ctx, w.upload.Size-w.Offset)
	err := w.fill(content)
	w.flow.End(err == nil)
	last := err
	for i := 0; i < len(w.pending) && !errors.Is(last, errStalled); i++ {
		last = w.pending[i].user.status(w.pending[i].call) // drain responses; the attempt already failed
	}
	if errors.Is(last, errStalled) {
		cancel() // don't let the other streams wait for the server again
		return last
	}
	if isRefusal(err) {
		return w.explainWrite(err)
	}
	return err
}

// explainWrite returns the error for a rejected write. If the server can only write new files sequentially, the upload
// must start over with a new file. If the server is out of space, the partial file is kept.
func (w *writer) explainWrite(refusal error) error {
	if w.widened.Load() {
		w.client.keepInOrder(w.account)
	}
	if w.Offset == 0 || w.at > w.Offset {
		return refusal
	}
	err := w.rewrite(w.user, w.file, w.Offset-1)
	if isRefusal(err) {
		return fileserver.StartOver("server does not support resuming uploads")
	}
	return cmp.Or(err, refusal)
}

// rewrite writes the byte at offset again, to test whether the server supports random access. Such
// a write needs no additional space.
func (w *writer) rewrite(r caller, file string, offset int64) error {
	source, err := w.upload.Reread(r.ctx, offset, 1)
	if err != nil {
		return err
	}
	defer source.Close() //nolint:errcheck // it was only read
	writing, err := r.startWrite(file, offset, source, 1)
	if err != nil {
		return err
	}
	return r.status(writing)
}

// fill keeps the streams busy until the server has acknowledged the whole content.
func (w *writer) fill(content io.Reader) error {
	due := time.Now().Add(minCheckpoint)
	for next := w.Offset; next < w.upload.Size; {
		// In-place uploads ignore a request to stop early, because the server might process the incomplete file.
		ending := w.upload.Ending() && !w.inPlace()
		// Sync early, because any unsynced bytes must be read back and verified when the upload resumes. On an
		// unreliable link, this limits how much is read back and avoids verifying the same bytes again.
		needsFirstSync := w.synced == 0 && next >= window && w.upload.Size > 2*window
		early := w.syncs && (w.synced < w.Offset || needsFirstSync)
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
		most := len(w.streams)*w.user.depth() - 1
		if w.Offset > 0 && w.at == w.Offset {
			most = 0 // a server that cannot resume may take a second to reject each write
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
	if w.pipelines && w.Offset == 0 && w.upload.Size <= window {
		if w.syncs && w.synced < w.upload.Size {
			w.syncing = w.user.start(syncPacket(w.file))
		}
		w.describing = w.user.start(newPacket(packetFstat, w.file))
	}
	return w.await(0)
}

// await processes write responses as they arrive, until the number of pending writes is within the given limit.
func (w *writer) await(most int) error {
	for len(w.pending) > most || (len(w.pending) > 0 && w.pending[0].call.isDone()) {
		p := w.pending[0]
		w.pending = w.pending[1:]
		if err := p.user.status(p.call); err != nil {
			p.user.noteFailure(err, w.Offset, w.at)
			return err
		}
		w.at += p.size
		w.flow.Add(p.size)
	}
	return nil
}

// writeBlock sends a write request for the next block and returns the block's size.
func (w *writer) writeBlock(content io.Reader, offset int64) (int64, error) {
	w.turn++
	l := w.streams[w.turn%len(w.streams)]
	size := min(int64(l.user.blockSize()), w.upload.Size-offset)
	writing, err := l.user.startWrite(l.file, offset, content, int(size))
	if err != nil {
		return 0, err
	}
	w.pending = append(w.pending, pendingWrite{size: size, user: l.user, call: writing})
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
	w.report()
	return nil
}

// sync makes the acknowledged bytes durable. It is not retried after an error, because a second fsync would succeed
// even though the data was lost.
func (w *writer) sync() error {
	if !w.syncs || w.synced == w.at {
		return nil
	}
	if w.syncing == nil {
		w.syncing = w.user.start(syncPacket(w.file))
	}
	err := w.user.withTimeout(w.slow).status(w.syncing)
	w.syncing = nil
	if err == nil {
		w.synced = w.at
		return nil
	}
	w.syncs = false
	w.syncFailed = isFailure(err)
	return optional(err)
}

// report reports the acknowledged bytes as progress, unless the caller has stopped waiting for the upload.
func (w *writer) report() {
	switch {
	case w.user.ctx.Err() != nil:
	case w.synced == w.at && w.Progress.Synced != nil:
		w.Progress.Synced(w.at)
	default:
		w.Progress.Confirmed(w.at, time.Time{})
	}
}
