package warmactor

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"godwit/actors/internal/requests/groups"
	"godwit/actors/internal/requests/inspect"
	"godwit/internal/manifest"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/warm"
)

const (
	// parallelItems is the number of concurrent item checks per host. It also limits other concurrent requests.
	parallelItems = 32
	// parallelHosts is the number of hosts that are checked concurrently.
	parallelHosts = 16
	// fewTries is the number of attempts to fetch a warm set's URL list. It also caps the attempts for an item whose
	// host seems to be down, because another item on it has exhausted its retries.
	fewTries = 3
)

// work implements the operations that a warm set's goroutines run. It shares no state with the actor.
type work struct {
	*Config
	spec warm.Spec
	log  *slog.Logger
}

// try sends a request to a source, making up to fewTries attempts.
func (w *work) try(ctx context.Context, do func() error) error {
	return retry.Do(ctx, retry.Soon(fewTries-1, backend.IsTemporary, w.Random), do)
}

// tryItem calls do with as many retries as the item's download would get. If they run out, it sets down, which all
// items on the host share, so that the others give up sooner.
func (w *work) tryItem(ctx context.Context, down *atomic.Bool, do func() error) error {
	attempts := 0
	retryable := func(err error) bool {
		givesUp := attempts >= fewTries && down.Load()
		return backend.IsTemporary(err) && !givesUp
	}
	err := retry.Do(ctx, retry.Soon(w.spec.Download.Retries, retryable, w.Random), func() error {
		attempts++
		return do()
	})
	if backend.IsTemporary(err) && ctx.Err() == nil {
		down.Store(true)
	}
	return err
}

func (w *work) list(ctx context.Context) (_ []warm.ListEntry, warnings []string, _ *errcode.Error) {
	pages := [][]byte{w.spec.List}
	if first := w.spec.Download.Source.URL(); first != "" {
		var err error
		pages, err = manifest.ReadPages(first, warm.MaxList, func(url string) (manifest.Page, error) { return w.readPage(ctx, url) })
		if err != nil {
			return nil, nil, backend.AsError(err)
		}
	}
	parsed, err := manifest.ParsePages(pages, manifest.Options{MaxBytes: warm.MaxList})
	if coded, ok := errors.AsType[*errcode.Error](err); ok {
		return nil, nil, listError(coded.Message)
	} else if err != nil {
		return nil, nil, listError(err.Error())
	}
	for _, warning := range parsed.Warnings {
		w.log.WarnContext(ctx, "ignoring field in URL list", slog.String("warning", warning))
	}
	if len(parsed.Entries) == 0 {
		return nil, nil, listError("no URLs found")
	}
	list := make([]warm.ListEntry, len(parsed.Entries))
	for i, e := range parsed.Entries {
		if !place.SchemeOf(e.URL).Known() {
			return nil, nil, listError("entry " + strconv.Itoa(i+1) + " is not a URL")
		}
		list[i] = listEntry(e)
	}
	return list, parsed.Warnings, nil
}

// readPage fetches one page of the list. Credentials go only to the server of the first page.
func (w *work) readPage(ctx context.Context, url string) (manifest.Page, error) {
	spec := w.spec.Download
	spec.ID = w.spec.Name
	if place.OriginOf(url) != place.OriginOf(spec.Source.URL()) {
		spec.Source.Headers = slices.DeleteFunc(slices.Clone(spec.Source.Headers), place.Header.StaysWithServer)
	}
	spec.Source.Place = place.Of(url)
	var found inspect.Inspected
	err := w.try(ctx, func() (err error) {
		found, err = w.Node.Inspect(ctx, spec, content.Validator{}, warm.MaxList+1)
		return err
	})
	return manifest.Page{Text: found.Content, URL: found.Response.ActualURL, NextLink: found.NextLink}, err
}

func listError(why string) *errcode.Error {
	return &errcode.Error{Code: errcode.List, Op: "read list", Message: "invalid list: " + why}
}

