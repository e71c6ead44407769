package sftp

import (
	"errors"
	"io"
	"io/fs"

	"godwit/storage/backend"
	"godwit/storage/backend/fileserver"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// A server that is not known to keep its files may be a delete-on-read server, which delivers each file only once. Such
// servers remove a file when it is closed, and some reject or remove a file that is statted while open. Files are
// therefore statted by path before they are opened and after they are closed. The open file is statted only as a last
// resort, when there is no other way to detect a change.

// openCarefully opens a file on a server that may delete files once they are read. It stats the file first, and if req
// rejects the result, returns that error as declined without opening the file. For a metadata-only request, it opens
// the file only if there is no other way to confirm its version.
func (h *handle) openCarefully(r caller, req backend.Request) (declined *errcode.Error, err error) {
	h.described, err = r.describePath(h.path)
	needsDescription := !req.DescribesOnly() || req.Size >= 0
	h.needsFstat = err == nil && h.described == fileserver.UnknownFile && needsDescription
	isFirst := req.Size < 0 && req.Validator.Empty() && !req.DescribesOnly()
	if errors.Is(err, fs.ErrNotExist) && isFirst { // some servers send files that they won't stat
		h.described = fileserver.UnknownFile
	} else if err != nil {
		return nil, err
	}
	r.kept = false // don't retry a lost connection silently: the file may have been opened

	if h.needsFstat { // the version is checked once the file is open
		req.Size = content.UnknownSize
		req.Validator = content.Validator{}
	}
	isAnswered := req.DescribesOnly() && !h.needsFstat
	if _, e := h.described.Announce(req); e != nil || isAnswered {
		return e, nil
	}
	return nil, h.open(r)
}

// closeFile closes the file without releasing the session lease.
func (b *body) closeFile() error {
	h := b.handle
	if !h.isOpen {
		return nil
	}
	err := optional(b.reader.withTimeout(openTimeout).closeAfter(h.file, b.reader.outstanding()))
	h.isOpen = err != nil
	return err
}

// describeClosed closes the file and then stats it. It returns UnknownFile if the server removed or emptied the file
// after delivering it.
func (b *body) describeClosed() (fileserver.File, error) {
	h := b.handle
	var now fileserver.File
	describe := func(r caller) (err error) {
		now, err = r.describePath(h.path)
		return err
	}
	err := b.closeFile()
	if err == nil {
		err = describe(b.reader.withTimeout(openTimeout))
	}
	if errors.Is(err, errLost) { // some servers close the session after each file
		h.lease.release(true)
		b.released = true
		err = h.lease.client.inSession(b.reader.ctx, h.lease.conn.account, describe)
	}
	emptied := err == nil && now.Size == 0 && b.info.Size > 0 && b.reader.at == b.info.Size
	if emptied || errors.Is(err, fs.ErrNotExist) {
		return fileserver.UnknownFile, nil
	}
	return now, err
}

// confirmWithNewHandle reopens a file that ended before its reported size, and returns io.EOF if it ends at the same
// offset again. Some servers report EOF for a handle that they have discarded.
func (b *body) confirmWithNewHandle() error {
	if err := b.closeFile(); err != nil {
		return err
	}
	h := b.handle
	end := b.reader.at
	r := b.reader.withTimeout(openTimeout)
	file, err := r.open(h.path, openRead)
	if err == nil {
		h.file = file
		h.isOpen = true
		last := max(end-1, 0) // reread the last byte to prove that the new handle works
		b.reader = newReader(r, file, last, end, true)
		_, err = io.CopyN(io.Discard, b.reader, end+1-last)
	}
	switch {
	case err == nil:
		return b.endedEarly(end)
	case isEnd(err) && b.reader.at == end:
		return io.EOF
	case isEnd(err), isRefusal(err):
		return errcode.Errorf(errcode.SizeShort, "server reported %d bytes but sent %d, and the file cannot be downloaded again; "+
			"if the server reports wrong sizes, pass --ignore-size", b.info.Size, end)
	}
	return err
}
