package filework

import (
	"bytes"
	"context"
	"io"
	"sync"
	"sync/atomic"

	"godwit/storage/backend"
	"godwit/syncs/filetree"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// Some servers, called mailboxes here, delete each file once it is read. An item buffers such a file so that it can be
// retried. While any file is stranded (deleted by the server but not yet stored), no other file is opened.

// heldFile is a source file's buffered content and the response that delivered it.
type heldFile struct {
	file    filetree.File
	content []byte
}

// Took records that the item's file was opened on mailbox, whose server may delete files once they are read.
func (it *Item) Took(mailbox *filetree.Tree) { it.mailbox = mailbox }

// Hold buffers and closes f, and returns a file that reads from the buffer. A large file is returned unread.
func (it *Item) Hold(f *filetree.File) (*filetree.File, error) {
	if f.Size < 0 || f.Size > plan.LargeFile {
		return f, nil
	}
	buffer := bytes.NewBuffer(make([]byte, 0, f.Size+bytes.MinRead))
	defer f.Close()
	if _, err := buffer.ReadFrom(f.Reader()); err != nil {
		return nil, err
	}
	it.held = &heldFile{file: *f, content: buffer.Bytes()}
	return it.Held(), nil
}

// Held returns a file with the content buffered by [Item.Hold], or nil.
func (it *Item) Held() *filetree.File {
	if it.held == nil {
		return nil
	}
	file := it.held.file
	response := *file.Response
	response.Body = io.NopCloser(bytes.NewReader(it.held.content))
	file.Response = &response
	file.Transferred = nil // the bytes were already counted
	return &file
}

// OtherIsStranded reports whether another file was deleted by the server but not yet stored, in which case
// [Item.CheckStranded] would fail.
func (it *Item) OtherIsStranded() bool { return it.run.stranded.other(it.path) != nil }

// CheckStranded returns an error if the item's file must not be opened, because another file was deleted by the server
// and is not yet stored at the destination.
func (it *Item) CheckStranded() error {
	other := it.run.stranded.other(it.path)
	if other == nil {
		return nil
	}
	it.run.stranded.heldBack.Store(true)
	if other.lost {
		return Stop(other.explain())
	}
	return errcode.Errorf(errcode.StatusRetry, "file not opened because %s cannot be stored: %s", other.path, other.cause.Message)
}

// noteStranded records whether an attempt left the item's file deleted from the server but not stored. cause is nil if
// the attempt succeeded.
func (it *Item) noteStranded(ctx context.Context, cause *errcode.Error, final bool) {
	if it.mailbox == nil {
		return
	}
	if cause != nil {
		if _, err := it.mailbox.Describe(ctx, it.path); backend.IsMissing(err) {
			it.run.stranded.byPath.Store(it.path, &strandedFile{path: it.path, cause: cause, lost: final || it.held == nil})
			return
		}
	}
	it.run.stranded.byPath.Delete(it.path)
}

// strandedFile is a file that its server delivered and deleted, but that is not yet stored at the destination.
type strandedFile struct {
	path  string
	cause *errcode.Error
	// lost is true if no further attempt can store the file.
	lost bool
}

// explain returns the error that stops the run because the server deleted f when it was read and no copy was stored. It
// tells the user to have the file sent again.
func (f *strandedFile) explain() *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "%s was not copied and is gone from the source, which may delete files once they are read, "+
		"so no further files were opened; ask the sender to resend it after fixing this error: %s", f.path, f.cause.Message)
}

// strandedFiles tracks the files that the server has deleted but the run has not yet stored. It is safe for concurrent
// use.
type strandedFiles struct {
	byPath sync.Map
	// heldBack is set once another file was left unopened because one of these files had not been stored yet. The run
	// then fails if any of them is still missing at the end.
	heldBack atomic.Bool
}

// other returns a file in the set other than path, or nil if there is none. It prefers a file that is permanently lost.
func (s *strandedFiles) other(path string) (found *strandedFile) {
	for _, value := range s.byPath.Range {
		if f, _ := value.(*strandedFile); f.path != path && (found == nil || f.lost) {
			found = f
		}
	}
	return found
}
