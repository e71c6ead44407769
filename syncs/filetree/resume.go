package filetree

import (
	"context"
	"iter"

	"godwit/internal/retry"
	"godwit/storage/backend"
)

// Resume runs a listing and, after an error that the retry policy covers, continues it from the last path. If the
// listing made progress, it also continues after any other temporary error. Bucket backends retry all but the first
// page of a listing themselves, using the same policy.
func Resume(
	ctx context.Context, policy retry.Policy, opts backend.ListOptions, list func(backend.ListOptions) iter.Seq2[backend.Info, error],
) iter.Seq2[backend.Info, error] {
	return func(yield func(backend.Info, error) bool) {
		r := &resumption{opts: opts, list: list, yield: yield}
		r.opts.Retry = policy
		r.opts.Retry.Retryable = r.mayRepeatPage
		resuming := policy
		resuming.Progressed = r.hasAdvanced
		resuming.Retryable = func(err error) bool {
			if r.pageFailed { // the bucket backend already exhausted the retries
				return false
			}
			return backend.IsTemporary(err) && (r.hasAdvanced() || policy.Retryable == nil || policy.Retryable(err))
		}
		if err := retry.Do(ctx, resuming, r.attempt); err != nil {
			yield(backend.Info{}, err)
		}
	}
}

// resumption is the state of [Resume].
type resumption struct {
	opts  backend.ListOptions
	list  func(backend.ListOptions) iter.Seq2[backend.Info, error]
	yield func(backend.Info, error) bool
	// last is the greatest path yielded so far, and lastFailed is the most recent path with an error.
	last, lastFailed string
	// pageFailed is true if a bucket listing page other than the first failed since the last entry.
	pageFailed bool
}

func (r *resumption) hasAdvanced() bool { return r.last > r.opts.After }

func (r *resumption) mayRepeatPage(err error) bool {
	r.pageFailed = true
	return backend.IsTemporary(err)
}

// attempt lists the remaining entries, and returns the error that ends the listing.
func (r *resumption) attempt() error {
	r.opts.After = max(r.opts.After, r.last)
	for info, err := range r.list(r.opts) {
		switch {
		case err == nil:
		case info.Path == "":
			return err
		case info.Path == r.lastFailed && info.Path == r.opts.After: // a resumed listing rereads the folder it stopped in
			continue
		default:
			r.lastFailed = info.Path
		}
		r.pageFailed = false
		r.last = max(r.last, info.Path)
		if !r.yield(info, err) {
			break
		}
	}
	return nil
}

// Resuming returns a Lister whose listings use [Resume].
func Resuming(lister backend.Lister, policy retry.Policy) backend.Lister {
	return resumingLister{lister, policy}
}

type resumingLister struct {
	lister backend.Lister
	policy retry.Policy
}

func (l resumingLister) List(ctx context.Context, dir backend.Location, opts backend.ListOptions) iter.Seq2[backend.Info, error] {
	return Resume(ctx, l.policy, opts, func(opts backend.ListOptions) iter.Seq2[backend.Info, error] { return l.lister.List(ctx, dir, opts) })
}
