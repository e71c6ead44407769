package translate

import (
	"cmp"

	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// ToGroupSpec converts and validates a requested group.
func ToGroupSpec(m *pb.Group) (group.Spec, *errcode.Error) {
	if m == nil {
		return group.Spec{}, Missing("group")
	}
	if e := refuseOutputOnly(m, "group", "paused", "create_time", "update_time", "etag", "members", "error"); e != nil {
		return group.Spec{}, e
	}
	if e := knownWord(m.GetBehavior(), "group.behavior"); e != nil {
		return group.Spec{}, e
	}
	spec := groupFields.Value(m)
	spec.Behavior = cmp.Or(spec.Behavior, group.Parallel)
	spec, e := group.Normalize(spec)
	return spec, GroupField(e)
}

// GroupField rewrites an error's field name to its path in a CreateGroup request.
func GroupField(e *errcode.Error) *errcode.Error {
	return fieldOf(e, (*pb.Group)(nil), "group", map[string]string{"id": "name"})
}

// ToGroupChange converts the requested changes, and validates them like the settings of a new group.
func ToGroupChange(m *pb.UpdateGroupRequest) (group.Change, *errcode.Error) {
	if e := knownWord(m.GetBehavior(), "behavior"); e != nil {
		return group.Change{}, e
	}
	change := group.Change{StrictOrder: m.StrictOrder, Timetable: m.Timetable}
	like := group.Spec{Name: "update", Timetable: m.GetTimetable()}
	if m.GetBehavior() != pb.Group_BEHAVIOR_UNSPECIFIED {
		like.Behavior = group.Behavior(m.GetBehavior().String())
		change.Behavior = &like.Behavior
	}
	if m.Limit != nil {
		like.Limit = int(m.GetLimit())
		change.Limit = &like.Limit
	}
	if _, e := group.Normalize(like); e != nil {
		return group.Change{}, e
	}
	return change, nil
}

// ToMove converts a request to move a group member to a new position.
func ToMove(m *pb.MoveTransferRequest) (group.Move, *errcode.Error) {
	if e := request.CheckID(m.GetId()); e != nil {
		return group.Move{}, e
	}
	move := group.Move{ID: m.GetId(), Where: group.Where(Word(m.GetWhere(), "")), Other: m.GetOther()}
	switch {
	case !Named(m.GetWhere()):
		return move, errcode.FieldErrorf(errcode.Enum, "where", "position must be FIRST, LAST, BEFORE, AFTER or PLAY_FROM_HERE")
	case move.Where != group.Before && move.Where != group.After:
		if move.Other != "" {
			return move, errcode.FieldErrorf(errcode.Field, "other",
				"a second transfer can only be specified with position BEFORE or AFTER")
		}
		return move, nil
	case move.Other == move.ID:
		return move, errcode.FieldErrorf(errcode.Members, "other", "cannot move a transfer before or after itself")
	}
	e := request.CheckID(move.Other)
	if e != nil {
		e.Field = "other"
	}
	return move, e
}

// ToGroup returns the API message for a group.
func ToGroup(g actors.Group) *pb.Group {
	spec := g.State.Spec
	if g.Err != nil {
		return &pb.Group{Name: namespace.Plain(spec.Name), Error: ErrorIn(namespace.Of(spec.Name), g.Err)}
	}
	m := groupFields.Message(&spec)
	m.Name = namespace.Plain(spec.Name)
	m.Paused = g.State.Paused
	m.CreateTime = moment(g.State.Created)
	m.UpdateTime = moment(g.State.Updated)
	m.Etag = g.ETag
	m.Members = &pb.GroupMembers{
		Total:   int32(g.Total),
		Running: int32(g.Running),
		Queued:  int32(g.Queued),
		Paused:  int32(g.Paused),
		Order:   namespace.PlainAll(g.Order),
	}
	return m
}
