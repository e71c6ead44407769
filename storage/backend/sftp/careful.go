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

// A server that is not known to keep its files may be a mailbox, which delivers each file once. Mailboxes remove
// a file when it is closed, and some refuse or remove a file that is described while it is open. So a file is
// described before it is opened and after it is closed. Only if the server describes it
// in no other way is the open file described: nothing else would reveal a change.

// openCarefully describes the file and then opens it. It does not open the file for a request that needs no
// content, unless only that can confirm its version. It returns declined without opening the file if the request
// does not accept the description.
func (h *handle) openCarefully(r caller, req backend.Request) (declined *errcode.Error, err error) {
	h.described, err = r.describePath(h.path)
	h.needsFstat = err == nil && h.described == fileserver.UnknownFile && (!req.DescribesOnly() || req.Size >= 0)
	isFirst := req.Size < 0 && req.Validator.Empty() && !req.DescribesOnly()
	if errors.Is(err, fs.ErrNotExist) && isFirst { // some servers send files that they do not describe
		h.described = fileserver.UnknownFile
	} else if err != nil {
		return nil, err
	}
	r.kept = false // after a lost connection the caller must know that the file may have been opened

	if h.needsFstat { // the version is checked when the file is open
		req.Size = content.UnknownSize
		req.Validator = content.Validator{}
	}
	if _, e := h.described.Announce(req); e != nil || (req.DescribesOnly() && !h.needsFstat) {
		return e, nil
	}
	return nil, h.open(r)
}

// closeFile closes the file and keeps the lease.
func (b *body) closeFile() error {
	h := b.handle
	if !h.isOpen {
		return nil
	}
	err := optional(b.reader.withTimeout(openTimeout).closeAfter(h.file, b.reader.outstanding()))
	h.isOpen = err != nil
	return err
}

// describeClosed closes the file and describes it. The result is UnknownFile if the server has removed or
// emptied a file that it has delivered.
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
	if errors.Is(err, errLost) { // some servers end the session after a file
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

// confirmWithNewHandle returns io.EOF if a file that has ended before its reported size ends there again after it
// is opened anew. Some servers report the end of the file for a handle that they have given up.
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
		last := max(end-1, 0) // a server that sends nothing at all confirms nothing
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
