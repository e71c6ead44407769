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

// Members of groups.

// AddToCompletion adds transfers to an open group.
func (s *Requests) AddToCompletion(ctx context.Context, id string, transfers []string) (Completion, error) {
	if c, err := s.Completion(ctx, id); err != nil || c.State.Phase != completion.PhaseOpen {
		if err == nil {
			err = withFieldName(closed("add to completion group", id, id, c.State.Phase), "id")
		}
		return Completion{}, err
	}
	for _, member := range transfers {
		if err := s.addMember(ctx, id, member); err != nil {
			return Completion{}, err
		}
	}
	return s.Completion(ctx, id)
}

// addMember sets the group in the transfer's record, and adds the transfer to the group. If the
// group refuses, the transfer leaves the group again.
func (s *Requests) addMember(ctx context.Context, id, member string) error {
	snap, err := s.cluster.Get(ctx, member)
	if err != nil {
		return err
	}
	if err := s.mayJoin(ctx, &snap.State, id); err != nil {
		return err
	}
	if _, err := s.cluster.Command(ctx, member, transfer.Update{CompletionGroup: &id}, ""); err != nil {
		return err
	}
	refused := Join(ctx, s.cluster, id, member)
	if refused == nil {
		return nil
	}
	if refused.Code.Class() == errcode.Refused {
		none := ""
		_, _ = s.cluster.Command(ctx, member, transfer.Update{CompletionGroup: &none}, "")
	}
	return refused
}

// CheckNew refuses a new transfer whose groups would refuse it, before anything is written.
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
	err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: spec.CompletionGroup}, message.OpExists, &clusterpb.Empty{}, &res)
	if err == nil && completion.Phase(res.GetGroup().GetPhase()) != completion.PhaseOpen {
		err = closed("create transfer", spec.ID, spec.CompletionGroup, completion.Phase(res.GetGroup().GetPhase()))
	}
	if err == nil {
		return nil
	}
	// The transfer may already exist, in which case this request is a repetition.
	if _, missing := s.cluster.Get(ctx, spec.ID); missing == nil {
		return nil
	}
	return withFieldName(err, "completionGroup")
}

// Rejoin adds an ended transfer to its completion group again, if the group was replaced since.
func Rejoin(ctx context.Context, s *Requests, t *transfer.State) error {
	if t.Spec.CompletionGroup == "" || !t.Phase.Terminal() {
		return nil
	}
	err := Join(ctx, s.cluster, t.Spec.CompletionGroup, t.Spec.ID)
	if err == nil || err.Code == errcode.CompletionNotFound {
		return nil
	}
	return withFieldName(err, "completionGroup")
}

// mayJoin returns an error if the transfer is a member of a completion group that has not decided
// its outcome yet.
func (s *Requests) mayJoin(ctx context.Context, t *transfer.State, id string) error {
	if t.Spec.CompletionGroup == id {
		return nil
	}
	err := s.decided(ctx, t, "add to completion group")
	if err == nil {
		return nil
	}
	return withFieldName(err, "completionGroup")
}

// CheckPurge refuses to delete a transfer that its group still needs.
func CheckPurge(ctx context.Context, s *Requests, id string) error {
	snap, err := s.cluster.Get(ctx, id)
	if err != nil {
		return err
	}
	return s.decided(ctx, &snap.State, "delete")
}

// decided returns an error while the transfer's completion group has not decided.
func (s *Requests) decided(ctx context.Context, t *transfer.State, op string) error {
	id := t.Spec.CompletionGroup
	if id == "" {
		return nil
	}
	var res clusterpb.CompletionState
	err := entity.Ask(ctx, s.cluster, record.Address{Kind: record.KindCompletion, ID: id}, message.OpExists, &clusterpb.MemberCall{Id: t.Spec.ID}, &res)
	switch phase := completion.Phase(res.GetGroup().GetPhase()); {
	case err != nil && backend.AsError(err).Code == errcode.CompletionNotFound:
		return nil
	case err != nil:
		return err
	case phase.Ended() || phase == completion.PhaseTriggered, len(res.GetGroup().GetMembers()) == 0:
		return nil
	}
	return &errcode.Error{
		Code:    errcode.State,
		Op:      op,
		Subject: t.Spec.ID,
		Message: "completion group " + id + " includes the transfer and has not triggered its task yet",
	}
}

// closed returns the error for joining a closed group.
func closed(op, subject, id string, phase completion.Phase) *errcode.Error {
	e := &errcode.Error{
		Code:    errcode.CompletionEnabled,
		Op:      op,
		Subject: subject,
		Message: "completion group " + id + " is enabled and accepts no more members",
	}
	if phase.Ended() {
		e.Message = "completion group " + id + " has ended; replace it with 'godwit completion create " + id + " --again'"
	}
	return e
}

func withFieldName(err error, field string) error {
	e := *backend.AsError(err)
	e.Field = field
	return &e
}
