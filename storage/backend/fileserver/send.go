package fileserver

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"godwit/storage/backend/upload"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

const (
	// headSize is the number of bytes at the start of a resumed file that are read back for verification.
	headSize = 128 << 10
	// seamSize is the number of bytes after the resume offset that are read back to verify an append.
	seamSize = 64 << 10
)

// sendPartial writes the temporary file, verifies it, and renames it to its final name.
func (a *attempt) sendPartial(from int64, progress upload.Progress) error {
	written, err := a.conn.Write(a.partial, WriteOptions{Offset: from, Progress: progress})
	if isRefusal(err) && !written.Begun {
		// Some servers do not allow an existing file to be opened for writing again. That explains the rejection only
		// if the file exists, so check first unless we are resuming.
		if from == 0 {
			there, lookupErr := a.lookup(a.partial)
			if lookupErr != nil || !there.Exists {
				return cmp.Or(lookupErr, err)
			}
		}
		return errNotReopened()
	}
	if errors.Is(err, ErrNotStored) {
		return a.damaged(err.Error())
	}
	if err != nil {
		return err
	}
	if from > 0 && a.conn.Traits().Resume == ResumeNever {
		return a.publish(Entry{}, true) // already verified when it was written, and still there
	}
	if written.Replaced {
		a.partial = a.destination
	}
	closed, err := a.lookup(a.partial)
	if err != nil {
		return err
	}
	if err := a.check(from, written, closed); err != nil {
		return err
	}
	a.reportComplete(progress, written)
	if written.Replaced {
		return nil
	}
	return a.publish(closed, from > 0)
}

// sendInPlace writes directly to the destination and verifies it.
func (a *attempt) sendInPlace(from int64, progress upload.Progress) (err error) {
	defer func() {
		if a.exposed && errcode.Has(err, errcode.SourceChanged) {
			// The source changed, so the upload cannot succeed. Remove the partial data that it wrote to the
			// destination, and report the original error even if that fails.
			_ = a.remove(a.destination)
		}
	}()
	written, err := a.writeInPlace(from, from > 0, progress)
	if errcode.Has(err, errcode.SessionLost) {
		// The server cannot resume, so start over. Truncating the file is safe, because FindSession verified that it
		// contains only data from the source.
		from = 0
		written, err = a.writeInPlace(0, true, progress)
	}
	if errors.Is(err, ErrNotStored) {
		return a.damaged(err.Error())
	}
	if err != nil {
		return err
	}
	closed, err := a.lookup(a.destination)
	if err != nil {
		if from == 0 && written.Acknowledged && !written.SyncFailed && !a.hasWrongSize(written.Open) {
			return nil // the file was delivered, so ignore a lost connection
		}
		return err
	}
	if err := a.check(from, written, closed); err != nil {
		return err
	}
	a.reportComplete(progress, written)
	taken := closed.Missing && !a.conn.Traits().VagueRefusals
	if !taken {
		_ = a.conn.SetAttributes(a.destination, closed, Entry{}) // best effort: the file is already complete
	}
	return nil
}

// writeInPlace writes directly to the destination. Unless overwriting is allowed, it creates the file exclusively if
// the protocol supports that. compared is true if FindSession verified that the file left by an earlier attempt is a
// prefix of the source.
func (a *attempt) writeInPlace(from int64, compared bool, progress upload.Progress) (Written, error) {
	u := a.upload
	// Open the source before checking the destination. Opening can be slow, and a file that appears after the check may
	// be overwritten.
	var source io.Reader
	if from == 0 {
		opened, err := u.Open(a.ctx, 0, u.Size)
		if err != nil {
			return Written{}, err
		}
		defer opened.Close() //nolint:errcheck // it was only read
		source = opened
	}
	there, err := a.checkDestination()
	leftEmpty := u.Session.Exposed && there.Size == 0
	own := compared || leftEmpty
	mayOverwrite := own && errcode.Has(err, errcode.DestExists)
	if err != nil && !mayOverwrite {
		return Written{}, err
	}
	if compared && there.Missing {
		return Written{}, errInterrupted()
	}
	opts := WriteOptions{
		Offset:    from,
		Content:   source,
		Exclusive: !own && !u.Replace && a.conn.Traits().CreatesExclusively,
		KeepMode:  u.Replace && !u.Duplicate && !there.Missing,
		Progress:  progress,
	}
	for {
		written, refusal := a.conn.Write(a.destination, opts)
		a.exposed = a.exposed || written.Begun
		switch {
		case written.Begun, !isRefusal(refusal):
			return written, refusal
		case from > 0:
			return written, errNotReopened()
		case compared:
			return written, errIncomplete("upload was interrupted, and the file on the server cannot be reopened")
		case !opts.Exclusive:
			return written, refusal
		}
		there, err := a.checkDestination()
		if err != nil {
			return written, err
		}
		if there.unknown() {
			return written, errcode.Errorf(errcode.Status, "cannot create the file or determine whether it exists; "+
				"check the path, or use --if-exists overwrite")
		}
		opts.Exclusive = false // the server does not support exclusive creation
	}
}

