package api

import (
	"cmp"
	"context"
	"path"

	"godwit/storage/backend"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A transfer into a folder is validated with the name in the URL of its source. It gets its final name afterwards,
// because that may take a request to the source.

// nameAfterSource adds the name of the source to a destination that is a folder. It leaves invalid URLs to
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

// chooseName gives a transfer into a folder its final destination.
func (s *service) chooseName(ctx context.Context, w *wanted) *errcode.Error {
	if w.folder.IsZero() {
		return nil
	}
	name, e := s.nameOf(ctx, w)
	if e == nil {
		w.Destination.Place, e = place.Parse(w.folder.Below(name).URL(), "destination")
	}
	return e
}

func (s *service) nameOf(ctx context.Context, w *wanted) (string, *errcode.Error) {
	// A repeated call keeps its name, because the server may now give another one, or none.
	switch view, err := s.engine.Get(ctx, w.ID); {
	case err == nil:
		return path.Base(view.State.Spec.Destination.Path()), nil
	case !errcode.Has(err, errcode.NotFound):
		return "", backend.AsError(err)
	}
	own := w.Source.NameInFolder()
	if !w.Source.Scheme().TakesHTTPOptions() || !place.Nameless(w.Source.URL()) {
		return own, nil
	}
	offered, err := s.engine.AskName(ctx, w.Spec)
	mayRecover := len(w.Mirrors)+len(w.Recoverable) > 0 || !w.Start.IsZero()
	if err != nil && !mayRecover {
		e := *backend.AsError(err)
		e.Field = cmp.Or(e.Field, "source.url")
		return "", &e
	}
	return cmp.Or(offered, own), nil
}

// checkName refuses a transfer whose name is that of another source, unless the call only repeats an earlier one.
func (s *service) checkName(ctx context.Context, w *wanted, replace bool) error {
	err := s.engine.CheckName(ctx, w.Spec)
	if err != nil && !replace {
		if _, missing := s.engine.Get(ctx, w.ID); missing == nil {
			return nil
		}
	}
	return err
}
