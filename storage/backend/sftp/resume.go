package sftp

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"time"

	"github.com/pkg/sftp"

	"godwit/storage/backend/upload"
)

// A server acknowledges a write before the bytes are on its disk, and after a power failure a file
// can have its full size and zeros in it. An upload therefore resumes only after bytes that were
// synced, or that are read back and equal the source.

// maxReadBack is the maximum number of bytes requested at a time for comparison.
const maxReadBack = 8 << 20

// FindSession returns how many bytes on the server can be trusted.
func (c *Client) FindSession(ctx context.Context, d *upload.Upload) (upload.Found, *upload.Failure) {
	t, f := c.targetOf(d, d.Session.URL)
	if f != nil {
		return upload.Found{}, f
	}
	var found upload.Found
	err := c.in(ctx, t.account, func(s *session, dog *watchdog) (err error) {
		a := c.newAttempt(t, d, s, dog)
		if d.Outgoing.InPlace {
			found, err = a.findInPlace()
		} else {
			found, err = a.findPartial()
		}
		return err
	})
	if err != nil {
		return upload.Found{}, t.failed(ctx, err)
	}
	return found, nil
}

// attempt is an upload with a session to its server.
type attempt struct {
	target
	upload  *upload.Upload
	session *session
	dog     *watchdog
	// patience is how long the server may take to respond to a read or a write.
	patience time.Duration
}

func (c *Client) newAttempt(t target, d *upload.Upload, s *session, dog *watchdog) attempt {
	return attempt{target: t, upload: d, session: s, dog: dog, patience: c.transport.Config().StallTimeout}
}

// findPartial examines the temporary file.
func (a *attempt) findPartial() (upload.Found, error) {
	d := a.upload
	there, err := lookup(a.session, a.partial)
	if err != nil {
		return upload.Found{}, err
	}
	if there.missing {
		return a.findRenamed()
	}
	var synced int64
	if there.info != nil && there.info.Size() >= d.Session.Synced {
		synced = d.Session.Synced
	}
	read, err := a.readBack(a.partial, synced, d.Size)
	switch {
	case err != nil:
		return upload.Found{}, err
	case read.missing && there.unknown():
		return a.findRenamed()
	case read.ended, read.equal > 0 && a.session.syncs():
		// A server that supports fsync has a real file system, so the bytes after the matching
		// prefix can be overwritten.
		return upload.Found{Offset: read.equal}, nil
	case read.differs:
		return upload.Found{}, upload.StartOver("the partial file on the server differs from the source at byte %d", read.equal)
	}
	return upload.Found{}, upload.StartOver("the server has not synced the partial file and does not allow reading it back")
}

// findRenamed determines the state of an upload whose temporary file does not exist. The file was
// not created yet, or was removed, or the response to its rename was lost.
func (a *attempt) findRenamed() (upload.Found, error) {
	d := a.upload
	there, err := lookup(a.session, a.path)
	if err != nil {
		return upload.Found{}, err
	}
	closed := d.Size > 0 && d.Session.Offset == d.Size
	if there.info == nil && closed && !d.Outgoing.RepeatUnsafe {
		return upload.Found{}, upload.FileVanished()
	}
	if there.info == nil || there.info.Size() != d.Size || d.Replace && d.Session.Offset == 0 {
		return upload.Found{}, nil
	}
	// Size and time do not distinguish the uploaded content from the file that it was meant to
	// replace.
	if d.Replace || !closed || there.info.ModTime().Unix() != d.Outgoing.SourcePin.Modified.Unix() {
		if read, err := a.readBack(a.path, 0, d.Size); err != nil || !read.ended || read.equal < d.Size {
			return upload.Found{}, err
		}
	}
	return upload.Found{Answer: upload.FileAnswer(d)}, nil
}

// findInPlace examines the destination after an attempt that may have written it. The whole file is
// read back, because the name may belong to a different file by now.
func (a *attempt) findInPlace() (upload.Found, error) {
	d := a.upload
	there, err := lookup(a.session, a.path)
	read := comparison{missing: there.missing}
	if err == nil && !there.missing {
		read, err = a.readBack(a.path, 0, d.Size)
	}
	// remains reports whether the file is known to be still on the server, so that no consumer has
	// picked it up. That is not known for a file that has the full size but cannot be read.
	remains := read.ended || read.differs || there.info != nil && there.info.Size() < d.Size
	switch {
	case err != nil:
		return upload.Found{}, err
	case read.ended && read.equal == d.Size:
		return upload.Found{Answer: upload.FileAnswer(d)}, nil
	case read.ended:
		return upload.Found{Offset: read.equal}, nil
	case !d.Replace && (read.differs || there.info != nil):
		return upload.Found{}, upload.Incomplete("the upload was interrupted, and the file on the server cannot be confirmed to be its beginning")
	case !remains && !d.Outgoing.RepeatUnsafe:
		return upload.Found{}, upload.Interrupted()
	}
	return upload.Found{}, nil
}

// comparison is the result of reading a file back. If no flag is set, the server refused to read.
type comparison struct {
	// equal is the offset up to which the file equals the source.
	equal int64
	// ended means that the file ends at that offset. differs means that the file continues with
	// different bytes, or beyond the range.
	ended, differs, missing bool
}

// readBack compares the range [from, to) of a file with the source.
func (a *attempt) readBack(name string, from, to int64) (comparison, error) {
	a.dog.allow(a.patience)
	file, err := a.session.sftp.Open(name)
	if err != nil {
		return comparison{equal: from, missing: errors.Is(err, fs.ErrNotExist)}, optional(err)
	}
	result, err := a.compare(file, from, to)
	// Check the result of Close too. The library reports some lost connections as the end of the
	// file, but Close then fails.
	a.dog.allow(a.patience)
	return result, cmp.Or(optional(err), optional(file.Close()))
}

func (a *attempt) compare(file *sftp.File, from, to int64) (comparison, error) {
	result := comparison{equal: from}
	a.dog.suspend()
	source, err := a.upload.Reread(a.dog.ctx, from, to-from)
	if err != nil {
		return result, err
	}
	defer source.Close() //nolint:errcheck // it was only read
	theirs, ours := make([]byte, a.session.block), make([]byte, a.session.block)
	for {
		a.dog.allow(a.patience)
		started := time.Now()
		// Read one byte past the range to find out whether the file ends there.
		n, readErr := file.ReadAt(theirs[:min(int64(len(theirs)), to-result.equal+1)], result.equal)
		quick := time.Since(started) < time.Second
		a.dog.suspend()
		wanted := min(int64(n), to-result.equal)
		same, err := upload.CommonPrefix(source, theirs[:wanted], ours)
		result.equal += int64(same)
		switch {
		case err != nil:
			return result, err
		case same < n:
			result.differs = true
			return result, nil
		case errors.Is(readErr, io.EOF):
			result.ended = true
			return result, nil
		case readErr != nil:
			return result, readErr
		case quick && len(theirs) < maxReadBack:
			// Double the read size only after a quick response. Large reads are pipelined, but on a
			// slow link they would look like a stall.
			theirs = make([]byte, 2*len(theirs))
		}
	}
}
