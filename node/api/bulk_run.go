package api

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
)

// bulkEngine gives access to the transfers of a cluster.
type bulkEngine interface {
	List(ctx context.Context, q actors.Query) (actors.Page, error)
	Get(ctx context.Context, id string) (*record.View, error)
	Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error)
}

const (
	// page is the number of transfers listed at a time. parallel is the number changed concurrently.
	page     = 1000
	parallel = 16
	// maxIDs and maxRefused limit the number of ids and errors in a [bulkOutcome].
	maxIDs     = 1000
	maxRefused = 100
)

// bulkJob is an action and the transfers to which it applies.
type bulkJob struct {
	Event transfer.Event
	// Statuses are the statuses to which the event applies.
	Statuses []string
	// Query selects transfers if there are no IDs.
	Query actors.Query
	IDs   []string
	// DryRun selects the transfers without changing them.
	DryRun bool
}

// bulkOutcome is the result of a [bulkJob].
type bulkOutcome struct {
	// Matched is the number of matching transfers. IDs lists the first few of them.
	Matched int
	IDs     []string
	Changed int
	// Kept is the number of transfers that were not deleted because their completion group's task still needs them.
	Kept int
	// Refused holds the first errors, keyed by transfer id.
	Refused map[string]*errcode.Error
}

// runBulk executes a job. It returns an error if the job was aborted.
func runBulk(ctx context.Context, t bulkEngine, job bulkJob) (bulkOutcome, error) {
	r := &bulkRun{transfers: t, job: job, out: bulkOutcome{Refused: map[string]*errcode.Error{}}}
	run := r.selected
	if len(job.IDs) > 0 {
		run = func(ctx context.Context) error { return r.each(ctx, job.IDs, r.named) }
	}
	err := run(ctx)
	return r.out, err
}

// bulkRun is a job in progress.
type bulkRun struct {
	transfers bulkEngine
	job       bulkJob
	mu        sync.Mutex
	out       bulkOutcome
}

// selected changes the transfers that match the query. It lists them by creation time, so that changes do not shift
// page boundaries and transfers created in the meantime are skipped.
func (r *bulkRun) selected(ctx context.Context) error {
	began := time.Now()
	q := r.job.Query
	q.Limit = page
	q.Brief = true
	q.Order = 0
	q.Descending = false
	switch r.job.Event.(type) {
	case transfer.Pause, transfer.Cancel:
		// Process the newest transfers first. Otherwise, stopping a running transfer would free a slot and start a
		// queued one.
		if !r.job.DryRun {
			q.Descending = true
			q.After = actors.Cursor{Key: began.UnixNano() + 1}
		}
	}
	q.Statuses = fitting(q.Statuses, r.job.Statuses)
	if len(q.Statuses) == 0 {
		return nil
	}
	for {
		found, err := r.transfers.List(ctx, q)
		if err != nil {
			return err
		}
		var ids []string
		for _, view := range found.Transfers {
			if view.State.Created.After(began) {
				return r.each(ctx, ids, r.change)
			}
			ids = append(ids, view.State.Spec.ID)
		}
		if err := r.each(ctx, ids, r.change); err != nil || found.Next == nil {
			return err
		}
		q.After = *found.Next
	}
}

// fitting returns the allowed statuses that are also wanted, or all allowed statuses if wanted is
// empty.
func fitting(wanted, allowed []string) []string {
	return slices.DeleteFunc(slices.Clone(allowed), func(s string) bool { return len(wanted) > 0 && !slices.Contains(wanted, s) })
}

func (r *bulkRun) each(ctx context.Context, ids []string, do func(ctx context.Context, id string) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, id := range ids {
		group.Go(panics.Func(ctx, func() error { return do(ctx, id) }))
	}
	return group.Wait()
}

// named applies the bulk action to the transfer with the given ID, if its status allows it.
func (r *bulkRun) named(ctx context.Context, id string) error {
	view, err := r.transfers.Get(ctx, id)
	if err == nil && !slices.Contains(r.job.Statuses, view.State.Phase.Status()) {
		err = &errcode.Error{Code: errcode.State, Subject: id, Message: "transfer is " + view.State.Phase.Status()}
	}
	if err != nil {
		return r.refused(id, err)
	}
	return r.change(ctx, id)
}

func (r *bulkRun) change(ctx context.Context, id string) error {
	r.mu.Lock()
	r.out.Matched++
	if len(r.out.IDs) < maxIDs {
		r.out.IDs = append(r.out.IDs, id)
	}
	r.mu.Unlock()
	if r.job.DryRun {
		return nil
	}
	if _, err := r.transfers.Command(ctx, id, r.job.Event, ""); err != nil {
		return r.refused(id, err)
	}
	r.mu.Lock()
	r.out.Changed++
	r.mu.Unlock()
	return nil
}

// refused records why a transfer was not changed. The job continues unless the caller disconnected.
func (r *bulkRun) refused(id string, err error) error {
	known, ok := errors.AsType[*errcode.Error](err)
	if !ok {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if known.Reason == errcode.HeldByGroup {
		r.out.Kept++
	}
	if len(r.out.Refused) < maxRefused {
		r.out.Refused[id] = known
	}
	return nil
}
