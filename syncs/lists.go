package syncs

import (
	"slices"

	"godwit/syncs/plan"
)

// LongLists returns the path lists that are stored outside the sync's record, keyed by name. Lists that are not loaded
// yet are empty.
func (s *State) LongLists() map[string]plan.List {
	lists := map[string]plan.List{}
	specs, scopes := s.listHolders()
	for _, spec := range specs {
		lists[spec.LongList.Name] = plan.List{Files: spec.Filter.Files, Checksums: spec.Checksums}
	}
	for _, scope := range scopes {
		lists[scope.LongList] = plan.List{Files: scope.Files}
	}
	return lists
}

// SetLongLists fills in the separately stored path lists after the state has been decoded from a record. The keys are
// the same as in [State.LongLists].
func (s *State) SetLongLists(lists map[string]plan.List) {
	specs, scopes := s.listHolders()
	for _, spec := range specs {
		list := lists[spec.LongList.Name]
		spec.Filter.Files = list.Files
		spec.Checksums = list.Checksums
	}
	for _, scope := range scopes {
		scope.Files = lists[scope.LongList].Files
	}
}

// listHolders returns the specs and scopes whose list of paths is too long for the sync's record and is stored
// separately. It omits those that no longer need their list.
func (s *State) listHolders() ([]*plan.Spec, []*Scope) {
	specs := []*plan.Spec{&s.Spec}
	scopes := []*Scope{&s.QueuedScope}
	if run := s.Last(); run != nil {
		scopes = append(scopes, &run.Scope)
	}
	if s.Previewing() { // a finished preview's report needs no list
		specs = append(specs, &s.Preview.Spec)
		scopes = append(scopes, &s.Preview.Run.Scope)
	}
	specs = slices.DeleteFunc(specs, func(spec *plan.Spec) bool { return spec.LongList.Name == "" })
	scopes = slices.DeleteFunc(scopes, func(scope *Scope) bool { return scope.LongList == "" })
	return specs, scopes
}

// AwaitsRequest reports whether the sync is idle and only a request can start another run.
func (s *Sync) AwaitsRequest() bool {
	if s.Spec.HasSchedule() || s.Queued {
		return false
	}
	return s.Active() == nil && !s.Previewing() && !s.Work.Announce
}
