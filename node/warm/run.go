package warm

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/manifest"
	"godwit/internal/retry"
	"godwit/panics"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/current"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/remote"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

const (
	// maxParallel is how many items are inspected, or downloads created, at a time.
	maxParallel = 32
	// maxTries is how often a source that does not answer is asked.
	maxTries = 3
	// listRetryDelay is the time until a list that could not be read is read again, unless the
	// next run is sooner.
	listRetryDelay = 10 * time.Minute
)

// errSuperseded says that the set has changed, or has another run.
var errSuperseded = errors.New("the run was ended by somebody else")

// run is one run of a set, which continues where an earlier node has stopped.
type run struct {
	*Manager
	name  string
	state warm.State
}

// execute completes the run. After an error the run has to be continued. A panic fails the run.
func (r *run) execute(ctx context.Context) error {
	err := panics.Call(ctx, func() error { return r.update(ctx) })
	if err == nil || errors.Is(err, errSuperseded) || ctx.Err() != nil {
		return err
	}
	if e := record.AsError(err); e.Code.Class() != errcode.Transient {
		return r.fail(ctx, e)
	}
	return err
}

func (r *run) fail(ctx context.Context, e *errcode.Error) error {
	r.Logger.WarnContext(ctx, "warm set not brought up to date", slog.String("set", r.name), slog.Any("error", e))
	r.cancel(ctx, &r.state)
	return r.change(ctx, func(s *warm.State) { s.Fail(e, time.Now()) })
}