// check verifies the closed file, which was written starting at offset from. It reads back any ranges that may be
// damaged.
func (a *attempt) check(from int64, written Written, closed Entry) error {
	u := a.upload
	traits := a.conn.Traits()

	// Servers backed by an object store only know a file's size after it is closed, so use the size reported for the
	// open file only as a fallback.
	described := closed
	if !closed.Exists && written.Open.Exists {
		described = written.Open
	}
	if a.hasWrongSize(described) {
		return a.damaged(fmt.Sprintf("server has %d bytes, but %d were sent", described.Size, u.Size))
	}

	// If suspect is true, only the bytes before the trusted offset are known to be good, and the rest must be read
	// back.
	var suspect bool
	var trusted int64
	mustReadUnsized := from > 0 || traits.ReadUnsized
	switch {
	case described.Size == content.UnknownSize && mustReadUnsized:
		suspect = true
	case closed.Size == 0 && u.Size > 0:
		suspect = true
	case written.SyncFailed:
		suspect = true
		trusted = written.Synced
	}

	if closed.Missing && !u.Outgoing.InPlace {
		// The temporary file was not found, but the server may just be hiding it, in which case the rename will
		// succeed. Such a server may also hide an existing destination, so try the rename only if it cannot overwrite a
		// file by accident.
		mayRename := u.Replace || traits.Conforms || traits.VagueRefusals
		if suspect || !mayRename {
			return errTaken(traits)
		}
	}

	switch {
	case suspect:
		return a.verify(trusted, u.Size, true)
	case from == 0, traits.Conforms:
		return nil
	}
	// When asked to resume, some servers replace the file with one that is zero-filled up to the offset. Verify the
	// start of the file, since that may also have happened in an earlier attempt that was interrupted before this
	// check.
	if err := a.verify(0, min(from, headSize), false); err != nil {
		return err
	}
	if written.Appended {
		// Verify the data around the resume offset. If the server reported the wrong size, the data was appended in the
		// wrong place.
		return a.verify(max(from-tailSize, 0), min(from+seamSize, u.Size), false)
	}
	return nil
}

// hasWrongSize reports whether the server reported a size that differs from the content's size.
func (a *attempt) hasWrongSize(file Entry) bool {
	switch {
	case !file.Exists, file.Size == content.UnknownSize:
		return false
	case file.Size == 0 && a.conn.Traits().ZeroMayBeUnknown:
		return false
	}
	return file.Size != a.upload.Size
}

// verify returns an error if the range [from, to) of the closed file differs from the source. If required is set, it
// also fails if the file cannot be read.
func (a *attempt) verify(from, to int64, required bool) error {
	read, err := a.readBack(a.partial, from, to)
	switch {
	case err != nil:
		return err
	case read.contradicts():
		return a.damaged(fmt.Sprintf("file on the server differs from the source at byte %d", read.equal))
	case read.result != matches && required:
		return a.damaged("cannot verify the upload: server did not confirm the write and does not allow reading the file")
	}
	return nil
}

// damaged returns the error to report when the uploaded file may have the wrong content. For a temporary file, the
// error makes the upload start over.
func (a *attempt) damaged(cause string) error {
	if a.upload.Outgoing.InPlace {
		return errIncomplete(cause)
	}
	return StartOver("%s", cause)
}

// reportComplete notifies progress that the server received the whole content.
func (a *attempt) reportComplete(progress upload.Progress, written Written) {
	size := a.upload.Size
	if size > 0 && written.Synced == size && progress.Synced != nil {
		progress.Synced(size)
		return
	}
	progress.Confirmed(size, time.Time{})
}
