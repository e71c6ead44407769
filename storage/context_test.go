package storage_test

import (
	"context"
	"errors"
	"testing"

	"godwit/storage"
)

func TestPriorityAndPreconditionAreIndependent(t *testing.T) {
	stale := errors.New("stale")
	fail := func() error { return stale }
	checked := storage.WithPrecondition(t.Context(), fail)
	urgent := storage.WithPriority(t.Context(), storage.PriorityLease)
	for name, tt := range map[string]struct {
		ctx      context.Context
		priority storage.Priority
		err      error
	}{
		"only a precondition": {checked, storage.PriorityNormal, stale},
		"only a priority":     {urgent, storage.PriorityLease, nil},
		"precondition first":  {storage.WithPriority(checked, storage.PriorityLease), storage.PriorityLease, stale},
		"priority first":      {storage.WithPrecondition(urgent, fail), storage.PriorityLease, stale},
	} {
		priority := storage.PriorityOf(tt.ctx)
		err := storage.CheckPrecondition(tt.ctx)
		if priority != tt.priority || !errors.Is(err, tt.err) {
			t.Errorf("%s: got priority %d and %v, want %d and %v", name, priority, err, tt.priority, tt.err)
		}
	}
}
