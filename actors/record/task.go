package record

import (
	"slices"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// EncodeTask writes a state to a record body. Fields that this version does not know are kept.
func EncodeTask(b *recordpb.Task, s *task.State, sealer Sealer) error {
	EncodePublicTask(b, s)
	b.Target = storedTarget(&s.Spec)
	b.MinFormat = TaskFormat(&s.Spec)
	if s.HasEventData() && !s.OfSync() {
		b.MinFormat = formatStreams
	}
	if len(b.Sealed) > 0 && s.Spec.Expires.IsZero() == (b.Expires == nil) {
		return nil // a change of the task removes it
	}
	b.Expires = Timestamp(s.Spec.Expires)
	var err error
	b.Sealed, err = SealTask(&s.Spec, Address{KindTask, s.ID}.Key(), sealer)
	return err
}

// storedTarget returns the part of a task's target that is stored unencrypted. The path of a
// webhook URL is stored only in the sealed spec, because the path may contain a secret that cannot
// be recognized as one.
func storedTarget(t *task.Spec) string {
	if t.Kind == task.Webhook {
		return place.OriginOf(t.Target())
	}
	return t.Target()
}

// EncodePublicTask is EncodeTask without secrets.
func EncodePublicTask(b *recordpb.Task, s *task.State) {
	b.Id = s.ID
	b.Phase = string(s.Phase)
	b.Kind = string(s.Spec.Kind)
	b.Target = s.Spec.Target()
	b.CompletionGroup = s.CompletionGroup
	b.Transfer = s.Transfer
	b.Attempts = int32(s.Attempts)
	b.Planned = int32(s.Planned)
	b.History = make([]*recordpb.TaskAttempt, len(s.History))
	for i, a := range s.History {
		b.History[i] = &recordpb.TaskAttempt{
			Start:  Timestamp(a.Start),
			End:    Timestamp(a.End),
			Node:   a.Node,
			Status: int32(a.Status),
			Output: a.Output,
			Error:  EncodeError(a.Err),
		}
		exit := int32(a.Exit)
		if a.HasExit {
			b.History[i].ExitCode = &exit
		}
	}
	b.NotBefore = Timestamp(s.NotBefore)
	b.Created = Timestamp(s.Created)
	b.Updated = Timestamp(s.Updated)
	b.Finished = Timestamp(s.Finished)
	b.Error = EncodeError(s.Err)
	b.Submitted = slices.Clone(s.Submitted)
}

// DecodeTask is the inverse of EncodeTask.
func DecodeTask(b *recordpb.Task, sealer Sealer) (task.State, error) {
	s := DecodePublicTask(b)
	spec, err := OpenTask(b.GetSealed(), Address{KindTask, b.GetId()}.Key(), sealer)
	if err != nil {
		return s, err
	}
	s.Spec = *spec
	return s, nil
}

// DecodePublicTask is the inverse of EncodePublicTask.
func DecodePublicTask(b *recordpb.Task) task.State {
	s := task.State{
		ID:              b.GetId(),
		Spec:            *openTaskSpec(b.GetKind(), b.GetTarget()),
		Phase:           task.Phase(b.GetPhase()),
		CompletionGroup: b.GetCompletionGroup(),
		Transfer:        b.GetTransfer(),
		Attempts:        int(b.GetAttempts()),
		Planned:         int(b.GetPlanned()),
		NotBefore:       FromTimestamp(b.GetNotBefore()),
		Created:         FromTimestamp(b.GetCreated()),
		Updated:         FromTimestamp(b.GetUpdated()),
		Finished:        FromTimestamp(b.GetFinished()),
		Err:             DecodeError(b.GetError()),
		Submitted:       slices.Clone(b.GetSubmitted()),
	}
	for _, a := range b.GetHistory() {
		s.History = append(s.History, task.Attempt{
			Start:   FromTimestamp(a.GetStart()),
			End:     FromTimestamp(a.GetEnd()),
			Node:    a.GetNode(),
			Status:  int(a.GetStatus()),
			Exit:    int(a.GetExitCode()),
			HasExit: a.ExitCode != nil,
			Output:  a.GetOutput(),
			Err:     DecodeError(a.GetError()),
		})
	}
	return s
}

func encodeReceiver(r *request.Receiver) *recordpb.TaskSpec {
	if r == nil {
		return nil
	}
	spec := task.Calling(r)
	return encodeTaskSpec(&spec)
}

func decodeReceiver(b *recordpb.TaskSpec) *request.Receiver {
	if b == nil {
		return nil
	}
	return decodeTaskSpec(b).Receiver()
}
