package api

import (
	"cmp"
	"context"
	"path"
	"time"

	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A transfer into a folder is first validated with the file name from its source URL. The final name is chosen
// afterwards, because that may require a request to the source.

// maxNameWait is how long a create call waits for sources to provide file names. The limit applies to a batch as a
// whole.
const maxNameWait = 5 * time.Second

// nameAfterSource appends the source's file name if the destination is a folder. It leaves invalid URLs to
// [request.Normalize].
func (w *wanted) nameAfterSource(spec *request.Spec) {
	folder, badFolder := place.Parse(spec.Destination.URL(), "")
	source, badSource := place.Parse(spec.Source.URL(), "")
	switch {
	case badFolder != nil, badSource != nil, !folder.IsFolder(), source.NameInFolder() == "":
	case spec.Stream, spec.Outgoing.Spooled, spec.Outgoing.Name != "":
	case folder.Scheme().TakesHTTPOptions() && !w.autoName: // it may be a tus endpoint
	default:
		w.folder = folder
		w.autoName = true
		spec.Destination.Place = folder.Below(source.NameInFolder())
	}
}

// chooseName sets the destination of a transfer whose file name comes from its source.
func (s *service) chooseName(ctx context.Context, w *wanted) *errcode.Error {
	if !w.needsName() {
		return nil
	}
	if found, e := s.reuseName(ctx, w); found || e != nil || w.folder.IsZero() {
		return e
	}
	name, e := s.nameOf(ctx, w)
	if e == nil {
		w.Destination.Place, e = place.Parse(w.folder.Below(name).URL(), "destination")
	}
	return e
}

// needsName reports whether the file name must be taken from the source.
func (w *wanted) needsName() bool { return !w.folder.IsZero() || w.NameLater }

// reuseName copies the file name from an existing transfer with the same ID, and reports whether it did so. The source
// is not queried again, because it might now suggest a different name or none at all.
func (s *service) reuseName(ctx context.Context, w *wanted) (found bool, e *errcode.Error) {
	view, err := s.Engine.Get(ctx, w.ID)
	if errcode.Has(err, errcode.NotFound) {
		return false, nil
	} else if err != nil {
		return false, backend.AsError(err)
	}
	existing := &view.State
	// A request with a derived ID gets another transfer in place of a stopped one, and the source may offer another name.
	stopped := existing.Phase == transfer.PhasePaused || existing.Phase == transfer.PhaseIdle
	isReplaced := existing.Phase.Terminal() || (w.folder.IsZero() && stopped)
	if w.HasDerivedID() && isReplaced {
		return false, nil
	}
	w.NameLater = existing.Spec.NameLater
	w.Destination.Place, e = place.Parse(w.Destination.WithName(path.Base(existing.Spec.Destination.Path())).URL(), "destination")
	return true, e
}

// nameOf returns the file name that the source offers. If the source is slow or unavailable, it returns a temporary
// name and sets NameLater.
func (s *service) nameOf(ctx context.Context, w *wanted) (string, *errcode.Error) {
	own := w.Source.NameInFolder()
	if !w.Source.Scheme().TakesHTTPOptions() || !place.Nameless(w.Source.URL()) {
		return own, nil
	}
	if w.CanNameLater() {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, w.nameUntil)
		defer cancel()
	}
	offered, err := s.Engine.AskName(ctx, w.Spec)
	if err != nil && w.CanNameLater() && (!time.Now().Before(w.nameUntil) || sourceMayRecover(backend.AsError(err))) {
		w.NameLater = true
		w.KeepOtherURL = !w.ReplaceOtherURL
		return place.HashedName(own, w.ID), nil
	}
	mayRecover := len(w.Mirrors)+len(w.Recoverable) > 0 || !w.Start.IsZero()
	if err != nil && !mayRecover {
		e := *backend.AsError(err)
		e.Field = cmp.Or(e.Field, "source.url")
		return "", &e
	}
	return cmp.Or(offered, own), nil
}

// sourceMayRecover reports whether e is a temporary error that is not specific to this node.
func sourceMayRecover(e *errcode.Error) bool { return e.Code.Retryable() && !needsOtherNode(e) }

// checkName rejects a transfer whose destination already holds a file from a different source, unless the request is a
// repeat of an existing transfer.
func (s *service) checkName(ctx context.Context, w *wanted, replace bool) error {
	err := s.Engine.CheckName(ctx, w.Spec)
	if err != nil && !replace {
		if _, missing := s.Engine.Get(ctx, w.ID); missing == nil {
			return nil
		}
	}
	return err
}
