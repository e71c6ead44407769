package upgrade

import (
	"path"
	"slices"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/completion"
)

// Members returns the body of a completion group's record with its members listed. Release 0.1.0 stores each member of
// an open group as a marker, which is a record named after the member. list returns the next pageSize keys in the
// group's folder of members. It is called only for such a group, until the group's record is written again.
func Members(body []byte, pageSize int, list func(after string) ([]string, error)) ([]byte, error) {
	b := &recordpb.CompletionGroup{}
	isDamaged := proto.Unmarshal(body, b) != nil // the caller finds that out too
	if isDamaged || b.GetSealedMembers() || !completion.Phase(b.GetPhase()).Undecided() {
		return body, nil
	}
	for after := ""; ; {
		keys, err := list(after)
		if err != nil {
			return nil, err
		}
		for _, after = range keys {
			b.Members = append(b.Members, path.Base(after))
		}
		if len(keys) < pageSize {
			b.SealedMembers = true
			return proto.Marshal(b)
		}
	}
}

// The values of CompletionGroup.member_phases.
const (
	unfinished = iota
	completed
	failed
	canceled
)

// MemberPhases returns the field member_phases of a completion group. Releases before 0.9.0 store only which members
// were unsuccessful. If some of these failed and others were canceled, all count as failed.
func MemberPhases(b *recordpb.CompletionGroup) []byte {
	if len(b.GetMemberPhases()) > 0 || completion.Phase(b.GetPhase()).Undecided() {
		return b.GetMemberPhases()
	}
	var unsuccessful byte = failed
	switch {
	case int(b.GetFailed()+b.GetCanceled()) < len(b.GetUnsuccessful()): // the quorum was reached early
		unsuccessful = unfinished
	case b.GetFailed() == 0:
		unsuccessful = canceled
	}
	phases := slices.Repeat([]byte{completed}, len(b.GetMembers()))
	for _, i := range b.GetUnsuccessful() {
		if int(i) < len(phases) {
			phases[i] = unsuccessful
		}
	}
	return phases
}
