package ftp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"path"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

const (
	// blockSize is how many bytes are written at a time.
	blockSize = 64 << 10
	// pollInterval is how often the server is asked for the size of a file that is being written.
	pollInterval = time.Second
)

// errNoResume means that the server has refused a command that resumes a file.
var errNoResume = errors.New("the server does not continue the file")

// Send writes the content, starting at offset from, and gives the file its final name.
func (c *Client) Send(ctx context.Context, d *upload.Upload, from int64, p upload.Progress) (*upload.Answer, *upload.Failure) {
	t, f := c.targetOf(d, d.Session.URL)
	if f != nil {
		return nil, f
	}
	w := &writer{target: t, progress: p, from: from}
	err := w.send(ctx)
	if w.started && !w.inPlace() && codeOf(err) == codeFileBusy {
		err = w.afterLateRefusal(ctx, err)
	}
	if errors.Is(err, errNoResume) {
		w.appends = true
		err = w.send(ctx)
	}
	switch {
	case !errors.Is(err, errNoResume):
	case d.Outgoing.InPlace:
		// FindSession has verified that the file contains only bytes of the source, so truncating
		// it loses nothing.
		w.from, w.appends, w.restart = 0, false, true
		err = w.send(ctx)
	default:
		err = upload.StartOver("the server does not resume a partial file")
	}
	if err == nil {
		return upload.FileAnswer(d), nil
	}
	f = t.failed(ctx, err)
	f.Unknown = d.Outgoing.InPlace && w.started
	switch {
	case !f.Unknown, f.Err.Code == errcode.UploadIncomplete:
	case f.Err.Code == errcode.SourceChanged:
		// The upload has failed and the file is its own, so delete the file. Ignore a failure to do
		// so, and report the original error.
		_ = t.with(ctx, func(a *attempt) error { return a.run("DELE", t.path) })
	default:
		f.Err.Message += "; the server may have a part of the file under its name"
	}
	return nil, f
}

// writer sends the content of one upload.
type writer struct {
	*target
	progress upload.Progress
	// from is the offset of the first byte; sent is the offset of the next byte.
	from int64
	sent atomic.Int64
	// appends means that the file is resumed with APPE, not with REST and STOR. restart means that
	// an in-place upload truncates the file that it could not resume.
	appends, restart bool
	// started is set once the server has accepted the command that writes the file.
	started bool
}

func (w *writer) inPlace() bool { return w.upload.Outgoing.InPlace }

// send makes one attempt.
func (w *writer) send(ctx context.Context) error {
	if w.from == 0 || w.from < w.upload.Size {
		content, err := w.upload.Open(ctx, w.from, w.upload.Size-w.from)
		if err != nil {
			return err
		}
		defer content.Close() //nolint:errcheck // it was only read
		if err := w.with(ctx, func(a *attempt) error { return w.write(a, content) }); err != nil {
			return err
		}
	}
	if err := w.with(ctx, w.check); err != nil {
		return err
	}
	w.progress.Confirmed(w.upload.Size, time.Time{})
	if w.inPlace() {
		_ = w.with(ctx, w.setTime) // the file is complete whether or not this works
		return nil
	}
	return w.with(ctx, w.publish)
}

// afterLateRefusal handles a refusal that arrives after STOR was accepted. Some servers, such as
// "rclone serve ftp", accept every STOR and open the file only afterwards. If nothing was written,
// the cause is a missing folder or a server that cannot resume.
func (w *writer) afterLateRefusal(ctx context.Context, refusal error) error {
	err := w.with(ctx, func(a *attempt) error {
		there, err := a.lookup(w.partial)
		switch {
		case err != nil:
			return err
		case w.from > 0 && there.size <= w.from:
			return upload.StartOver("the server does not resume a partial file")
		case w.from > 0 || !there.missing || path.Dir(w.partial) == ".":
			return refusal
		}
		return a.makeFolders(path.Dir(w.partial))
	})
	if err != nil {
		return err
	}
	w.started = false
	return w.send(ctx)
}

