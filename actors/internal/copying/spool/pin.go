package spool

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/send"
	"godwit/actors/record"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// The versions of an upload's sources are recorded when it is created, so that every attempt on
// every node sends the same bytes.

const createOp = "create transfer"

// CheckUpload checks the sources of an upload and records their versions. If the transfer exists
// already, its recorded versions are used, and the sources need not exist any more.
func (s *Spool) CheckUpload(ctx context.Context, spec *request.Spec) *errcode.Error {
	if err := s.checkSpooled(spec); err != nil {
		return err
	}
	if spec.BetweenServers() || spec.Stream { // the source is opened when the transfer runs
		return record.CheckSize(spec)
	}
	if view, err := s.Find(ctx, spec.ID); err != nil || !TakePins(spec, &view.State.Spec) {
		if err := checkAge(spec, time.Now()); err != nil {
			return err
		}
		if err := s.pinSources(ctx, spec); err != nil {
			return err
		}
	}
	if err := request.CheckPresigned(spec); err != nil {
		return err
	}
	if err := spec.CheckSize(createOp, spec.ContentSize()); err != nil {
		return err
	}
	return record.CheckSize(spec)
}

// CheckStored rejects a new transfer whose source does not exist. An existing transfer is accepted, because it may no
// longer need its source.
func (s *Spool) CheckStored(ctx context.Context, spec *request.Spec) error {
	if !spec.Source.Scheme().IsStore() || spec.Stream || spec.Piped() {
		return nil
	}
	err := s.checkSpooled(spec)
	if err == nil {
		_, err = s.pinSource(ctx, spec)
	}
	if err != nil && (errors.Is(err, backend.ErrBusy) || ends.MayQueue(ctx, spec, err)) {
		err = nil // the transfer will retry
	}
	if err == nil {
		err = checkAge(spec, time.Now())
	}
	if err == nil {
		return nil
	}
	if _, missing := s.Find(ctx, spec.ID); missing == nil {
		return nil
	}
	return err
}

func sameSources(a, b *request.Spec) bool {
	x := a.Outgoing.Form
	y := b.Outgoing.Form
	if a.Direction != b.Direction || a.Source.Place != b.Source.Place {
		return false
	}
	sameParts := slices.EqualFunc(x.Parts, y.Parts, func(p, q request.FormPart) bool { return p.Source == q.Source })
	sameBoundary := y.Boundary == "" || x.Boundary == y.Boundary
	return sameParts && sameBoundary
}

// TakePins makes a repeated upload request refer to the same source versions as the existing transfer, by copying the
// recorded versions to spec. If the two have different sources, it does nothing and returns false.
func TakePins(spec, existing *request.Spec) bool {
	if !sameSources(existing, spec) {
		return false
	}
	to := &spec.Outgoing
	from := &existing.Outgoing
	to.SourcePin = from.SourcePin
	to.Form.Boundary = from.Form.Boundary
	to.Form.Parts = append([]request.FormPart(nil), to.Form.Parts...)
	for i := range to.Form.Parts {
		to.Form.Parts[i].Pin = from.Form.Parts[i].Pin
	}
	return true
}

// RenewPins updates an upload's pins to the current versions of its stored sources. It fails with source.not_found or a
// store error.
func (s *Spool) RenewPins(ctx context.Context, spec *request.Spec) *errcode.Error {
	if spec.BetweenServers() || spec.Outgoing.Spooled { // spooled content is immutable and may already be removed
		return nil
	}
	return s.pinSources(ctx, spec)
}

// OnlyStatusDiffers reports whether two upload specs refer to the same source versions, ignoring the status change time
// (ctime) of local files.
func OnlyStatusDiffers(before, now *request.Spec) bool {
	return slices.EqualFunc(before.Content(), now.Content(), func(a, b request.Segment) bool {
		sameLocalFile := a.Source.Scheme().IsLocal() && backend.SameFile(a.Pin.ETag, b.Pin.ETag)
		sameFile := a.Pin.ETag == b.Pin.ETag || sameLocalFile
		return sameFile && a.Pin.Size == b.Pin.Size && a.Pin.Modified.Equal(b.Pin.Modified)
	})
}

