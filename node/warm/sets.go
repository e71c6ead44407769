package warm

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/robfig/cron/v3"
	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/panics"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

// maxSets is the maximum number of warm sets.
const maxSets = 100

var errExists = errors.New("the set is there already")

// Create creates a warm set, or finds the one with the same settings. Replace changes the settings
// of an existing set. Secret signs deliveries of a webhook if neither the caller nor the set has a
// secret; used reports that.
func (k *Manager) Create(ctx context.Context, spec warm.Spec, replace bool, secret string) (state warm.State, used bool, err error) {
	spec, e := warm.Normalize(spec)
	if e != nil {
		return state, false, e
	}
	if _, err := nextRun(&spec, time.Now(), time.Now()); err != nil {
		return state, false, &errcode.Error{Code: errcode.Duration, Field: "cron", Message: "the cron expression cannot be read: " + err.Error()}
	}
	of := spec.Download
	of.Destination += "x"
	if e := k.System.Access().Check(&of); e != nil {
		e.Field = "download." + e.Field
		return state, false, e
	}
	if e := k.System.Access().CheckTask(spec.Group.Task); e != nil {
		e.Field = "completionGroup." + e.Field
		return state, false, e
	}
	if err := k.checkQuota(ctx, spec.Name); err != nil {
		return state, false, err
	}
	var before warm.State
	state, err = k.Records.ChangeWarmSet(ctx, spec.Name, func(s *warm.State) error {
		before = *s
		exists := !s.Created.IsZero()
		if exists && record.SameWarmSet(&spec, &s.Spec) {
			return errExists
		}
		if exists && !replace {
			return &errcode.Error{Code: errcode.IDConflict, Op: "create warm set", Subject: spec.Name, Field: "name", Message: "there is a warm set of this name with other settings; replace them, or choose another name"}
		}
		var signed *task.Spec
		signed, used = withSecret(spec.Group.Task, s.Spec.Group.Task, secret)
		now := time.Now().UTC()
		if !exists {
			s.Created = now
		}
		if s.Spec.Download.Destination != spec.Download.Destination {
			s.Items = nil // the new destination has none of the versions
		}
		s.Spec, s.Running, s.Next = spec, false, now
		s.Spec.Group.Task = signed
		return nil
	})
	if errors.Is(err, errExists) {
		return state, false, nil
	}
	if err == nil {
		k.cancel(ctx, &before) // otherwise its downloads would block those of the next run
		k.System.ReportRecordChange(ctx, record.WarmPrefix+spec.Name)
	}
	return state, used, err
}

// withSecret adds a secret to a webhook without one: that of the same receiver before, or else the
// new one.
func withSecret(t, before *task.Spec, secret string) (signed *task.Spec, used bool) {
	if !record.WithoutSecret(t) {
		return t, false
	}
	own := *t
	if before != nil && before.URL == t.URL {
		own.Secret = before.Secret
		return &own, false
	}
	own.Secret = secret
	return &own, true
}

// checkQuota returns an error if there are too many sets. Concurrent calls may exceed the limit.
func (k *Manager) checkQuota(ctx context.Context, name string) error {
	_, err := k.Records.WarmSet(ctx, name)
	if !errors.Is(err, &errcode.Error{Code: errcode.WarmNotFound}) {
		return err
	}
	names, err := k.Records.WarmSets(ctx, "", maxSets)
	if err == nil && len(names) == maxSets {
		err = &errcode.Error{Code: errcode.Quota, Op: "create warm set", Subject: name, Field: "name", Message: "there are 100 warm sets already; remove some"}
	}
	return err
}

// Get returns a warm set as it is now.
func (k *Manager) Get(ctx context.Context, name string) (warm.State, error) {
	return k.Records.WarmSet(ctx, name)
}

// List returns warm sets in order of their names, after one.
func (k *Manager) List(ctx context.Context, after string, limit int) (found []warm.State, more bool, err error) {
	names, err := k.Records.WarmSets(ctx, after, limit)
	if err != nil {
		return nil, false, err
	}
	for _, name := range names {
		state, err := k.Records.WarmSet(ctx, name)
		switch {
		case errors.Is(err, &errcode.Error{Code: errcode.WarmNotFound}):
		case err != nil:
			return nil, false, err
		default:
			found = append(found, state)
		}
	}
	return found, len(names) == limit, nil
}

// Start begins a run now, unless one is under way.
func (k *Manager) Start(ctx context.Context, name string) (warm.State, error) {
	state, err := k.Records.ChangeWarmSet(ctx, name, func(s *warm.State) error {
		switch {
		case s.Created.IsZero():
			return &errcode.Error{Code: errcode.WarmNotFound, Op: "run warm set", Subject: name, Message: "there is no warm set of this name"}
		case s.Running:
			return errExists
		}
		s.Begin(time.Now())
		return nil
	})
	if errors.Is(err, errExists) {
		return state, nil
	}
	if err == nil {
		k.System.ReportRecordChange(ctx, record.WarmPrefix+name)
	}
	return state, err
}

// Delete forgets a warm set, and cancels what it is downloading.
func (k *Manager) Delete(ctx context.Context, name string) error {
	before, err := k.Records.DeleteWarmSet(ctx, name)
	if err == nil {
		k.System.ReportRecordChange(ctx, record.WarmPrefix+name)
		k.cancel(ctx, &before)
	}
	return err
}

// cancel cancels the downloads of a run that has ended early: they would block later ones.
func (k *Manager) cancel(ctx context.Context, s *warm.State) {
	if !s.Running {
		return
	}
	var all errgroup.Group
	all.SetLimit(maxParallel)
	for _, item := range s.Items {
		if item.Outcome == "" && item.Transfer != "" {
			all.Go(panics.Func(ctx, func() error {
				_, err := k.System.Command(ctx, item.Transfer, transfer.Cancel{By: "warm set " + s.Spec.Name, Reason: "the set was changed or removed"}, "")
				if err != nil {
					k.Logger.InfoContext(ctx, "a download of a warm set was not canceled", slog.String("transfer", item.Transfer), slog.Any("error", err))
				}
				return nil
			}))
		}
	}
	_ = all.Wait() // errors and panics have been logged
}

// cleanUp cancels the downloads of this run, if the set was changed or removed before its record
// named them.
func (r *run) cleanUp(ctx context.Context) {
	if r.state.Fetching {
		return // the call that changed the set has canceled the downloads
	}
	now, err := r.Records.WarmSet(ctx, r.name)
	removed := errors.Is(err, &errcode.Error{Code: errcode.WarmNotFound})
	if removed || err == nil && (now.Run != r.state.Run || !now.Running) {
		r.cancel(ctx, &r.state)
	}
}

// nextRun returns when a set runs next, zero for never; began is the start of its last run.
func nextRun(s *warm.Spec, began, now time.Time) (time.Time, error) {
	switch {
	case s.Every > 0:
		return began.Add(s.Every), nil
	case s.Cron == "":
		return time.Time{}, nil
	}
	plan, err := cron.ParseStandard(s.Cron)
	if err != nil {
		return time.Time{}, err
	}
	return plan.Next(now.Local()), nil
}