func listEntry(e manifest.Entry) warm.ListEntry {
	url, login := place.CutLogin(e.URL)
	l := warm.ListEntry{
		URL:      url,
		Mirrors:  e.Mirrors,
		Name:     e.Dest,
		Checksum: e.Checksums.Strongest().String(),
		Size:     e.Size,
	}
	if e.Dir != "" {
		l.Name = e.Dir + "/" + e.Dest
	}
	for _, h := range e.Headers {
		name, value, _ := strings.Cut(h, ":")
		l.Headers = append(l.Headers, place.Header{Name: strings.TrimSpace(name), Value: strings.TrimSpace(value)})
	}
	if login != "" && !slices.ContainsFunc(l.Headers, place.Header.IsAuthorization) {
		l.Headers = append(l.Headers, place.LoginHeader(login))
	}
	return l
}

// checkAll checks each item for changes and reports the results. An unresponsive host delays only its own items.
func (w *work) checkAll(ctx context.Context, e warm.CheckItems, report func(any)) {
	byHost := map[string][]warm.Download{}
	for _, d := range e.Downloads {
		host := ""
		if u, err := url.Parse(d.Request.Source.URL()); err == nil {
			host = u.Host
		}
		byHost[host] = append(byHost[host], d)
	}
	panics.ForEach(ctx, parallelHosts, slices.Collect(maps.Values(byHost)), func(_ int, items []warm.Download) {
		var down atomic.Bool
		panics.ForEach(ctx, parallelItems, items, func(_ int, d warm.Download) {
			if ctx.Err() == nil {
				checked := warm.ItemChecked{Check: e.Check, Download: d}
				checked.Outcome, checked.Err = w.check(ctx, &checked.Download, &down)
				report(checked)
			}
		})
	})
}

// check returns an item's outcome, or "" if it must be downloaded. It also sets d.Size if it finds the size.
func (w *work) check(ctx context.Context, d *warm.Download, down *atomic.Bool) (warm.Outcome, *errcode.Error) {
	spec := d.Request
	if d.Latest != nil && (d.Latest.Warning == nil || !d.Latest.Warning.Code.IsContentWarning()) {
		var unchanged bool
		var source *current.Source
		spec.Destination.Place = place.Of(d.Latest.Destination)
		err := w.tryItem(ctx, down, func() (err error) {
			unchanged, source, err = w.Node.IsCurrent(ctx, spec, d.Latest.Remembered())
			return err
		})
		switch {
		case err != nil:
			return warm.Failed, backend.AsError(err)
		case unchanged:
			return warm.Unchanged, nil
		case source != nil:
			d.Size = source.Size
			return "", nil
		}
	}
	if w.spec.MaxBytes > 0 && d.Size < 0 {
		spec.Method = "HEAD"
		_ = w.try(ctx, func() error { // the download will report the error
			found, err := w.Node.Inspect(ctx, spec, content.Validator{}, 0)
			if err == nil {
				d.Size = found.Size
			}
			return err
		})
	}
	return "", nil
}

// create creates a run's completion group and its downloads; see [children.Transfers.Create].
func (w *work) create(ctx, wanted context.Context, e warm.CreateDownloads) warm.Created {
	group := w.spec.Group
	group.ID = e.Run
	err := w.Transfers.Repeat(wanted, func() error {
		_, _, err := w.Node.RecreateCompletion(ctx, group)
		return err
	})
	created := warm.Created{Refused: map[string]*errcode.Error{}}
	for _, spec := range e.Requests {
		created.Transfers = append(created.Transfers, spec.ID)
	}
	switch {
	case err == nil, errcode.Has(err, errcode.IDConflict): // the group exists with other settings
		created.Refused = w.Transfers.Create(ctx, wanted, e.Requests)
	case backend.AsError(err).Code.Class() != errcode.Transient:
		for _, id := range created.Transfers {
			created.Refused[id] = backend.AsError(err)
		}
	}
	return created
}

