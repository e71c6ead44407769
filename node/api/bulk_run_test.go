package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// fakeBulk keeps transfers in order of creation and returns pages of 3.
type fakeBulk struct {
	mu     sync.Mutex
	states []transfer.State
}

func (s *fakeBulk) List(_ context.Context, q actors.Query) (actors.Page, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var page actors.Page
	states := slices.Clone(s.states)
	if q.Descending {
		slices.Reverse(states)
	}
	for _, state := range states {
		at := actors.Cursor{Key: state.Created.UnixNano(), ID: state.Spec.ID}
		if q.Compare(at, q.After) <= 0 || !slices.Contains(q.Statuses, state.Phase.Status()) {
			continue
		}
		page.Transfers = append(page.Transfers, &record.View{State: state})
		page.Next = &at
		if len(page.Transfers) == 3 {
			return page, nil
		}
	}
	page.Next = nil
	return page, nil
}

func (s *fakeBulk) at(id string) int {
	return slices.IndexFunc(s.states, func(t transfer.State) bool { return t.Spec.ID == id })
}

func (s *fakeBulk) Get(_ context.Context, id string) (*record.View, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.at(id); i >= 0 {
		return &record.View{State: s.states[i]}, nil
	}
	return nil, &errcode.Error{Code: errcode.NotFound}
}

func (s *fakeBulk) Command(_ context.Context, id string, ev transfer.Event, _ string) (*record.View, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id == "t5" {
		return nil, &errcode.Error{Code: errcode.State}
	}
	state, _, err := transfer.Apply(s.states[s.at(id)], ev, transfer.Context{Now: time.Now()})
	if err != nil {
		return nil, err
	}
	s.states[s.at(id)] = state
	// Each change also creates one more transfer.
	s.states = append(s.states, transfer.State{Spec: request.Spec{ID: "new" + id}, Phase: transfer.PhaseIdle, Created: time.Now().Add(time.Hour)})
	return &record.View{State: state}, nil
}

// TestRun cancels by filter and by name, after dry runs that change nothing.
func TestRun(t *testing.T) {
	for name, test := range map[string]struct {
		job                       bulkJob
		matched, changed, refused int
	}{
		"all":       {bulkJob{}, 9, 8, 1},
		"by status": {bulkJob{Query: actors.Query{Statuses: []string{"QUEUED", "COMPLETED"}}}, 3, 3, 0},
		"none":      {bulkJob{Query: actors.Query{Statuses: []string{"COMPLETED"}}}, 0, 0, 0},
		"named":     {bulkJob{IDs: []string{"t0", "t1", "t5", "none", "done"}}, 3, 2, 3},
	} {
		t.Run(name, func(t *testing.T) {
			s := &fakeBulk{}
			for i := range 9 {
				phase := transfer.PhaseIdle
				if i%3 == 0 {
					phase = transfer.PhaseQueued
				}
				s.states = append(s.states, transfer.State{Spec: request.Spec{ID: fmt.Sprint("t", i)}, Phase: phase, Created: time.Unix(int64(i/2), 0)})
			}
			s.states = append(s.states, transfer.State{Spec: request.Spec{ID: "done"}, Phase: transfer.PhaseCompleted, Created: time.Unix(9, 0)})
			test.job.Event = transfer.Cancel{}
			test.job.Statuses = []string{"IDLE", "QUEUED"}
			test.job.DryRun = true
			dry, err := runBulk(t.Context(), s, test.job)
			if err != nil || dry.Matched != test.matched || dry.Changed != 0 || len(dry.IDs) != test.matched || len(s.states) != 10 {
				t.Errorf("dry: %+v, %v", dry, err)
			}
			test.job.DryRun = false
			done, err := runBulk(t.Context(), s, test.job)
			if name == "all" && slices.Index(done.IDs, "t8") > slices.Index(done.IDs, "t0") {
				t.Errorf("the oldest are canceled first: %v", done.IDs)
			}
			slices.SortFunc(done.IDs, cmp.Compare[string])
			slices.SortFunc(dry.IDs, cmp.Compare[string])
			if err != nil || !slices.Equal(done.IDs, dry.IDs) || done.Changed != test.changed || len(done.Refused) != test.refused {
				t.Errorf("done: %+v, %v", done, err)
			}
		})
	}
}
