package record

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// EncodeTask writes a task's state to a record body. Unknown fields are preserved.
func EncodeTask(b *recordpb.Task, s *task.State, sealer Sealer) error {
	EncodePublicTask(b, s)
	b.Target = storedTarget(&s.Spec)
	if len(b.Sealed) > 0 && s.Spec.Expires.IsZero() == (b.Expires == nil) {
		return nil // Sealed is cleared whenever the task changes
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

// EncodePublicTask is like EncodeTask, but omits secrets.
func EncodePublicTask(b *recordpb.Task, s *task.State) {
	taskFields.Encode(b, s)
	b.Kind = string(s.Spec.Kind)
	b.Target = s.Spec.Target()
	for i, a := range s.History {
		if a.HasExit {
			b.History[i].ExitCode = new(int32(a.Exit))
		}
	}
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
	s := taskFields.Value(b)
	s.Spec = *openTaskSpec(b.GetKind(), b.GetTarget())
	for i, a := range b.GetHistory() {
		s.History[i].Exit = int(a.GetExitCode())
		s.History[i].HasExit = a.ExitCode != nil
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
