package fileroot

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"godwit/actors"
	"godwit/internal/panics"
	"godwit/internal/retry"
	"godwit/node/health/diagnosis"
	"godwit/storage"
	"godwit/storage/disk"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// rootOf returns the deepest root that contains a path, or nil.
func (w *Watcher) rootOf(path string) (found *root) {
	for _, r := range w.roots {
		deeper := found == nil || len(r.path) > len(found.path)
		if contains(r.path, path) && deeper {
			found = r
		}
	}
	return found
}

func contains(folder, path string) bool {
	rest, inside := strings.CutPrefix(path, strings.TrimSuffix(folder, "/"))
	return inside && (rest == "" || rest[0] == '/')
}

// HoldsRoot implements file.Mounts.
func (w *Watcher) HoldsRoot(folder string) bool {
	return slices.ContainsFunc(w.roots, func(r *root) bool { return contains(folder, r.path) && hasMarker(r.state.Load().ID) })
}

// blocks reports whether an access to a file root in state s must wait for the root to recover. A write to a root that
// has always been read-only fails instead of waiting, unless the job can move to a node that can write there.
func (w *Watcher) blocks(s *state, write bool) bool {
	if s.condition == readOnly {
		return write && (hasMarker(s.ID) || w.sidelined.Load())
	}
	return s.condition != usable
}

// check returns an error if a root has a known fault, or if a new check finds one.
func (w *Watcher) check(r *root, path string, test writeTest) error {
	s := *r.state.Load()
	write := test != nil
	if !w.blocks(&s, write) {
		s.fault = w.examine(r.path, &s, test)
		if !w.blocks(&s, write) {
			return nil
		}
		w.setFault(r, s.fault)
	}
	return unavailable(path, s.fault)
}

func unavailable(path string, f fault) error {
	return &storage.Error{Op: "open", Name: path, Kind: storage.ErrUnavailable, Err: diagnosis.Error(f.text)}
}

// Check implements file.Mounts.
func (w *Watcher) Check(path string, write bool) error {
	switch r := w.rootOf(path); {
	case r == nil:
		return nil
	case write:
		return w.check(r, path, refusesWriter)
	default:
		return w.check(r, path, nil)
	}
}

// Await implements file.Mounts. Jobs block until the file root recovers or they are moved to another node. API calls
// get an error instead, so that the client can try another node.
func (w *Watcher) Await(ctx context.Context, path string, write bool) error {
	r := w.rootOf(path)
	if r == nil {
		for why := w.lacks(path); why != "" && actors.IsWork(ctx); why = w.lacks(path) {
			if retry.Sleep(ctx, interval) != nil {
				return unavailable(path, fault{lost, why})
			}
		}
		return nil
	}
	var test writeTest
	if write {
		if strings.HasPrefix(filepath.Base(path), MarkerPrefix) {
			return disk.Invalid("write", path, "name is reserved for file root markers")
		}
		test = deniesAccess
	}
	if !actors.IsWork(ctx) {
		return r.unlessFrozen(ctx, func() error { return w.check(r, path, test) })
	}
	for {
		err := w.check(r, path, test)
		if err == nil || !r.awaitState(ctx, func(s *state) bool { return !w.blocks(s, write) }) {
			return err
		}
	}
}

// Responds returns an error if accessing any root would hang.
func (w *Watcher) Responds(ctx context.Context) error {
	for _, r := range w.roots {
		err := r.unlessFrozen(ctx, func() error {
			_ = w.check(r, r.path, nil) // other faults do not cause hangs
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// unlessFrozen calls work and returns its result, but gives up with an error as soon as the file root is found to be
// hung.
func (r *root) unlessFrozen(ctx context.Context, work func() error) error {
	done := panics.Start(ctx, work)
	for {
		s := r.state.Load()
		if s.condition == frozen {
			return unavailable(r.path, s.fault)
		}
		select {
		case err := <-done:
			return err
		case <-s.replaced:
		}
	}
}

// Why describes the file root fault that blocks a transfer, or returns "". It does not block.
func (w *Watcher) Why(spec *request.Spec) string {
	return cmp.Or(w.why(spec.Destination, true), w.why(spec.Source, spec.RemoveSource))
}

func (w *Watcher) why(end place.End, write bool) string {
	if len(w.roots)+len(*w.lacked.Load()) == 0 || !end.Scheme().IsLocal() {
		return ""
	}
	r := w.rootOf(end.Path())
	if r == nil {
		return w.lacks(end.Path())
	}
	if s := r.state.Load(); w.blocks(s, write) {
		return s.text
	}
	return ""
}

// Diagnose checks a root without modifying it. The Watcher must be loaded but not started. It returns an error if the
// root is unreadable or does not match its stored identity, if there is one.
func (w *Watcher) Diagnose(ctx context.Context, path string) (isReadOnly bool, err error) {
	r := w.rootOf(path)
	panics.Go(ctx, func() { w.look(r) })
	r.awaitState(ctx, func(s *state) bool { return s.condition != unchecked })
	if s := r.state.Load(); s.condition > readOnly && (s.ID != "" || s.condition == frozen) {
		return false, errors.New(s.text)
	}
	return disk.IsReadOnly(path), nil
}