// write writes the content. A new file is created with the folders that it needs.
func (w *writer) write(a *attempt, content io.Reader) error {
	if err := upload.MayChange(a.scope); err != nil {
		return err
	}
	if w.inPlace() && w.from == 0 && !w.restart {
		there, err := a.destination()
		if own := w.upload.Session.Exposed && there.size == 0; err != nil && (!own || !there.exists) {
			return err
		}
	}
	err := w.store(a, content)
	switch code := codeOf(err); {
	case w.started || !isRefusal(err):
	case code == codeNoDataConnection, code == codeNoSpace, code == codeStorageAllocation:
	case w.from > 0:
		return errNoResume
	default:
		if folder := path.Dir(w.partial); folder != path.Dir(folder) {
			if err := a.makeFolders(folder); err != nil {
				return err
			}
			return w.store(a, content)
		}
	}
	return err
}

// makeFolders creates a folder and its parents. A refusal is no error: the folder may exist.
func (a *attempt) makeFolders(name string) error {
	parent := path.Dir(name)
	if parent == name {
		return nil
	}
	if err := a.makeFolders(parent); err != nil {
		return err
	}
	if err := a.run("MKD", name); !isRefusal(err) {
		return err
	}
	return nil
}

// store sends one command that writes the file, and the content if the server accepts the command.
func (w *writer) store(a *attempt, content io.Reader) error {
	a.allow(openTimeout)
	command, offset := "STOR", w.from
	if w.appends {
		command, offset = "APPE", 0
	}
	data, err := a.openData(command, w.partial, offset)
	if err != nil {
		return err
	}
	w.started = true
	broken, err := w.feed(a, data, content)
	if err != nil {
		a.abort(data)
		return err
	}
	if broken != nil {
		a.allow(closeTimeout) // for the reply that says why
	}
	_, err = a.finish(data)
	if broken != nil {
		a.lost = true // replies and commands may be out of step
		return cmp.Or[error](err, errcode.Errorf(errcode.Reset, "the data connection broke"))
	}
	return err
}

// feed writes the content to a data connection. It returns a failure of that connection in broken,
// and a failure to read the content in err.
func (w *writer) feed(a *attempt, data *dataConn, content io.Reader) (broken, err error) {
	size := w.upload.Size
	w.sent.Store(w.from)
	defer w.poll(a.scope)()
	block := make([]byte, blockSize)
	for at := w.from; at < size; at = w.sent.Load() {
		a.timer.Stop()
		n := min(blockSize, size-at)
		if _, err := io.ReadFull(content, block[:n]); err != nil {
			return nil, err
		}
		if w.upload.Ending() && !w.inPlace() {
			return nil, upload.Stopping().Err
		}
		a.allow(a.config().StallTimeout)
		if _, err := data.Write(block[:n]); err != nil {
			return err, nil
		}
		w.sent.Add(n)
	}
	a.allow(cmp.Or(w.upload.Network.FirstByteTimeout, a.config().HeaderTimeout))
	if secured, ok := data.Conn.(*tls.Conn); ok {
		return shutDown(secured), nil
	}
	return nil, nil
}

// shutDown closes the write side of a TLS connection, and drains the data that the server has sent.
// Closing a connection with unread session tickets would reset it, and the last bytes would be
// lost.
func shutDown(data *tls.Conn) error {
	if err := data.Handshake(); err != nil { // an empty file has had none
		return err
	}
	if err := data.CloseWrite(); err != nil {
		return err
	}
	if wire, ok := data.NetConn().(interface{ CloseWrite() error }); ok {
		_ = wire.CloseWrite() // the server may have closed the connection already
	}
	_ = data.SetReadDeadline(time.Now().Add(closeTimeout))
	_, _ = io.Copy(io.Discard, data) // the reply on the control connection decides
	return nil
}

// abort closes the control connection and then the data connection. In the opposite order the
// server would consider the file complete.
func (a *attempt) abort(data *dataConn) {
	a.lost = true
	_ = a.wire.Close()
	_ = data.SetDeadline(time.Unix(1, 0)) // nothing more is written
	_ = data.Close()
}

// poll reports the size of the file as progress, until stop is called. It needs a second
// connection, and ends if the server refuses that connection.
func (w *writer) poll(parent context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(parent)
	ended := make(chan struct{})
	panics.Go(ctx, func() {
		defer close(ended)
		ticker := time.NewTicker(pollInterval)
		defer ticker.Stop()
		for err := error(nil); err == nil; {
			select {
			case <-ctx.Done():
				return
			case <-ticker.C:
				err = w.with(ctx, w.reportSize)
			}
		}
	})
	return func() {
		cancel()
		<-ended
	}
}

