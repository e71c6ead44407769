// Package warm runs warm sets: it reads their lists, inspects the sources and creates the
// downloads. The decisions are made by package transfer/warm.
//
// One node of a cluster runs a set. All state is in the set's record, so that another node can
// continue when that one is gone.
package warm

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/panics"
	"godwit/transfer/errcode"
	"godwit/transfer/warm"
)

const (
	// listInterval is how often the sets are listed, to find changes that this node was not
	// notified of.
	listInterval = time.Minute
	// retryDelay is the time until a failed attempt is repeated.
	retryDelay = 15 * time.Second
	// readInterval is how often the record of an idle set is read.
	readInterval = 5 * time.Minute
	// pageSize is how many sets are listed at a time.
	pageSize = 1000
)

// Manager runs the warm sets of a cluster that this node is responsible for. It is safe for
// concurrent use, once its fields are set.
type Manager struct {
	System  *actors.System
	Records *record.Store
	Logger  *slog.Logger

	mu      sync.Mutex
	changed map[string]bool // guarded by mu
	wake    chan struct{}
}

// New returns a Manager without sets.
func New() *Manager { return &Manager{changed: map[string]bool{}, wake: make(chan struct{}, 1)} }

// Notify says that the record of a set has changed; the key "" says that other sets may be this
// node's.
func (k *Manager) Notify(key string) {
	k.mu.Lock()
	k.changed[key] = true
	k.mu.Unlock()
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

// takeChanged returns the keys of the notifications since the last call.
func (k *Manager) takeChanged() map[string]bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	changed := k.changed
	k.changed = map[string]bool{}
	return changed
}

// job is a set that this node is responsible for.
type job struct {
	// nextRead is when the record is read again.
	nextRead time.Time
	// run is the id of the run on this node, "" for none.
	run    string
	cancel context.CancelFunc
	// stopped: the run was canceled, because the set has another run or another node.
	stopped bool
}

func (j *job) stop() {
	j.stopped = true
	j.cancel()
}

// runResult is the result of a run.
type runResult struct {
	name string
	err  error
}

// Run runs the sets of this node until ctx ends.
func (k *Manager) Run(ctx context.Context) {
	ctx = panics.WithLogger(ctx, k.Logger)
	jobs, done := map[string]*job{}, make(chan runResult)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-k.wake:
		case e := <-done:
			k.runEnded(ctx, jobs[e.name], e)
		case <-ctx.Done():
			for _, j := range jobs {
				if j.run != "" {
					<-done
				}
			}
			return
		}
		wait := retryDelay
		if err := panics.Call(ctx, func() error { return k.schedule(ctx, jobs, done) }); err == nil {
			wait = untilNext(jobs)
		} else if ctx.Err() == nil {
			k.Logger.WarnContext(ctx, "warm sets not looked at", slog.Any("error", err))
		}
		timer.Reset(wait)
	}
}

func (k *Manager) runEnded(ctx context.Context, j *job, e runResult) {
	stopped := j.stopped
	*j = job{} // so that its record is read at once
	if e.err == nil || stopped || errors.Is(e.err, errSuperseded) || ctx.Err() != nil {
		return
	}
	j.nextRead = time.Now().Add(retryDelay)
	k.Logger.WarnContext(ctx, "run of a warm set interrupted", slog.String("set", e.name), slog.Any("error", e.err))
}

// untilNext returns the time until the next record has to be read.
func untilNext(jobs map[string]*job) time.Duration {
	wait := listInterval
	for _, j := range jobs {
		if j.run == "" {
			wait = min(wait, time.Until(j.nextRead))
		}
	}
	return max(wait, 0)
}

// schedule starts runs that are due, and stops those that this node is no longer responsible for.
func (k *Manager) schedule(ctx context.Context, jobs map[string]*job, done chan<- runResult) error {
	changed := k.takeChanged()
	names, err := k.names(ctx)
	if err != nil {
		return err
	}
	maps.DeleteFunc(jobs, func(name string, j *job) bool { return j.run == "" && !slices.Contains(names, name) })
	for key := range changed { // listings may lag behind
		if name, found := strings.CutPrefix(key, record.WarmPrefix); found {
			names = append(names, name)
		}
	}
	names = slices.AppendSeq(names, maps.Keys(jobs))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		j := jobs[name]
		switch {
		case !k.System.Responsible(record.WarmPrefix + name):
			if j != nil && j.run != "" {
				j.stop()
			} else {
				delete(jobs, name)
			}
			continue
		case j == nil:
			j = &job{}
			jobs[name] = j
		}
		if !changed[record.WarmPrefix+name] && (j.run != "" || time.Now().Before(j.nextRead)) {
			continue
		}
		if err := k.startIfDue(ctx, name, j, done); err != nil {
			j.nextRead = time.Now().Add(retryDelay)
			k.Logger.WarnContext(ctx, "warm set not looked at", slog.String("set", name), slog.Any("error", err))
		}
	}
	return nil
}

// names returns the names of all sets.
func (k *Manager) names(ctx context.Context) (all []string, err error) {
	for after := ""; ; after = all[len(all)-1] {
		names, err := k.Records.WarmSets(ctx, after, pageSize)
		if all = append(all, names...); err != nil || len(names) < pageSize {
			return all, err
		}
	}
}

// startIfDue reads the record of a set and starts a run if it is due.
func (k *Manager) startIfDue(ctx context.Context, name string, j *job, done chan<- runResult) error {
	state, err := k.Records.WarmSet(ctx, name)
	if errors.Is(err, &errcode.Error{Code: errcode.WarmNotFound}) {
		state, err = warm.State{}, nil
	}
	now := time.Now()
	switch {
	case err != nil:
		return err
	case j.run != "":
		if state.Run != j.run || !state.Running {
			j.stop() // the set was changed or removed
		}
		return nil
	case !state.Due(now):
		j.nextRead = now.Add(readInterval)
		if !state.Next.IsZero() && state.Next.Before(j.nextRead) {
			j.nextRead = state.Next
		}
		return nil
	case !state.Running:
		state, err = k.Records.ChangeWarmSet(ctx, name, func(s *warm.State) error {
			if !s.Due(now) {
				return errSuperseded
			}
			if !s.Running {
				s.Begin(now)
			}
			return nil
		})
		if errors.Is(err, errSuperseded) {
			return nil // the record is read again at once
		}
		if err != nil {
			return err
		}
	}
	running, cancel := context.WithCancel(ctx)
	j.run, j.cancel = state.Run, cancel
	go func() {
		defer cancel()
		done <- runResult{name: name, err: panics.Call(running, func() error {
			r := &run{Manager: k, name: name, state: state}
			err := r.execute(running)
			if err != nil {
				r.cleanUp(ctx)
			}
			return err
		})}
	}()
	return nil
}
