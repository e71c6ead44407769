package actors

import (
	"cmp"
	"context"
	"io"

	"godwit/actors/internal/groupactor"
	"godwit/actors/internal/places"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// creator checks new transfers and sends them to their owners.
type creator struct {
	*router
	setRequests *setRequests
	spool       *places.Spool
	comparer    *comparer
	quota       *queueQuota
	list        func(context.Context, Query) (Page, error)
}

// Create records a new transfer and, if start is set, starts it. The spec must come from
// request.Normalize. If a transfer with the same id and spec exists, Create returns that transfer
// and created is false.
func (cr *creator) Create(ctx context.Context, spec request.Spec, start bool) (snap *record.Snapshot, created bool, err error) {
	return cr.createWithinQuota(ctx, spec, start, false)
}

// Replace is like Create, but an existing transfer that is not running adopts the new spec. An
// upload must send the same content in the same way.
func (cr *creator) Replace(ctx context.Context, spec request.Spec, start bool) (*record.Snapshot, error) {
	snap, _, err := cr.createWithinQuota(ctx, spec, start, true)
	return snap, err
}

func (cr *creator) createWithinQuota(ctx context.Context, spec request.Spec, start, replace bool) (*record.Snapshot, bool, error) {
	done, err := cr.quota.reserve(ctx, spec.ID)
	if err != nil {
		return nil, false, err
	}
	defer done()
	return cr.create(ctx, spec, start, replace)
}

func (cr *creator) create(ctx context.Context, spec request.Spec, start, replace bool) (snap *record.Snapshot, created bool, err error) {
	if e := cr.cfg.accessOf(spec.ID).Check(&spec); e != nil {
		return nil, false, e
	}
	check := cr.checkDownload
	if spec.Direction == request.Upload {
		check = cr.checkUpload
	}
	msg := cr.newTransfer(spec, start)
	msg.Replace = replace
	msg.State.Spec.Site = cr.siteOf(ctx, &msg.State.Spec)
	if err := check(ctx, &msg.State); err != nil {
		return nil, false, err
	}
	res, err := cr.Request(ctx, msg)
	if err != nil {
		return nil, false, err
	}
	if !res.Created {
		err = groupactor.Rejoin(ctx, cr.setRequests, &res.Snapshot.State)
	}
	return res.Snapshot, res.Created, err
}

func (cr *creator) checkDownload(ctx context.Context, t *transfer.State) error {
	spec := &t.Spec
	if cr.cfg.stores().At(spec.Destination.URL()) == nil {
		return &errcode.Error{
			Code: errcode.URLScheme, Field: "destination.url", Message: "this node has no store for " + places.Scheme(spec.Destination.URL()) + ":// destinations",
		}
	}
	if err := cr.spool.PinBody(ctx, spec); err != nil {
		return err
	}
	if err := cr.spool.CheckStored(ctx, spec); err != nil {
		return err
	}
	if err := groupactor.CheckNew(ctx, cr.setRequests, spec); err != nil {
		return err
	}
	if spec.IfExists == request.IfExistsFail && !spec.ContinuesDestination() {
		return cr.checkFree(ctx, t)
	}
	return nil
}

func (cr *creator) checkUpload(ctx context.Context, t *transfer.State) error {
	if err := cr.spool.CheckUpload(ctx, &t.Spec); err != nil {
		return err
	}
	return groupactor.CheckNew(ctx, cr.setRequests, &t.Spec)
}

// Spool stores content for an upload, and returns its URL and its length in bytes. If a transfer
// has this URL as its source and is marked as spooled, the content is removed when the transfer
// completes, is canceled or is deleted. See [places.Spool.Keep].
func (cr *creator) Spool(ctx context.Context, r io.Reader) (url string, size int64, err error) {
	return cr.spool.Keep(ctx, r)
}

// checkFree returns an error if the destination of t already exists, with two exceptions. If a
// transfer with the same id exists, that transfer may have created the destination. If the
// destination is the result of an identical earlier request, checkFree marks t as completed.
func (cr *creator) checkFree(ctx context.Context, t *transfer.State) error {
	spec := &t.Spec
	there, err := cr.cfg.stores().For(ctx).Of(spec, spec.Destination.URL()).Stat(ctx, spec.Destination.Name())
	if places.IsFree(err) {
		return nil
	}
	// Look up the transfer last, because it may have been created and have ended a moment ago.
	if _, missing := cr.Get(ctx, spec.ID); missing == nil {
		return nil
	}
	if err != nil {
		e := record.AsError(err)
		e.Field = "destination.url"
		return e
	}
	if cr.findResult(ctx, t, there) {
		return nil
	}
	path, _ := place.FilePath(spec.Destination.URL())
	return &errcode.Error{
		Code: errcode.DestExists, Op: "create transfer", Subject: spec.Destination.URL(), Field: "destination.url",
		Message: cmp.Or(path, spec.Destination.URL()) + " already exists",
	}
}
