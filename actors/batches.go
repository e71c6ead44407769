package actors

import (
	"context"
	"errors"
	"io"
	"strings"

	"godwit/actors/internal/places"
	"godwit/actors/internal/syncactor"
	"godwit/actors/record"
	"godwit/transfer/link"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// batches returns the resources that the batches of this node share.
func (s *System) batches() *syncactor.Batches {
	cfg := &s.cfg
	return &syncactor.Batches{
		Admission: s.actors.Slots.PID, Links: cfg.Links, Memory: cfg.memory, Transfers: largeFiles{s}, Meter: cfg.Meter, Logger: cfg.Logger, Random: cfg.Random,
		Restriction: func(t *request.Spec) string {
			if cfg.Shortage != nil {
				if why := cfg.Shortage(t); why != "" {
					return why
				}
			}
			if d := link.DecideOwn(t, cfg.Links.Now()); d.Pause != "" {
				return d.Message
			}
			if d := cfg.Links.Decide(places.Host(t.Server().URL()), t); d.Pause != "" {
				return d.Message
			}
			return ""
		},
	}
}

// largeFiles implements [syncactor.Transfers].
type largeFiles struct{ *System }

// Put implements [syncactor.Transfers]. The checks use the backends of the command that runs the sync.
func (l largeFiles) Put(ctx context.Context, spec request.Spec) (*record.Snapshot, bool, error) {
	return l.intake.CreateAccepted(places.OnBehalfOf(ctx, &spec), spec, true, true)
}

// Follow implements [syncactor.Transfers].
func (l largeFiles) Follow(ctx context.Context, id string, changed func(*record.Snapshot)) error {
	w := l.Watch([]string{id})
	defer w.Close()
	for {
		snap, err := w.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		changed(snap)
	}
}

// prefixPage is how many transfers WithPrefix lists at a time.
const prefixPage = 500

// WithPrefix implements [syncactor.Transfers].
func (l largeFiles) WithPrefix(ctx context.Context, prefix string) (ids []string, err error) {
	for q := (Query{Namespace: namespace.Of(prefix), Search: namespace.Plain(prefix), Brief: true, Limit: prefixPage}); ; {
		page, err := l.List(ctx, q)
		if err != nil {
			return ids, err
		}
		for _, snap := range page.Transfers {
			if id := snap.State.Spec.ID; strings.HasPrefix(id, prefix) {
				ids = append(ids, id)
			}
		}
		if page.Next == nil {
			return ids, nil
		}
		q.After = *page.Next
	}
}
