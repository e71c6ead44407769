package fileserver

import (
	"godwit/storage/backend/upload"
	"godwit/transfer/content"
)

// tailSize is how many bytes before the resume offset are read back and verified with [ResumeAtSize].
const tailSize = 1 << 20

// findPartial checks the temporary file to determine where to resume.
func (a *attempt) findPartial() (upload.Found, error) {
	there, err := a.lookup(a.partial)
	if err != nil {
		return upload.Found{}, err
	}
	if there.Missing {
		return a.findRenamed()
	}
	switch a.conn.Traits().Resume {
	case ResumeVerified:
		return a.resumeVerified(there)
	case ResumeAtSize:
		return a.resumeAtSize(there)
	case ResumeNever:
	}
	// Don't rely on the size alone, because some servers preallocate the whole file when a write starts.
	mayBeComplete := there.Size == a.upload.Size || there.Size == content.UnknownSize
	if a.wasClosed() && mayBeComplete {
		return upload.Found{Offset: a.upload.Size}, nil
	}
	_, err = a.checkDestination() // fail before resending the whole file
	return upload.Found{}, err
}

// wasClosed reports whether an earlier attempt wrote and verified the whole file.
func (a *attempt) wasClosed() bool {
	return a.upload.Size > 0 && a.upload.Session.Offset == a.upload.Size
}

func (a *attempt) resumeVerified(there Entry) (upload.Found, error) {
	var synced int64
	if there.Size >= a.upload.Session.Synced {
		synced = a.upload.Session.Synced
	}
	read, err := a.readBack(a.partial, synced, a.upload.Size)
	switch {
	case err != nil:
		return upload.Found{}, err
	case read.result == absent && there.unknown():
		return a.findRenamed()
	case read.isPrefix(), read.equal > 0 && a.conn.Traits().Syncs:
		return upload.Found{Offset: read.equal}, nil
	case read.result == differs:
		return upload.Found{}, StartOver("partial file on the server differs from the source at byte %d", read.equal)
	}
	return upload.Found{}, StartOver("cannot verify the partial file: server did not sync it and does not allow reading it")
}

func (a *attempt) resumeAtSize(there Entry) (upload.Found, error) {
	switch {
	case there.Size <= 0:
		return upload.Found{}, nil
	case there.Size > a.upload.Size:
		return upload.Found{}, StartOver("partial file on the server is longer than the source")
	}
	read, err := a.readBack(a.partial, max(there.Size-tailSize, 0), there.Size)
	switch {
	case err != nil:
		return upload.Found{}, err
	case read.contradicts():
		return upload.Found{}, StartOver("partial file on the server differs from the source at byte %d", read.equal)
	}
	return upload.Found{Offset: there.Size}, nil
}

// findRenamed determines the state of an upload whose temporary file does not exist. Either the file was never created,
// or it was removed, or it was renamed and the response was lost.
func (a *attempt) findRenamed() (upload.Found, error) {
	there, err := a.lookup(a.destination)
	if err != nil {
		return upload.Found{}, err
	}
	if !there.Exists && a.wasClosed() && !a.upload.Outgoing.RepeatUnsafe {
		return upload.Found{}, upload.Vanished()
	}
	renamed, err := a.isRenamed(there)
	if err != nil {
		return upload.Found{}, err
	}
	if !renamed {
		return upload.Found{}, a.mayWrite(there)
	}
	a.removeBackup()
	return upload.Found{Answer: answer(a.upload)}, nil
}

// isRenamed reports whether the destination is the file that this upload wrote.
func (a *attempt) isRenamed(there Entry) (bool, error) {
	u := a.upload
	unsized := there.Size == content.UnknownSize && a.conn.Traits().ReadUnsized
	switch {
	case !there.Exists, there.Dir, there.Size != u.Size && !unsized:
		return false, nil
	case u.Replace && u.Session.Offset == 0:
		return false, nil // probably the old file; replacing it is harmless
	}
	// If the upload replaces an existing file, the size and modification time are not enough to tell the new file from
	// the old one.
	expected := a.wasClosed() && !u.Replace
	hasTime := !there.Modified.IsZero()
	if expected && hasTime && there.Modified.Unix() == u.Outgoing.SourcePin.Modified.Unix() {
		return true, nil
	}
	read, err := a.readBack(a.destination, 0, u.Size)
	if err != nil {
		return false, err
	}
	if read.result == unreadable {
		return expected && !hasTime, nil // this server reports only the size
	}
	return read.result == matches, nil
}

// findInPlace checks the destination after an attempt that may have written to it. It reads back the whole file,
// because the file may have been replaced since.
func (a *attempt) findInPlace() (upload.Found, error) {
	u := a.upload
	there, err := a.lookup(a.destination)
	if err != nil {
		return upload.Found{}, err
	}
	end := u.Size
	if a.conn.Traits().Resume == ResumeAtSize {
		end = there.Size
	}
	var read comparison
	switch {
	case there.Dir:
		return upload.Found{}, errFolder()
	case there.Size > u.Size:
		read.result = differs
	case !there.Missing && end != content.UnknownSize:
		read, err = a.readBack(a.destination, 0, end)
	}
	isShort := 0 <= there.Size && there.Size < u.Size
	nameInUse := there.Exists || read.result == differs
	// remains is true if the file is definitely still on the server, meaning that no consumer has picked it up. We
	// can't be sure of that for a file that has the full size but is unreadable.
	remains := read.result == differs || isShort
	switch {
	case err != nil:
		return upload.Found{}, err
	case read.isPrefix() && read.equal == u.Size:
		return upload.Found{Answer: answer(u)}, nil
	case read.isPrefix():
		return upload.Found{Offset: read.equal}, nil
	case nameInUse && !u.Replace:
		return upload.Found{}, errIncomplete("upload was interrupted, and the partial file on the server cannot be verified")
	case !remains && !u.Outgoing.RepeatUnsafe:
		return upload.Found{}, errInterrupted()
	}
	return upload.Found{}, nil
}
