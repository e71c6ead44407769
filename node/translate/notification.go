package translate

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// logChannel is the channel that every node has.
const logChannel = "log"

// Names tell which names a node's configuration has for commands that tasks run and for
// channels of notifications; nil for none. The channel "log" is always there.
type Names struct {
	Commands, Channels func(name string) bool
}

// ToNotifications reads notifications; their texts are judged with what they
// belong to. Parent is where they stand in the request, as a JSON path.
func (n Names) ToNotifications(in []*pb.Notification, parent string) ([]request.Notification, *errcode.Error) {
	var out []request.Notification
	for i, m := range in {
		path := fmt.Sprintf("%s[%d]", parent, i)
		if channel := m.GetChannel(); channel != logChannel && (n.Channels == nil || !n.Channels(channel)) {
			return nil, &errcode.Error{
				Code: errcode.Channel, Field: path + ".channel",
				Message: "the node's configuration has no such channel; the channel log always exists",
			}
		}
		ttl, e := toDuration(m.GetTtl(), path+".ttl")
		if e != nil {
			return nil, e
		}
		out = append(out, request.Notification{
			Channel: m.GetChannel(), Success: m.GetSuccess(), Failure: m.GetFailure(), Tag: m.GetTag(), TTL: ttl,
		})
	}
	return out, nil
}

// fromNotifications shows them.
func fromNotifications(in []request.Notification) []*pb.Notification {
	var out []*pb.Notification
	for _, n := range in {
		out = append(out, &pb.Notification{
			Channel: n.Channel, Success: n.Success, Failure: n.Failure, Tag: n.Tag, Ttl: span(n.TTL),
		})
	}
	return out
}

// toDuration is 0 for an absent duration. What does not fit is refused, because
// it would silently become the longest one there is.
func toDuration(m *durationpb.Duration, field string) (time.Duration, *errcode.Error) {
	if m == nil {
		return 0, nil
	}
	d := m.AsDuration()
	if m.CheckValid() != nil || durationpb.New(d).GetSeconds() != m.GetSeconds() {
		return 0, &errcode.Error{Code: errcode.Duration, Field: field, Message: "the duration is too long"}
	}
	return d, nil
}

// span is nil for no duration.
func span(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

// toTime is the zero time for an absent moment.
func toTime(m *timestamppb.Timestamp, field string) (time.Time, *errcode.Error) {
	switch {
	case m == nil:
		return time.Time{}, nil
	case m.CheckValid() != nil:
		return time.Time{}, &errcode.Error{Code: errcode.JSON, Field: field, Message: "must be a time as in RFC 3339"}
	}
	return m.AsTime(), nil
}
