package syncactor

import (
	"context"

	"godwit/internal/caller"
	"godwit/storage/backend"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/remote"
)

// In this file, the parameter changed is either nil or the pending new settings for a remote in ctx's namespace.

// CheckRemoteChange rejects a change to a remote that would make two syncs delete files in the same location.
func (s *Requests) CheckRemoteChange(ctx context.Context, changed *remote.Remote) error {
	all, err := s.all(ctx)
	if err != nil {
		return err
	}
	for _, state := range all {
		spec := &state.Spec
		if !spec.Deletes() || spec.Template.Destination.Account.Remote != changed.Name {
			continue
		}
		conflicting, err := s.findConflict(ctx, spec, changed, all)
		if err != nil {
			return err
		}
		if conflicting != "" {
			return errcode.Errorf(errcode.State, "syncs %s and %s would delete files in the same destination; remove one or turn off its --delete",
				namespace.Plain(spec.Name), namespace.Plain(conflicting))
		}
		if err := s.checkOtherNamespaces(ctx, spec, changed); err != nil {
			return errcode.Errorf(err.Code, "cannot change the destination of sync %s: %s", namespace.Plain(spec.Name), err.Message)
		}
	}
	return nil
}

// checkOtherNamespaces rejects a sync that would delete files in the same location as a sync in another namespace. Its
// errors reveal nothing else about that namespace.
func (s *Requests) checkOtherNamespaces(ctx context.Context, spec *plan.Spec, changed *remote.Remote) *errcode.Error {
	if s.Namespaces == nil || !spec.Deletes() || spec.Template.Destination.Scheme().IsLocal() { // namespaces never share a local folder
		return nil
	}
	for _, other := range s.Namespaces.All() {
		if other.Name == namespace.Of(spec.Name) {
			continue
		}
		var conflicting string
		all, err := s.all(caller.WithNamespace(ctx, other.Name))
		if err == nil {
			conflicting, err = s.findConflict(ctx, spec, changed, all)
		}
		switch {
		case err != nil:
			return errcode.Errorf(backend.AsError(err).Code, "cannot check for conflicting syncs in other namespaces; try again")
		case conflicting != "":
			return errcode.Errorf(errcode.State, "a sync in another namespace also deletes files in this destination; "+
				"omit --delete, choose another folder, or contact an operator")
		}
	}
	return nil
}

// findConflict returns the name of another sync that deletes files in the same location as spec, or "". Syncs that log
// in as different users do not conflict, because the same URL may map to different folders.
func (s *Requests) findConflict(ctx context.Context, spec *plan.Spec, changed *remote.Remote, among []*syncs.State) (string, error) {
	own, user, err := s.locate(ctx, spec, changed)
	if err != nil {
		return "", err
	}
	for _, state := range among {
		if !state.Spec.Deletes() || state.Spec.Name == spec.Name {
			continue
		}
		other, otherUser, err := s.locate(ctx, &state.Spec, changed)
		if err != nil {
			return "", err
		}
		if own.SharesDestination(other) && user == otherUser {
			return other.Name, nil
		}
	}
	return "", nil
}

// locate returns the settings that a sync's next run would use, and its user name at the destination. If the remotes'
// current settings cannot be applied, the sync's own settings are returned.
func (s *Requests) locate(ctx context.Context, spec *plan.Spec, changed *remote.Remote) (_ *plan.Spec, user string, _ error) {
	remotes, err := readRemotes(ctx, s.Stores, spec)
	if err != nil && backend.AsError(err).Code.Retryable() {
		return nil, "", err
	}
	sameNamespace := namespace.Of(spec.Name) == caller.Namespace(ctx)
	if changed != nil && sameNamespace && spec.Template.Destination.Account.Remote == changed.Name {
		remotes.Destination = changed
	}
	if next, refusal := spec.Follow(remotes); refusal == nil {
		spec = next
	}
	return spec, remotes.Users(&spec.Template).Destination, nil
}
