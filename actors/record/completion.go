package record

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/task"
)

// EncodeCompletion writes a completion group's state, except its members, to a record body. Unknown fields are
// preserved.
func EncodeCompletion(b *recordpb.CompletionGroup, s *completion.State, sealer Sealer) error {
	EncodePublicCompletion(b, s)
	b.Inherited = nil
	if len(s.Inherited) > 0 {
		for _, id := range retriedIDs(b) {
			b.Inherited = append(b.Inherited, s.Inherited[id])
		}
	}
	if s.Spec.Task == nil {
		b.Sealed = nil
		return nil
	}
	b.TaskTarget = storedTarget(s.Spec.Task)
	if len(b.Sealed) > 0 {
		return nil // the task is immutable
	}
	var err error
	b.Sealed, err = SealTask(s.Spec.Task, Address{KindCompletion, s.Spec.ID}.Key(), sealer)
	return err
}

// retriedIDs returns the IDs of the members that a retry group took over from the original group, in the same order as
// the record's Inherited field.
func retriedIDs(b *recordpb.CompletionGroup) []string {
	if len(b.GetAdopting()) > 0 {
		return b.GetAdopting()
	}
	return b.GetMembers()
}

// EncodePublicCompletion is like EncodeCompletion, but omits secrets.
func EncodePublicCompletion(b *recordpb.CompletionGroup, s *completion.State) {
	completionFields.Encode(b, s)
	if t := s.Spec.Task; t != nil {
		b.TaskKind = string(t.Kind)
		b.TaskTarget = t.Target()
	}
}

// memberPhases maps each value of the member_phases field to its phase.
var memberPhases = []transfer.Phase{"", transfer.PhaseCompleted, transfer.PhaseFailed, transfer.PhaseCanceled}

// EncodeMembers writes a closed group's members and their phases, sorted by ID.
func EncodeMembers(b *recordpb.CompletionGroup, s *completion.State) {
	b.Members = slices.Sorted(maps.Keys(s.Members))
	b.MemberPages = nil
	b.MemberPhases = nil
	b.Unsuccessful = nil
	b.SealedMembers = true
	for i, id := range b.Members {
		b.MemberPhases = append(b.MemberPhases, byte(slices.Index(memberPhases, s.Members[id])))
		if _, found := slices.BinarySearch(s.Unsuccessful, id); found {
			b.Unsuccessful = append(b.Unsuccessful, uint32(i))
		}
	}
}

// DecodeCompletion is the inverse of EncodeCompletion.
func DecodeCompletion(b *recordpb.CompletionGroup, sealer Sealer) (completion.State, error) {
	s := DecodePublicCompletion(b)
	if ids := retriedIDs(b); len(ids) > 0 && len(ids) == len(b.GetInherited()) {
		s.Inherited = map[string]bool{}
		for i, id := range ids {
			s.Inherited[id] = b.GetInherited()[i]
		}
	}
	if len(b.GetSealed()) > 0 {
		spec, err := OpenTask(b.GetSealed(), Address{KindCompletion, b.GetId()}.Key(), sealer)
		if err != nil {
			return s, err
		}
		s.Spec.Task = spec
	}
	return s, nil
}

// DecodePublicCompletion is the inverse of EncodePublicCompletion.
func DecodePublicCompletion(b *recordpb.CompletionGroup) completion.State {
	s := completionFields.Value(b)
	s.Members = make(map[string]transfer.Phase, len(b.GetMembers()))
	s.MembersUnread = len(b.GetMemberPages()) > 0
	phases := upgrade.MemberPhases(b)
	for i, id := range b.GetMembers() {
		s.Members[id] = ""
		if i < len(phases) && int(phases[i]) < len(memberPhases) {
			s.Members[id] = memberPhases[phases[i]]
		}
	}
	for _, i := range b.GetUnsuccessful() {
		if members := b.GetMembers(); int(i) < len(members) {
			s.Unsuccessful = append(s.Unsuccessful, members[i])
		}
	}
	if t := b.GetTaskKind(); t != "" {
		s.Spec.Task = openTaskSpec(t, b.GetTaskTarget())
	}
	return s
}

// SameCompletion reports whether two completion group specs are equal.
func SameCompletion(a, b *completion.Spec) bool {
	x := &recordpb.CompletionGroup{}
	y := &recordpb.CompletionGroup{}
	EncodePublicCompletion(x, &completion.State{Spec: *a})
	EncodePublicCompletion(y, &completion.State{Spec: *b})
	return proto.Equal(x, y) && sameTask(a.Task, b.Task)
}

// SealTask encrypts a task spec, binding the ciphertext to its record's key.
func SealTask(t *task.Spec, key string, sealer Sealer) ([]byte, error) {
	plain, err := proto.Marshal(encodeTaskSpec(t))
	if err != nil {
		return nil, fmt.Errorf("encode task for %s: %w", key, err)
	}
	return sealer.Seal(key, plain)
}

// OpenTask is the inverse of SealTask.
func OpenTask(sealed []byte, key string, sealer Sealer) (*task.Spec, error) {
	plain, err := sealer.Open(key, sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt task for %s (check that all nodes use the same secrets key): %w", key, err)
	}
	b := &recordpb.TaskSpec{}
	if err := proto.Unmarshal(upgrade.Sealed(plain), b); err != nil {
		return nil, errors.New("cannot decode task for " + key)
	}
	return decodeTaskSpec(b), nil
}

func encodeTaskSpec(t *task.Spec) *recordpb.TaskSpec {
	out := taskSpecFields.Message(t)
	if t.Template != nil {
		out.Template = encodeSpec(nil, t.Template)
		out.TemplateSecret = secretOfSpec(t.Template)
	}
	return out
}

func decodeTaskSpec(b *recordpb.TaskSpec) *task.Spec {
	out := &task.Spec{}
	taskSpecFields.Decode(out, b)
	if b.GetTemplate() != nil {
		out.Template = new(decodeSpec(b.GetTemplate(), b.GetTemplateSecret()))
	}
	return out
}

func sameTask(a, b *task.Spec) bool {
	if a == nil || b == nil {
		return a == b
	}
	if a.LacksSecret() {
		given := *a
		given.Secret = b.Secret
		a = &given
	}
	return proto.Equal(encodeTaskSpec(a), encodeTaskSpec(b))
}

// openTaskSpec builds a task spec from the fields that are stored unencrypted: the task's kind and its target.
func openTaskSpec(kind, target string) *task.Spec {
	t := &task.Spec{Kind: task.Kind(kind)}
	switch t.Kind {
	case task.Webhook:
		t.URL = target
	case task.Exec:
		t.Command = target
	case task.Notification:
		t.Channel = target
	}
	return t
}