func (r *run) update(ctx context.Context) error {
	if !r.state.Fetching {
		list, e := r.list(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if e != nil {
			return r.fail(ctx, e)
		}
		r.state.SetList(list)
		downloads, err := r.inspectAll(ctx)
		if err == nil && len(downloads) > 0 {
			err = r.startDownloads(ctx, downloads)
		}
		if err != nil {
			return err
		}
	}
	if r.state.Fetching {
		if _, err := r.System.EnableCompletion(ctx, r.state.Run); err != nil {
			return err
		}
		if err := r.waitForDownloads(ctx); err != nil {
			return err
		}
	}
	items, leftOut, warnings := r.state.Items, r.state.Omitted, r.state.ListWarnings
	err := r.change(ctx, func(s *warm.State) {
		s.Items, s.Omitted, s.ListWarnings = items, leftOut, warnings
		s.End(time.Now())
	})
	if err == nil {
		counts := map[warm.Outcome]int{}
		for i := range items {
			counts[items[i].Outcome]++
		}
		r.Logger.InfoContext(ctx, "warm set looked at", slog.String("set", r.name), slog.Int("new", counts[warm.New]),
			slog.Int("unchanged", counts[warm.Unchanged]), slog.Int("failed", counts[warm.Failed]), slog.Int("skipped", counts[warm.Skipped]))
	}
	return err
}

// change updates the record, unless the set has another run.
func (r *run) change(ctx context.Context, with func(*warm.State)) error {
	state, err := r.Records.ChangeWarmSet(ctx, r.name, func(s *warm.State) error {
		if s.Run != r.state.Run || !s.Running {
			return errSuperseded
		}
		with(s)
		if s.Running {
			return nil
		}
		var err error
		s.Next, err = nextRun(&s.Spec, s.Started, s.Ended)
		if soon := s.Ended.Add(listRetryDelay); s.Err != nil && s.Next.After(soon) {
			s.Next = soon
		}
		return err
	})
	if err == nil {
		r.state = state
	}
	return err
}

// list reads the list of the set.
func (r *run) list(ctx context.Context) ([]warm.ListEntry, *errcode.Error) {
	text := r.state.Spec.List
	if source := r.state.Spec.Download; source.Source != "" {
		source.Destination = ""
		found, err := r.inspect(ctx, source, warm.MaxList+1)
		if err != nil {
			return nil, record.AsError(err)
		}
		text = found.Content
	}
	if len(text) > warm.MaxList {
		return nil, errcode.Errorf(errcode.TooLarge, "the list has more than 1 MiB")
	}
	parsed, err := manifest.Parse(text, manifest.Options{MaxBytes: warm.MaxList})
	if coded := (*errcode.Error)(nil); errors.As(err, &coded) {
		return nil, listError(coded.Message)
	} else if err != nil {
		return nil, listError(err.Error())
	}
	r.state.ListWarnings = parsed.Warnings
	for _, warning := range parsed.Warnings {
		r.Logger.WarnContext(ctx, "a field of a list is not used", slog.String("set", r.name), slog.String("warning", warning))
	}
	entries := parsed.Entries
	if len(entries) == 0 {
		return nil, listError("it names no URL")
	}
	list := make([]warm.ListEntry, len(entries))
	for i, e := range entries {
		if !locator.SchemeOf(e.URL).Known() {
			return nil, listError("entry " + strconv.Itoa(i+1) + " is not a URL")
		}
		list[i] = listed(e)
	}
	return list, nil
}

func listError(why string) *errcode.Error {
	return &errcode.Error{Code: errcode.List, Op: "read list", Message: "the list cannot be used: " + why}
}

func listed(e manifest.Entry) warm.ListEntry {
	url, login := locator.CutLogin(e.URL)
	l := warm.ListEntry{URL: url, Mirrors: e.Mirrors, Name: e.Dest, Checksum: e.Checksums.Strongest().String(), Size: e.Size}
	if e.Dir != "" {
		l.Name = e.Dir + "/" + e.Dest
	}
	for _, h := range e.Headers {
		name, value, _ := strings.Cut(h, ":")
		l.Headers = append(l.Headers, remote.Header{Name: strings.TrimSpace(name), Value: strings.TrimSpace(value)})
	}
	if login != "" && !slices.ContainsFunc(l.Headers, remote.Header.IsAuthorization) {
		l.Headers = append(l.Headers, remote.LoginHeader(login))
	}
	return l
}

// inspect describes a source and reads some of its content.
func (r *run) inspect(ctx context.Context, source request.Spec, read int64) (actors.Inspected, error) {
	return withRetries(ctx, r, func() (actors.Inspected, error) { return r.System.Inspect(ctx, source, content.Validator{}, read) })
}

// withRetries asks a source, several times if it does not respond.
func withRetries[T any](ctx context.Context, r *run, ask func() (T, error)) (T, error) {
	for failures := 1; ; failures++ {
		found, err := ask()
		if err == nil || failures == maxTries || record.AsError(err).Code.Class() != errcode.Transient || retry.Wait(ctx, failures, r.Records.Random) != nil {
			return found, err
		}
	}
}

// download is a download to create.
type download struct {
	item    int
	request request.Spec
	// size is that of the content in bytes, or content.UnknownSize.
	size int64
}

// inspectAll returns the downloads of the items that are new or have changed.
func (r *run) inspectAll(ctx context.Context) ([]download, error) {
	found := make([]*download, len(r.state.Items))
	var all errgroup.Group
	all.SetLimit(maxParallel)
	for i := range r.state.Items {
		if item := &r.state.Items[i]; item.Outcome == "" {
			all.Go(panics.Func(ctx, func() error {
				found[i] = r.inspectItem(ctx, item)
				return context.Cause(ctx)
			}))
		}
	}
	if err := all.Wait(); err != nil {
		return nil, err
	}
	sizes := map[int]int64{}
	for i, w := range found {
		if w != nil {
			w.item, sizes[i] = i, w.size
		}
	}
	r.state.ApplyMaxBytes(sizes)
	var downloads []download
	for i, w := range found {
		if w != nil && r.state.Items[i].Outcome == "" {
			downloads = append(downloads, *w)
		}
	}
	return downloads, nil
}

// inspectItem returns the download of an item, nil if nothing is to be downloaded.
func (r *run) inspectItem(ctx context.Context, item *warm.Item) *download {
	request, e := r.state.Request(item)
	if e != nil {
		item.Outcome, item.Err = warm.Failed, e
		return nil
	}
	w := &download{request: request, size: request.Size}
	if latest := item.Latest(); latest != nil {
		kept := request
		kept.Destination = latest.Destination
		c, err := withRetries(ctx, r, func() (actors.Comparison, error) {
			return r.System.Compare(ctx, kept, latest.Remembered(), current.Policy{TrustHidden: true})
		})
		switch {
		case err != nil:
			item.Outcome, item.Err = warm.Failed, record.AsError(err)
			return nil
		case c.Unchanged:
			item.Outcome = warm.Unchanged
			return nil
		case c.Source != nil:
			w.size = c.Source.Size
			return w
		}
	}
	if r.state.Spec.MaxBytes > 0 && w.size < 0 {
		// Only the size is needed. The download will report an error.
		request.Method = http.MethodHead
		if found, err := r.inspect(ctx, request, 0); err == nil {
			w.size = found.Size
		}
	}
	return w
}

// specFor returns the spec of a download to a destination.
func (r *run) specFor(destination string) *request.Spec {
	d := r.state.Spec.Download
	d.Destination = destination
	return &d
}

// startDownloads creates the downloads. After an interruption the same call finds them again.
func (r *run) startDownloads(ctx context.Context, downloads []download) error {
	group := r.state.Spec.Group
	group.ID, group.StartOnEnable = r.state.Run, true
	if _, _, err := r.System.CreateCompletionAgain(ctx, group); err != nil {
		return err
	}
	var all errgroup.Group
	all.SetLimit(maxParallel)
	for _, w := range downloads {
		item := &r.state.Items[w.item]
		all.Go(panics.Func(ctx, func() error {
			// The transfer may exist even if the call fails.
			item.Transfer = w.request.ID
			_, _, err := r.System.Create(ctx, w.request, true)
			if err == nil {
				return nil
			}
			e := record.AsError(err)
			if e.Code.Class() == errcode.Transient {
				return err
			}
			item.Outcome, item.Err, item.Transfer = warm.Failed, e, ""
			return nil
		}))
	}
	if err := all.Wait(); err != nil {
		return err
	}
	items, leftOut, warnings := r.state.Items, r.state.Omitted, r.state.ListWarnings
	return r.change(ctx, func(s *warm.State) { s.Items, s.Omitted, s.ListWarnings, s.Fetching = items, leftOut, warnings, true })
}

// waitForDownloads waits until the downloads have ended, and records their results.
func (r *run) waitForDownloads(ctx context.Context) error {
	open := map[string]*warm.Item{}
	for i := range r.state.Items {
		if item := &r.state.Items[i]; item.Outcome == "" {
			open[item.Transfer] = item
		}
	}
	for len(open) > 0 {
		if err := r.watchDownloads(ctx, open); err != nil {
			return err
		}
	}
	return nil
}

// watchDownloads waits until all downloads have ended, or one of them is missing.
func (r *run) watchDownloads(ctx context.Context, open map[string]*warm.Item) error {
	watch := r.System.Watch(slices.Sorted(maps.Keys(open)))
	defer watch.Close()
	for len(open) > 0 {
		snap, err := watch.Next(ctx)
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, &errcode.Error{Code: errcode.NotFound}):
			return r.markMissing(ctx, open)
		case err != nil:
			return err
		case snap.State.Phase.Terminal():
			if item := open[snap.State.Spec.ID]; item != nil {
				r.recordResult(ctx, item, &snap.State)
				delete(open, snap.State.Spec.ID)
			}
		}
	}
	return nil
}

