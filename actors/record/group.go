package record

import (
	"maps"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/group"
)

// EncodeGroup writes a state to a record body. Fields that this version does not know are kept.
func EncodeGroup(b *recordpb.Group, s *group.State) {
	b.Name = s.Spec.Name
	b.Behavior = string(s.Spec.Behavior)
	b.Limit = int32(s.Spec.Limit)
	b.StrictOrder = s.Spec.StrictOrder
	b.Labels = maps.Clone(s.Spec.Labels)
	b.Paused = s.Paused
	b.Places = maps.Clone(s.Positions)
	b.Timetable = s.Spec.Timetable
	b.Created = Timestamp(s.Created)
	b.Updated = Timestamp(s.Updated)
}

// DecodeGroup is the inverse of EncodeGroup.
func DecodeGroup(b *recordpb.Group) group.State {
	return group.State{
		Spec: group.Spec{
			Name:        b.GetName(),
			Behavior:    group.Behavior(b.GetBehavior()),
			Limit:       int(b.GetLimit()),
			StrictOrder: b.GetStrictOrder(),
			Timetable:   b.GetTimetable(),
			Labels:      maps.Clone(b.GetLabels()),
		},
		Paused:    b.GetPaused(),
		Positions: maps.Clone(b.GetPlaces()),
		Created:   FromTimestamp(b.GetCreated()),
		Updated:   FromTimestamp(b.GetUpdated()),
	}
}

// SameGroup reports whether two specs are the same.
func SameGroup(a, b *group.Spec) bool {
	x := &recordpb.Group{}
	y := &recordpb.Group{}
	EncodeGroup(x, &group.State{Spec: *a})
	EncodeGroup(y, &group.State{Spec: *b})
	return proto.Equal(x, y)
}
