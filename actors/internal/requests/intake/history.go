package intake

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"godwit/actors/internal/sharding/index"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// This file finds the earlier transfers of a destination or an ID.

// historyPage and seriesPage are the page sizes for listing by destination and by ID. A page by ID is short, because it
// continues into the IDs of other requests.
const (
	historyPage = 1000
	seriesPage  = 4
)

// history lists earlier transfers in the order of their creation. The views are brief; see [index.Query.Brief].
type history []*record.View

// downloadsTo returns the history of each destination of the downloads in specs, which share a namespace.
func (in *Intake) downloadsTo(ctx context.Context, specs ...*request.Spec) (map[string]history, error) {
	found := map[string]history{}
	q := index.Query{Direction: request.Download, Brief: true, Limit: historyPage}
	for _, spec := range specs {
		if spec.Direction == request.Download {
			q.Namespace = namespace.Of(spec.ID)
			q.Destinations = append(q.Destinations, spec.Destination.Qualified())
		}
	}
	if len(q.Destinations) == 0 {
		return found, nil
	}
	err := index.Visit(ctx, in.Lister.List, q, func(view *record.View) bool {
		key := view.State.Spec.Destination.URL() // a brief view has the qualified destination
		found[key] = append(found[key], view)
		return true
	})
	return found, err
}

// uploadsOf returns the uploads whose IDs are in the series of base; see [request.SeriesID].
func (in *Intake) uploadsOf(ctx context.Context, base string) (found history, _ error) {
	q := index.Query{Namespace: namespace.Of(base), Direction: request.Upload, Brief: true, Order: index.ByID, Limit: seriesPage}
	q.After.ID = base[:len(base)-1]
	for more := true; more; {
		page, err := in.Lister.List(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, view := range page.Transfers {
			if request.NumberInSeries(view.State.Spec.ID, base) > 0 {
				found = append(found, view)
			}
		}
		if more = page.Next != nil && strings.HasPrefix(page.Next.ID, base); more {
			q.After = *page.Next
		}
	}
	slices.SortFunc(found, func(a, b *record.View) int {
		return cmp.Compare(request.NumberInSeries(a.State.Spec.ID, base), request.NumberInSeries(b.State.Spec.ID, base))
	})
	return found, nil
}

// lastNumber returns the highest number in the series of base, or 0.
func (h history) lastNumber(base string) (n int) {
	for _, view := range h {
		n = max(n, request.NumberInSeries(view.State.Spec.ID, base))
	}
	return n
}

// read returns a transfer with its whole spec, which views from other nodes lack. It returns nil if the transfer does
// not exist.
func (in *Intake) read(ctx context.Context, id string) (*record.View, error) {
	rec, unread := in.Records.Read(ctx, id)
	switch {
	case unread == nil:
	case unread.Code == errcode.NotFound, record.IsUnreadable(unread): // the ID of an unreadable one is reported as taken
		return nil, nil
	default:
		return nil, unread
	}
	stored := rec.View()
	if stored.State.Phase.Terminal() {
		return stored, nil
	}
	live, err := in.Router.Get(ctx, id)
	if errcode.Has(err, errcode.NotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	live = new(*live) // watchers share the original
	live.State.Spec = stored.State.Spec
	return live, nil
}

// latest reads the transfers in h from last to first, and returns the first one that wrote to the same server as spec
// and satisfies matches, or nil. known may be one of them, which is then not read again.
func (in *Intake) latest(ctx context.Context, h history, spec *request.Spec, known *record.View, matches func(*transfer.State) bool) (*record.View, error) {
	for _, brief := range slices.Backward(h) {
		view := known
		if id := brief.State.Spec.ID; known == nil || known.State.Spec.ID != id {
			var err error
			if view, err = in.read(ctx, id); err != nil {
				return nil, err
			}
		}
		if view == nil || !matches(&view.State) {
			continue
		}
		if earlier := &view.State.Spec; !place.IsOtherSite(earlier.Site, in.Stores.For(ctx).SiteOf(earlier)) || spec.Direction == request.Upload {
			return view, nil
		}
	}
	return nil, nil
}

// lastTransfer returns the unfinished transfer in h, or else the last one, or nil.
func (in *Intake) lastTransfer(ctx context.Context, h history, spec *request.Spec) (*record.View, error) {
	var finished, unfinished history
	for _, view := range h {
		if view.State.Phase.Terminal() {
			finished = append(finished, view)
		} else {
			unfinished = append(unfinished, view)
		}
	}
	return in.latest(ctx, append(finished, unfinished...), spec, nil, func(*transfer.State) bool { return true })
}

// lastResult returns the download in h that completed last and recorded a file version, or nil. For known, see
// [Intake.latest].
func (in *Intake) lastResult(ctx context.Context, h history, spec *request.Spec, known *record.View) (*record.View, error) {
	hasVersion := func(s *transfer.State) bool { return s.Remembered() != nil }
	completed := slices.DeleteFunc(slices.Clone(h), func(view *record.View) bool { return view.State.Phase != transfer.PhaseCompleted })
	slices.SortStableFunc(completed, func(a, b *record.View) int { return a.State.Finished.Compare(b.State.Finished) })
	if known != nil && hasVersion(&known.State) && !slices.ContainsFunc(completed, hasID(known.State.Spec.ID)) {
		return known, nil // it completed after h was listed
	}
	return in.latest(ctx, completed, spec, known, hasVersion)
}

func hasID(id string) func(*record.View) bool {
	return func(view *record.View) bool { return view.State.Spec.ID == id }
}

// lastDownload returns the [Intake.lastResult] of spec's destination.
func (in *Intake) lastDownload(ctx context.Context, spec *request.Spec) (*record.View, error) {
	all, err := in.downloadsTo(ctx, spec)
	if err != nil {
		return nil, err
	}
	return in.lastResult(ctx, all[spec.Destination.Qualified()], spec, nil)
}
