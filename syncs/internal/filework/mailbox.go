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

// A mailbox is a file server that delivers a file once. An item keeps such a file for its further attempts, and
// no other file is opened while one is stranded.

// heldFile is the whole content of a source, with the response that has delivered it.
type heldFile struct {
	file    filetree.File
	content []byte
}

// Took records that a mailbox has opened the item's file.
func (it *Item) Took(mailbox *filetree.Tree) { it.mailbox = mailbox }

// Hold reads and closes a file, and returns one with the same content. It returns a large file unread.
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

// Held returns a file with the content that [Item.Hold] has read, or nil.
func (it *Item) Held() *filetree.File {
	if it.held == nil {
		return nil
	}
	file := it.held.file
	response := *file.Response
	response.Body = io.NopCloser(bytes.NewReader(it.held.content))
	file.Response = &response
	file.Transferred = nil // the bytes have been counted
	return &file
}

// OtherIsStranded reports whether [Item.CheckStranded] would fail.
func (it *Item) OtherIsStranded() bool { return it.run.stranded.other(it.path) != nil }

// CheckStranded returns an error if the item's file must stay unopened, because another file is stranded.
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

// noteStranded records the result of an attempt, which has failed with cause unless that is nil.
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

// strandedFile is a file that its server has delivered and removed, and that is not at the destination.
type strandedFile struct {
	path  string
	cause *errcode.Error
	// lost means that no further attempt can store the file.
	lost bool
}

// explain returns the error that stops a run after the loss of the file.
func (f *strandedFile) explain() *errcode.Error {
	return errcode.Errorf(errcode.SourceMissing, "%s was not copied and is gone from the source, which may delete files once they are read, "+
		"so no further files were opened; ask the sender to resend it after fixing this error: %s", f.path, f.cause.Message)
}

// strandedFiles has the stranded files of a run. It is safe for concurrent use.
type strandedFiles struct {
	byPath sync.Map
	// heldBack is set once another file was left unopened.
	heldBack atomic.Bool
}

// other returns a file with another path, preferably a lost one, or nil.
func (s *strandedFiles) other(path string) (found *strandedFile) {
	for _, value := range s.byPath.Range {
		if f, _ := value.(*strandedFile); f.path != path && (found == nil || f.lost) {
			found = f
		}
	}
	return found
}