func (s *Spool) pinSources(ctx context.Context, spec *request.Spec) (err *errcode.Error) {
	o := &spec.Outgoing
	if len(o.Form.Parts) == 0 {
		o.SourcePin, err = s.pinSource(ctx, spec)
		return err
	}
	if o.Form.Boundary == "" {
		o.Form.Boundary = "godwit-" + rand.Text()
	}
	o.Form.Parts = append([]request.FormPart(nil), o.Form.Parts...)
	for i := range o.Form.Parts {
		if p := &o.Form.Parts[i]; !p.Source.IsZero() {
			if p.Pin, err = pin(ctx, s.Stores.For(ctx).Of(spec, p.Source.URL()), p.Source.URL(), "form.parts"); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Spool) pinSource(ctx context.Context, spec *request.Spec) (request.Pin, *errcode.Error) {
	return pin(ctx, s.Stores.For(ctx).SourceStore(spec), spec.Source.URL(), "source")
}

// pin returns the current version of a source in store. The store may be nil.
func pin(ctx context.Context, store backend.PartWriter, source, field string) (request.Pin, *errcode.Error) {
	if store == nil {
		e := errcode.FieldErrorf(errcode.URLScheme, field, "this node has no storage backend for %s:// sources", place.SchemeOf(source).Name)
		e.Op = createOp
		return request.Pin{}, e
	}
	ctx, cancel := ends.WithCheckTimeout(ctx)
	defer cancel()
	// Open the source so that permission errors are detected immediately.
	req := backend.At(source).Request()
	req.Length = 1
	resp, err := store.Open(ctx, req)
	if err == nil {
		if place.SchemeOf(source).OverNetwork() { // closing an unread body would close its connection
			_, _ = io.CopyN(io.Discard, resp.Body, 1)
		}
		_ = resp.Body.Close()
		return send.PinOf(resp.File), nil
	}
	e := *backend.AsError(err)
	e.Op = createOp
	e.Field = field
	switch storage.KindOf(err) {
	case storage.ErrNotFound, storage.ErrNotFolder:
		e.Message = backend.MissingSource(err).Message
		e.Code = errcode.SourceMissing
	}
	return request.Pin{}, &e
}

// checkSpooled rejects an upload that marks its source as spooled although the source is outside the spool folder. A
// spooled source is deleted along with its transfer, so such a request could delete an arbitrary file.
func (s *Spool) checkSpooled(spec *request.Spec) *errcode.Error {
	if !spec.Outgoing.Spooled || s.Owns(spec) {
		return nil
	}
	return &errcode.Error{
		Code:    errcode.PathDenied,
		Op:      createOp,
		Subject: spec.ID,
		Field:   "upload.spooled",
		Message: "source is not in this node's spool folder",
	}
}

// unclaimedTimeout is how long spooled content is kept if no transfer claims it. After that, it may be deleted at any
// time.
const unclaimedTimeout = 12 * time.Hour

// checkAge rejects a new transfer whose content was spooled too long ago. The spool time is encoded in the content's
// name.
func checkAge(spec *request.Spec, now time.Time) *errcode.Error {
	id, err := ulid.Parse(namespace.Plain(record.IDOfKey(spec.Source.URL())))
	if !spec.Outgoing.Spooled || err != nil || now.Sub(id.Timestamp()) < unclaimedTimeout {
		return nil
	}
	return &errcode.Error{
		Code:    errcode.SourceMissing,
		Op:      createOp,
		Subject: spec.ID,
		Field:   "source.url",
		Message: fmt.Sprintf("content was spooled more than %s ago and must be sent again", unclaimedTimeout),
	}
}

// Owns reports whether the source was spooled exclusively for this transfer.
func (s *Spool) Owns(spec *request.Spec) bool {
	if !spec.Outgoing.Spooled || s.Folder == "" {
		return false
	}
	name, below := strings.CutPrefix(spec.Source.URL(), s.Folder)
	inFolder := below && name != "" && !strings.Contains(name, "/")
	return inFolder && namespace.Of(name) == namespace.Of(spec.ID)
}
