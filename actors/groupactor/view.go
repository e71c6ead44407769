package groupactor

import (
	"godwit/actors/record"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/namespace"
)

// maxOrderShown is the maximum number of members listed in Order.
const maxOrderShown = 1000

// publicState returns the user-visible state of the group.
func (g *groupActor) publicState() *clusterpb.GroupState {
	body := &recordpb.Group{}
	record.EncodeGroup(body, &g.state)
	body.Places = nil
	out := &clusterpb.GroupState{Group: body, Etag: g.ETag(), Total: int32(g.members.Len())}
	counts := g.members.Count()
	out.Running = int32(counts[group.Running])
	out.Paused = int32(counts[group.Paused])
	out.Queued = int32(counts[group.Waiting] + counts[group.Delayed])
	out.Order = g.members.Order(g.state, maxOrderShown)
	return out
}

func groupNotFound(name string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.GroupNotFound,
		Op:      "find group",
		Subject: name,
		Message: "no such transfer group: " + namespace.Plain(name),
	}
}

func staleGroup(name string) *errcode.Error {
	return &errcode.Error{
		Code:    errcode.Stale,
		Op:      "change group",
		Subject: name,
		Field:   "etag",
		Message: "group was modified since this etag was read; get the group again",
	}
}
