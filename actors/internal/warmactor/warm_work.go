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

	"godwit/actors/internal/groupactor"
	"godwit/actors/record"
	"godwit/internal/manifest"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

const (
	// warmParallel is how many items of one host are checked, or downloads created, at a time.
	warmParallel = 32
	// warmHosts is how many hosts are checked at a time.
	warmHosts = 16
	// warmTries is the number of attempts for a list that does not respond, and for an item of a
	// host on which another item has used up its retries.
	warmTries = 3
)

// Engine is the part of the engine that warm sets need.
type WarmEngine interface {
	CreateCompletionAgain(ctx context.Context, spec completion.Spec) (groupactor.Completion, bool, error)
	EnableCompletion(ctx context.Context, id string) (groupactor.Completion, error)
	DeleteCompletion(ctx context.Context, id string) error
	// ReadSource returns up to limit bytes of a download's source, and its size.
	ReadSource(ctx context.Context, spec request.Spec, limit int64) (content []byte, size int64, err error)
	// IsCurrent reports whether the destination of a download has the content of its source. The
	// returned source is nil if the source was not queried.
	IsCurrent(ctx context.Context, spec request.Spec, remembered *current.Remembered) (bool, *current.Source, error)
	// RemoveResult deletes the destination of a download.
	RemoveResult(ctx context.Context, spec *request.Spec) error
}

// warmWork implements the work of a warm set's goroutines. It shares no state with the actor.
type warmWork struct {
	*WarmConfig
	spec warm.Spec
	log  *slog.Logger
}

// warmDownload is the download of an item, if the item has changed.
type warmDownload struct {
	item    int
	request request.Spec
	// size is the size of the content in bytes, or content.UnknownSize.
	size int64
	// latest is the newest version of the item, or nil.
	latest *warm.Version
}

// warmGroup is the completion group of a run; id is "" for none.
type warmGroup struct {
	id         string
	hasMembers bool
}

// try repeats a request to a source a few times.
func (w *warmWork) try(ctx context.Context, do func() error) error {
	for failures := 1; ; failures++ {
		err := do()
		if err == nil || !errcode.Retry(record.AsError(err).Code.Class(), failures, warmTries-1) {
			return err
		}
		if retry.Wait(ctx, failures, w.Random) != nil {
			return err
		}
	}
}

// tryItem repeats a request for an item as often as its download would. The items of a host share
// down, so that a host that stays unavailable does not cost all retries for each of them.
func (w *warmWork) tryItem(ctx context.Context, down *atomic.Bool, do func() error) error {
	for failures := 1; ; failures++ {
		err := do()
		switch {
		case err == nil || !record.AsError(err).Code.Retryable():
			return err
		case !errcode.Retry(record.AsError(err).Code.Class(), failures, w.spec.Download.Retries):
			down.Store(true)
			return err
		case down.Load() && failures >= warmTries, retry.Wait(ctx, failures, w.Random) != nil:
			return err
		}
	}
}

// list reads the list of the set.
func (w *warmWork) list(ctx context.Context) (_ []warm.ListEntry, warnings []string, _ *errcode.Error) {
	text := w.spec.List
	if source := w.spec.Download; source.Source.URL() != "" {
		source.ID, source.Destination.Place = w.spec.Name, place.Place{}
		err := w.try(ctx, func() (err error) {
			text, _, err = w.Warm.ReadSource(ctx, source, warm.MaxList+1)
			return err
		})
		if err != nil {
			return nil, nil, record.AsError(err)
		}
	}
	if len(text) > warm.MaxList {
		return nil, nil, errcode.Errorf(errcode.TooLarge, "the list has more than 1 MiB")
	}
	parsed, err := manifest.Parse(text, manifest.Options{MaxBytes: warm.MaxList})
	if coded := (*errcode.Error)(nil); errors.As(err, &coded) {
		return nil, nil, listError(coded.Message)
	} else if err != nil {
		return nil, nil, listError(err.Error())
	}
	for _, warning := range parsed.Warnings {
		w.log.WarnContext(ctx, "a field of a list is not used", slog.String("warning", warning))
	}
	entries := parsed.Entries
	if len(entries) == 0 {
		return nil, nil, listError("it contains no URL")
	}
	list := make([]warm.ListEntry, len(entries))
	for i, e := range entries {
		if !place.SchemeOf(e.URL).Known() {
			return nil, nil, listError("entry " + strconv.Itoa(i+1) + " is not a URL")
		}
		list[i] = listEntry(e)
	}
	return list, parsed.Warnings, nil
}

func listError(why string) *errcode.Error {
	return &errcode.Error{Code: errcode.List, Op: "read list", Message: "the list cannot be used: " + why}
}