// closeGroup is called when no more downloads will join a run's completion group. It enables the group so that its task
// can start, or deletes the group if it has no members.
func (w *work) closeGroup(ctx context.Context, group warm.Group) (err error) {
	if group.ID == "" {
		return nil
	}
	if !group.HasMembers {
		err = w.Node.DeleteCompletion(ctx, group.ID)
	}
	if group.HasMembers || errcode.Has(err, errcode.State) {
		_, err = w.Node.EnableCompletion(ctx, group.ID)
	}
	if errcode.Has(err, errcode.CompletionNotFound) || errcode.Has(err, errcode.State) {
		return nil
	}
	return err
}

// find reports which of a run's downloads do not exist, and adds the existing ones to the run's completion group.
func (w *work) find(ctx context.Context, e warm.FindDownloads) warm.Found {
	missing := w.Transfers.Missing(ctx, e.Transfers)
	existing := slices.DeleteFunc(e.Transfers, func(id string) bool { return slices.Contains(missing, id) })
	w.join(ctx, e.Run, existing)
	return warm.Found{Missing: missing}
}

// join adds a run's downloads to its completion group, in case an interruption left them created but not yet members.
// It retries until the group responds, because they can no longer be added once the group is enabled.
func (w *work) join(ctx context.Context, run string, transfers []string) {
	panics.ForEach(ctx, parallelItems, transfers, func(_ int, id string) {
		if !strings.HasPrefix(id, run+"-") {
			return
		}
		_ = w.Transfers.Repeat(ctx, func() error { // a rejected download is canceled, which Follow reports
			if e := groups.Join(ctx, w.Cluster, run, id); e != nil {
				return e
			}
			return nil
		})
	})
}

// cancel cancels downloads, and returns the states of those that exist.
func (w *work) cancel(ctx context.Context, transfers []string, reason string) ([]*transfer.State, error) {
	why := transfer.Cancel{By: "warm set " + namespace.Plain(w.spec.Name), Reason: reason}
	return w.Transfers.Cancel(ctx, transfers, why)
}

// dropPartial removes a failed download's partial file, because the next run starts a new download. end is nil if the
// download does not exist.
func (w *work) dropPartial(ctx context.Context, end *transfer.State) {
	if end == nil || end.Phase != transfer.PhaseFailed || !end.HasLeftovers() {
		return
	}
	if _, err := w.cancel(ctx, []string{end.Spec.ID}, "download failed"); err != nil && ctx.Err() == nil {
		w.log.WarnContext(ctx, "failed to remove partial file after failed download", slog.Any("error", err))
	}
}

// stop cancels a run's downloads and closes their completion group.
func (w *work) stop(ctx context.Context, e warm.Stop) ([]*transfer.State, error) {
	ends, err := w.cancel(ctx, e.Transfers, "warm set was changed or removed")
	if err == nil {
		err = w.closeGroup(ctx, e.Group)
	}
	for _, end := range ends {
		if e.Discard && end.Phase == transfer.PhaseCompleted {
			w.remove(ctx, []string{end.Spec.Destination.URL()})
		}
	}
	return ends, err
}

// remove deletes old versions, and returns the destinations that were removed.
func (w *work) remove(ctx context.Context, destinations []string) (removed []string) {
	errs := make([]error, len(destinations))
	panics.ForEach(ctx, parallelItems, destinations, func(i int, destination string) {
		spec := w.spec.Download
		spec.ID = w.spec.Name
		spec.Destination.Place = place.Of(destination)
		errs[i] = w.Node.RemoveResult(ctx, &spec)
	})
	for i, err := range errs {
		if err == nil {
			removed = append(removed, destinations[i])
		} else if ctx.Err() == nil {
			w.log.WarnContext(ctx, "failed to remove old version", slog.Any("error", err))
		}
	}
	return removed
}
