package admission

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"godwit/transfer/link"
)

// LinkStore stores the network link state that is shared by all nodes.
type LinkStore interface {
	// ChangeLink updates the state of a link and returns the new state. The change function may be called more than
	// once; it returns false if there is nothing to write.
	ChangeLink(ctx context.Context, name string, change func(link.Shared) (link.Shared, bool)) (link.Shared, error)
}

const (
	// syncInterval is how often a node reads changes made by other nodes.
	syncInterval = 5 * time.Second
	// storeTimeout is the timeout for a store update.
	storeTimeout = 3 * time.Second
	// retryDelay is the delay before retrying after a store error.
	retryDelay = time.Second
)

// SyncAccounts periodically writes this node's data usage to the store and reads that of other nodes, until ctx is done.
func (l *Links) SyncAccounts(ctx context.Context, store LinkStore, log *slog.Logger) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-l.syncNow:
		case <-ctx.Done():
			return
		}
		wait := syncInterval
		if err := l.syncAll(ctx, store, false); err != nil && ctx.Err() == nil {
			log.WarnContext(ctx, "failed to update network link budgets, will retry", slog.Any("error", err))
			wait = retryDelay
		}
		if now := l.current.Load(); now != nil && len(now.byName) > 0 { // otherwise Set requests the next update
			timer.Reset(wait)
		}
	}
}

// Release returns unused reservations to the budgets. Call it after all transfers have stopped.
func (l *Links) Release(ctx context.Context, store LinkStore) error {
	return l.syncAll(ctx, store, true)
}

// syncAll synchronizes the data usage of all network links with the store.
func (l *Links) syncAll(ctx context.Context, store LinkStore, last bool) error {
	now := l.current.Load()
	if now == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	var failures []error
	for _, pipe := range now.byName {
		changed, err := pipe.syncAccount(ctx, store, last)
		failures = append(failures, err)
		if changed {
			l.Recheck()
		}
	}
	return errors.Join(failures...)
}

func (p *linkState) syncAccount(ctx context.Context, store LinkStore, last bool) (changed bool, err error) {
	now := p.now().In(p.Location)
	var taken int64
	shared, err := store.ChangeLink(ctx, p.Name, func(s link.Shared) (link.Shared, bool) {
		start, _ := p.Budget.Current(s.Usage, now)
		taken = 0
		if p.Budget.Limited() {
			taken = p.account.adjustment(p.Budget, start, s.Usage.Bytes(start), last)
		}
		if taken != 0 {
			s.Usage = s.Usage.Add(start, taken)
		}
		return s, taken != 0
	})
	if err != nil {
		return false, err
	}
	return p.account.update(taken, shared), nil
}

// Open manually allows transfers over a network link on all nodes for the given period.
func (l *Links) Open(ctx context.Context, store LinkStore, name string, o link.Opening) error {
	shared, err := store.ChangeLink(ctx, name, func(s link.Shared) (link.Shared, bool) { return s.Opened(o), true })
	if now := l.current.Load(); err == nil && now != nil && now.byName[name] != nil {
		now.byName[name].account.update(0, shared)
		l.Recheck()
	}
	return err
}