func (w *writer) reportSize(a *attempt) error {
	r, err := a.optional("SIZE", w.partial)
	if err != nil {
		return err
	}
	// Report only whole blocks, because their checksums are already known. The last block is
	// confirmed when the transfer ends.
	if stored := min(r.size(), w.sent.Load(), w.upload.Size-1) - w.from; stored >= blockSize {
		a.timer.Stop()
		w.progress.Confirmed(w.from+stored/blockSize*blockSize, time.Time{})
	}
	return nil
}

// check compares the closed file with the content.
func (w *writer) check(a *attempt) error {
	there, err := a.lookup(w.partial)
	size := w.upload.Size
	switch {
	case err != nil:
		return err
	case there.size >= 0 && there.size != size:
		return w.damaged(fmt.Sprintf("the server has %d bytes, %d were sent", there.size, size))
	case w.from == 0, !w.started:
		return nil
	case there.size < 0:
		return w.damaged("the server does not report the size of the resumed file")
	}
	// Some servers resume by replacing the file with one that has zeros before the offset.
	read, err := a.readBack(w.partial, 0, min(w.from, blockSize))
	if err == nil && read != differs && w.appends {
		// APPE writes at the real end of the file, which differs from w.from if SIZE is wrong.
		read, err = a.readBack(w.partial, max(w.from-comparedSize, 0), min(w.from+blockSize, size))
	}
	if err == nil && read == differs {
		return w.damaged("the resumed file on the server differs from the source")
	}
	return err
}

// damaged returns the error for a closed file that cannot be trusted.
func (w *writer) damaged(cause string) error {
	if w.inPlace() {
		return upload.Incomplete(cause)
	}
	return upload.StartOver("%s", cause)
}

// setTime sets the file's time to the time of the source, if the server supports that.
func (w *writer) setTime(a *attempt) error {
	modified := w.upload.Outgoing.SourcePin.Modified
	if modified.IsZero() || !a.features.offers("MFMT") {
		return nil
	}
	if err := a.setModTime(w.partial, modified); !isRefusal(err) {
		return err
	}
	return nil
}

// publish gives the temporary file its final name. A file that is replaced is never removed before
// the new one has its name.
func (w *writer) publish(a *attempt) error {
	if err := w.setTime(a); err != nil {
		return err
	}
	there, err := a.destination()
	if err != nil {
		return err
	}
	if err := upload.MayChange(a.scope); err != nil {
		return err
	}
	a.allow(cmp.Or(w.upload.Network.FirstByteTimeout, a.config().HeaderTimeout))
	backup := upload.BackupName(w.partial)
	refusal := a.rename(w.partial, w.path)
	if refusal == nil && w.upload.Replace && w.from > 0 {
		_ = a.run("DELE", backup) // an earlier attempt may have moved a file aside
	}
	if !isRefusal(refusal) {
		return refusal
	}
	switch partial, err := a.lookup(w.partial); {
	case err != nil:
		return err
	case partial.missing:
		return upload.FileTaken()
	case there.exists && a.rename(w.path, backup) == nil:
		return w.replace(a, backup)
	case a.lost:
		return errcode.Errorf(errcode.Reset, "the connection was lost during a rename")
	}
	return errRename(refusal)
}

// replace renames the temporary file after the destination was moved to backup.
func (w *writer) replace(a *attempt, backup string) error {
	refusal := a.rename(w.partial, w.path)
	if refusal == nil {
		_ = a.run("DELE", backup) // the upload is complete whether or not this works
	}
	if !isRefusal(refusal) {
		return refusal
	}
	if err := a.rename(backup, w.path); isRefusal(err) {
		return errcode.Errorf(errcode.UploadRename, "the server refuses to rename files; the previous file is now %s", backup)
	} else if err != nil {
		return err
	}
	return errRename(refusal)
}

func errRename(refusal error) error {
	return errcode.Errorf(errcode.UploadRename, "the server refuses to give the temporary file its final name: %v", refusal)
}
