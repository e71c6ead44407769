package record

import (
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/group"
)

// EncodeGroup writes a state to a record body. Fields that this version does not know are kept.
func EncodeGroup(b *recordpb.Group, s *group.State) { groupFields.Encode(b, s) }

// DecodeGroup is the inverse of EncodeGroup.
func DecodeGroup(b *recordpb.Group) group.State { return groupFields.Value(b) }

// SameGroup reports whether two specs are the same.
func SameGroup(a, b *group.Spec) bool {
	x := &recordpb.Group{}
	y := &recordpb.Group{}
	EncodeGroup(x, &group.State{Spec: *a})
	EncodeGroup(y, &group.State{Spec: *b})
	return proto.Equal(x, y)
}