func listEntry(e manifest.Entry) warm.ListEntry {
	url, login := place.CutLogin(e.URL)
	l := warm.ListEntry{URL: url, Mirrors: e.Mirrors, Name: e.Dest, Checksum: e.Checksums.Strongest().String(), Size: e.Size}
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

// checkAll reports for each item whether it has changed. A host that does not respond delays only
// its own items.
func (w *warmWork) checkAll(check *warmCheck, items []warmDownload, report func(any)) {
	byHost := map[string][]warmDownload{}
	for _, d := range items {
		host := ""
		if u, err := url.Parse(d.request.Source.URL()); err == nil {
			host = u.Host
		}
		byHost[host] = append(byHost[host], d)
	}
	panics.ForEach(check.ctx, warmHosts, slices.Collect(maps.Values(byHost)), func(_ int, items []warmDownload) {
		var down atomic.Bool
		panics.ForEach(check.ctx, warmParallel, items, func(_ int, d warmDownload) {
			if check.ctx.Err() == nil {
				msg := &warmChecked{check: check, warmDownload: d}
				msg.outcome, msg.err = w.check(check.ctx, &msg.warmDownload, &down)
				report(msg)
			}
		})
	})
}

// check returns the outcome for an item, or "" if it must be downloaded. It sets the size.
func (w *warmWork) check(ctx context.Context, d *warmDownload, down *atomic.Bool) (warm.Outcome, *errcode.Error) {
	spec := d.request
	if d.latest != nil {
		var unchanged bool
		var source *current.Source
		spec.Destination.Place = place.Of(d.latest.Destination)
		err := w.tryItem(ctx, down, func() (err error) {
			unchanged, source, err = w.Warm.IsCurrent(ctx, spec, d.latest.Remembered())
			return err
		})
		switch {
		case err != nil:
			return warm.Failed, record.AsError(err)
		case unchanged:
			return warm.Unchanged, nil
		case source != nil:
			d.size = source.Size
			return "", nil
		}
	}
	if w.spec.MaxBytes > 0 && d.size < 0 {
		spec.Method = "HEAD"
		_ = w.try(ctx, func() error { // the download will report the error
			_, size, err := w.Warm.ReadSource(ctx, spec, 0)
			if err == nil {
				d.size = size
			}
			return err
		})
	}
	return "", nil
}

// create creates the completion group of a run and downloads; see [children.Transfers.Create].
func (w *warmWork) create(ctx, wanted context.Context, run string, downloads []warmDownload) *warmCreated {
	group := w.spec.Group
	group.ID = run
	err := w.Transfers.Repeat(wanted, func() error {
		_, _, err := w.Warm.CreateCompletionAgain(ctx, group)
		return err
	})
	specs := make([]request.Spec, len(downloads))
	for i, d := range downloads {
		specs[i] = d.request
	}
	out := &warmCreated{refused: map[string]*errcode.Error{}}
	switch {
	case err == nil, errcode.Has(err, errcode.IDConflict): // an earlier release has begun the run
		out.refused = w.Transfers.Create(ctx, wanted, specs)
	case record.AsError(err).Code.Class() != errcode.Transient:
		for _, spec := range specs {
			out.refused[spec.ID] = record.AsError(err)
		}
	}
	for _, spec := range specs {
		if out.refused[spec.ID] == nil {
			out.transfers = append(out.transfers, spec.ID) // if it does not exist, follow reports that
		}
	}
	return out
}

// closeGroup enables the completion group of a run, or deletes it if it is empty.
func (w *warmWork) closeGroup(ctx context.Context, group warmGroup) (err error) {
	if group.id == "" {
		return nil
	}
	if !group.hasMembers {
		err = w.Warm.DeleteCompletion(ctx, group.id)
	}
	if group.hasMembers || errcode.Has(err, errcode.State) {
		_, err = w.Warm.EnableCompletion(ctx, group.id)
	}
	if errcode.Has(err, errcode.CompletionNotFound) || errcode.Has(err, errcode.State) {
		return nil
	}
	return err
}

// join adds the downloads of a run to its completion group, in case their creation was
// interrupted. It waits for the group's response, because an enabled group would refuse them.
func (w *warmWork) join(ctx context.Context, run string, transfers []string) {
	panics.ForEach(ctx, warmParallel, transfers, func(_ int, id string) {
		if !strings.HasPrefix(id, run+"-") {
			return
		}
		_ = w.Transfers.Repeat(ctx, func() error { // a download that is refused ends, and follow reports that
			if e := groupactor.Join(ctx, w.Cluster, run, id); e != nil {
				return e
			}
			return nil
		})
	})
}

// cancel cancels downloads, and returns the states of those that exist.
func (w *warmWork) cancel(ctx context.Context, transfers []string, reason string) ([]*transfer.State, error) {
	return w.Transfers.Cancel(ctx, transfers, transfer.Cancel{By: "warm set " + namespace.Plain(w.spec.Name), Reason: reason})
}

// remove deletes versions, and returns those that are gone.
func (w *warmWork) remove(ctx context.Context, destinations []string) (removed []string) {
	errs := make([]error, len(destinations))
	panics.ForEach(ctx, warmParallel, destinations, func(i int, destination string) {
		spec := w.spec.Download
		spec.ID, spec.Destination.Place = w.spec.Name, place.Of(destination)
		errs[i] = w.Warm.RemoveResult(ctx, &spec)
	})
	for i, err := range errs {
		if err == nil {
			removed = append(removed, destinations[i])
		} else if ctx.Err() == nil {
			w.log.WarnContext(ctx, "an old version was not removed", slog.Any("error", err))
		}
	}
	return removed
}
