package syncio

import (
	"bytes"
	"context"
	"io"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// Some file servers deliver a file once. An entry therefore opens a file there only if it can use the
// content, and keeps the content for its further steps and attempts.

// heldFile is the whole content of a source, with the response that has delivered it.
type heldFile struct {
	file    openFile
	content []byte
}

// open returns a file that reads the held content.
func (h *heldFile) open() *openFile {
	response := *h.file.Response
	response.Body = io.NopCloser(bytes.NewReader(h.content))
	file := h.file
	file.Response = &response
	file.transferred = nil // the bytes have been counted
	return &file
}

// hold reads and closes a source, and returns a file with the same content. It returns a large file unread.
// The plan bounds the bytes of a page, and so those that its entries hold.
func (t *task) hold(f *openFile) (*openFile, error) {
	if f.Size < 0 || f.Size > syncs.LargeFile {
		return f, nil
	}
	content := bytes.NewBuffer(make([]byte, 0, f.Size+bytes.MinRead))
	defer f.close()
	if _, err := content.ReadFrom(f.reader()); err != nil {
		return nil, err
	}
	t.held = &heldFile{file: *f, content: content.Bytes()}
	return t.held.open(), nil
}

// beforeOpen returns the [backend.Request.BeforeOpen] for the source. It keeps the description in t.described.
func (t *task) beforeOpen(checked *bool) func(backend.Info) *errcode.Error {
	return func(info backend.Info) *errcode.Error {
		t.described = new(t.source.version(info))
		switch declines := t.declines(); {
		case !declines && *checked:
			return nil
		case !declines:
			return &errcode.Error{Code: errcode.State, Message: errUnchecked.Error(), Err: errUnchecked}
		}
		return backend.Decline(info)
	}
}

// declines reports whether the source that t.described describes must stay unopened.
func (t *task) declines() bool {
	if !t.copying {
		wasRead := t.Synced != nil && t.Synced.Source.Same(t.Source) // and the server still has it
		askedToRead := t.rules.Compare == syncs.CompareChecksum && !t.spec.OverwritesOnce()
		mayBeUndelivered := t.source.scheme.SSH && !wasRead && !askedToRead
		return mayBeUndelivered && (t.preview || t.comparisonMayLose())
	}
	size := t.described.Size
	if size < 0 && t.Source.Size <= backend.SmallFile { // the backend finds the size of such a file
		size = t.Source.Size
	}
	limit := int64(syncs.LargeFile)
	if t.whole || t.source.growing { // a longer response has no size
		limit = backend.SmallFile
	}
	mayBeLarge := size <= 0 || size > limit // some servers report the size 0 for all files
	return mayBeLarge || t.isUnplanned(*t.described)
}

// comparisonMayLose reports whether the source is to be compared with a file that is too old to be its copy, and
// could not be stored if they differ.
func (t *task) comparisonMayLose() bool {
	mayHaveGrown := t.rules.RemoveSource && t.MayHaveGrown()
	if t.Action != syncs.Verify || t.Destination == nil || mayHaveGrown || !t.described.NewerThan(t.Destination) {
		return false
	}
	return !t.rules.MayReplace() || t.Source.Size > syncs.LargeFile
}

// compareDeclined continues a comparison after beforeOpen has declined the source.
func (t *task) compareDeclined() {
	if !t.preview {
		t.rules.Differs(&t.Entry)
		return
	}
	t.Action = syncs.Copy
	t.Outcome = syncs.Changed
}

// copyDeclined continues the action Copy after beforeOpen has declined the source.
func (t *task) copyDeclined(ctx context.Context) error {
	if t.isUnplanned(*t.described) {
		return t.leaveUnstable(ctx, *t.described)
	}
	if t.described.Size >= 0 {
		t.Source = new(recorded(t.Source, *t.described))
	}
	return t.prepareLarge(ctx)
}