// markMissing marks the items whose downloads were deleted as failed.
func (r *run) markMissing(ctx context.Context, open map[string]*warm.Item) error {
	for id, item := range open {
		_, err := r.System.Get(ctx, id)
		switch {
		case errors.Is(err, &errcode.Error{Code: errcode.NotFound}):
			item.Outcome, item.Err = warm.Failed, record.AsError(err)
			delete(open, id)
		case err != nil:
			return err
		}
	}
	return nil
}

// recordResult records how the download of an item has ended.
func (r *run) recordResult(ctx context.Context, item *warm.Item, t *transfer.State) {
	if t.Phase != transfer.PhaseCompleted {
		item.Outcome, item.Err = warm.Failed, t.Err
		if t.Phase == transfer.PhaseCanceled {
			item.Err = &errcode.Error{Code: errcode.State, Message: "its download was canceled"}
		}
		return
	}
	v := warm.Version{
		Destination: t.Spec.Destination, Validator: t.Gen.Validator, Size: t.Done(), CRC64: t.CRC64, HasCRC64: t.HasCRC64,
		Requested: backend.Identify(item.URL), Checksum: item.Checksum, Stored: t.Gen.Stored, Warning: t.Gen.Warning, Time: r.state.Started,
	}
	if v.Warning != nil {
		r.Logger.WarnContext(ctx, "a download of a warm set has a warning", slog.String("set", r.name),
			slog.String("transfer", t.Spec.ID), slog.Any("warning", v.Warning))
	}
	for _, old := range r.state.AddVersion(item, v) {
		if err := r.System.RemoveResult(ctx, r.specFor(old)); err != nil {
			r.Logger.WarnContext(ctx, "an old version was not removed", slog.String("set", r.name), slog.Any("error", err))
		}
	}
}
