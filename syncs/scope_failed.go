package syncs

import (
	"iter"
	"unicode/utf8"

	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// FailedPaths returns the paths that failed in the last run, so that only they are retried. The failed function yields
// a run's failed entries. FailedPaths returns an error if a full run is needed instead, for example because a deletion
// failed.
func (s *State) FailedPaths(failed func(*Run) iter.Seq2[[]plan.Entry, error]) ([]string, error) {
	if err := s.checkRetry(); err != nil {
		return nil, err
	}
	var list plan.List
	for entries, err := range failed(s.Last()) {
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			switch {
			case s.Spec.Delete != "" && e.Source == nil:
				return nil, s.needsWholeRun("a deletion failed")
			case !utf8.ValidString(e.Path) || plan.CheckPath(e.Path) != nil:
				return nil, s.needsWholeRun("a file with an invalid path cannot be retried individually")
			}
			list.Files = append(list.Files, e.Path)
		}
		if list.CheckSize("") != nil {
			return nil, s.needsWholeRun("too many files failed")
		}
	}
	if len(list.Files) == 0 {
		return nil, s.needsWholeRun("no files failed in the last run")
	}
	return list.Files, nil
}

func (s *State) checkRetry() *errcode.Error {
	name := namespace.Plain(s.Spec.Name)
	switch last := s.Last(); {
	case s.Draft:
		return NotFound(s.Spec.Name)
	case s.Paused:
		return errcode.Errorf(errcode.State, "the sync is paused; resume it first: godwit sync resume %s", name)
	case s.hasUnfinishedRun():
		return errcode.Errorf(errcode.State, "a run is still in progress; to watch it: godwit sync watch %s", name)
	case last == nil:
		return s.needsWholeRun("the sync has not run yet")
	case last.Status == StatusFailed || last.Status == StatusCanceled:
		return s.needsWholeRun("the last run did not process all files")
	case last.FolderErrorCount > 0:
		return s.needsWholeRun("one or more folders failed")
	}
	return nil
}

func (s *State) needsWholeRun(why string) *errcode.Error {
	return errcode.Errorf(errcode.State, "%s; run the whole sync: godwit sync run %s", why, namespace.Plain(s.Spec.Name))
}
