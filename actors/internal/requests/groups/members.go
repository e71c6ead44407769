package groups

import (
	"context"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file manages group membership.

// AddToCompletion adds transfers to an open group.
func (s *Requests) AddToCompletion(ctx context.Context, id string, transfers []string) (Completion, error) {
	if c, err := s.Completion(ctx, id); err != nil || c.State.Phase != completion.PhaseOpen {
		if err == nil {
			err = withFieldName(closed("add to completion group", id, id, c.State.Phase), "id")
		}
		return Completion{}, err
	}
	for _, member := range transfers {
		if err := s.AddMember(ctx, id, member); err != nil {
			return Completion{}, err
		}
	}
	return s.Completion(ctx, id)
}

// AddMember sets the group in an existing transfer's record and adds the transfer to the group. If the group rejects
// the transfer, the record change is reverted.
func (s *Requests) AddMember(ctx context.Context, id, member string) error {
	before, err := SetGroup(ctx, s.cluster, id, member)
	if err != nil {
		return err
	}
	if refused := Join(ctx, s.cluster, id, member); refused != nil {
		if refused.Code.Class() == errcode.Refused {
			_, _ = s.cluster.Command(ctx, member, transfer.Update{CompletionGroup: &before.Spec.CompletionGroup}, "")
		}
		return refused
	}
	// If the transfer has already finished, tell the group now. The group ignored any report that was sent before the
	// transfer became a member.
	view, err := s.cluster.Get(ctx, member)
	if err == nil && view.State.Phase.Terminal() {
		_ = ReportMember(ctx, s.cluster, id, member, view.State.Phase) // on error, enabling the group rechecks all members
	}
	return err
}

// SetGroup sets the completion group in a transfer's record, unless another group is still waiting for that transfer.
// It returns the transfer's state before the change, even on error, or nil if the state could not be read.
func SetGroup(ctx context.Context, through entity.Requester, id, member string) (*transfer.State, error) {
	res, err := through.Request(ctx, &message.Get{ID: member})
	if err != nil {
		return nil, err
	}
	t := &res.View.State
	if t.Spec.CompletionGroup == id {
		return t, nil
	}
	g, err := lookUp(ctx, through, t.Spec.CompletionGroup, member)
	if g.HasMember(member) && g.Phase.Undecided() {
		err = undecidedError("add to completion group", t)
	}
	if err != nil {
		return t, withFieldName(err, "completionGroup")
	}
	_, err = through.Request(ctx, &message.Command{ID: member, Event: transfer.Update{CompletionGroup: &id}})
	return t, err
}

// CheckNew verifies, before a new transfer is written, that its groups would accept it.
func CheckNew(ctx context.Context, s *Requests, spec *request.Spec) error {
	if spec.Group != "" {
		if err := s.ensureGroup(ctx, spec.Group); err != nil {
			return withFieldName(err, "group")
		}
	}
	if spec.CompletionGroup == "" {
		return nil
	}
	var res clusterpb.CompletionState
	err := s.ask(ctx, completionAt(spec.CompletionGroup), message.OpExists, &res)
	if err == nil && completion.Phase(res.GetGroup().GetPhase()) != completion.PhaseOpen {
		err = closed("create transfer", spec.ID, spec.CompletionGroup, completion.Phase(res.GetGroup().GetPhase()))
	}
	if err == nil {
		return nil
	}
	// The transfer may already exist, in which case this request is a retry.
	if _, missing := s.cluster.Get(ctx, spec.ID); missing == nil {
		return nil
	}
	return withFieldName(err, "completionGroup")
}

// MustJoin reports whether an existing transfer still has to join the completion group named in its spec, usually
// because the group was replaced. It returns an error if that group is closed to new members.
func MustJoin(ctx context.Context, s *Requests, spec *request.Spec) (bool, error) {
	switch g, err := lookUp(ctx, s.cluster, spec.CompletionGroup, spec.ID); {
	case g.Phase == "", g.HasMember(spec.ID):
		return false, err
	case g.Phase != completion.PhaseOpen:
		return false, withFieldName(closed("create transfer", spec.ID, spec.CompletionGroup, g.Phase), "completionGroup")
	}
	return true, nil
}

// lookUp returns a completion group's phase, error, creation time and task, and whether member belongs to it. The state
// is zero if the group does not exist.
func lookUp(ctx context.Context, through entity.Requester, id, member string) (completion.State, error) {
	if id == "" {
		return completion.State{}, nil
	}
	var res clusterpb.CompletionState
	switch err := askLoaded(ctx, through, id, message.OpExists, member, &res); {
	case err == nil:
		return record.DecodePublicCompletion(res.GetGroup()), nil
	case err.Code != errcode.CompletionNotFound:
		return completion.State{}, err
	}
	return completion.State{}, nil
}

// undecidedError returns the error for an attempt to remove a transfer that its completion group still needs, because
// the group has not triggered its task yet.
func undecidedError(op string, t *transfer.State) error {
	return &errcode.Error{
		Code:    errcode.State,
		Op:      op,
		Subject: t.Spec.ID,
		Message: "completion group " + t.Spec.CompletionGroup + " contains this transfer and has not triggered its task yet",
	}
}

// closed returns the error for joining a closed group.
func closed(op, subject, id string, phase completion.Phase) *errcode.Error {
	e := &errcode.Error{
		Code:    errcode.CompletionEnabled,
		Op:      op,
		Subject: subject,
		Message: "completion group " + id + " is already enabled and cannot accept new transfers",
	}
	if phase.Ended() {
		e.Message = "completion group " + id + " has already finished; replace it with 'godwit completion create " + id + " --again'"
	}
	return e
}

func withFieldName(err error, field string) error {
	e := *backend.AsError(err)
	e.Field = field
	return &e
}
