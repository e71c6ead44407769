package record

import (
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/group"
)

// EncodeGroup writes a transfer group's state to a record body. Unknown fields are preserved.
func EncodeGroup(b *recordpb.Group, s *group.State) { groupFields.Encode(b, s) }

// DecodeGroup is the inverse of EncodeGroup.
func DecodeGroup(b *recordpb.Group) group.State { return groupFields.Value(b) }

// SameGroup reports whether two transfer group specs are equal.
func SameGroup(a, b *group.Spec) bool {
	return proto.Equal(groupFields.Message(&group.State{Spec: *a}), groupFields.Message(&group.State{Spec: *b}))
}
