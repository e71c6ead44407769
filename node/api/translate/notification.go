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

// logChannel is the built-in notification channel.
const logChannel = "log"

// Names checks task command and notification channel names against the node's configuration. A nil function means that
// there are none. The channel "log" always exists.
type Names struct {
	Commands, Channels func(name string) bool
}

// ToNotifications converts notifications. Their texts are validated later, together with the object that they belong
// to. parent is their JSON path in the request.
func (n Names) ToNotifications(in []*pb.Notification, parent string) ([]request.Notification, *errcode.Error) {
	var out []request.Notification
	for i, m := range in {
		path := fmt.Sprintf("%s[%d]", parent, i)
		if channel := m.GetChannel(); channel != logChannel && (n.Channels == nil || !n.Channels(channel)) {
			return nil, errcode.FieldErrorf(errcode.Channel, path+".channel",
				"channel not found in the node configuration; use a configured channel or the built-in log channel")
		}
		if e := checkValues(m, path); e != nil {
			return nil, e
		}
		out = append(out, notificationFields.Value(m))
	}
	return out, nil
}

// fromNotifications returns the API messages for notifications.
func fromNotifications(in []request.Notification) []*pb.Notification {
	var out []*pb.Notification
	for _, n := range in {
		out = append(out, notificationFields.Message(&n))
	}
	return out
}

// toDuration converts a duration, returning 0 if it is absent. It rejects a duration that overflows, because it would
// silently become the maximum duration.
func toDuration(m *durationpb.Duration, field string) (time.Duration, *errcode.Error) {
	if m == nil {
		return 0, nil
	}
	d := m.AsDuration()
	if m.CheckValid() != nil || durationpb.New(d).GetSeconds() != m.GetSeconds() {
		return 0, &errcode.Error{Code: errcode.Duration, Field: field, Message: "duration is too long"}
	}
	return d, nil
}

// span returns the message for a duration, or nil if it is zero.
func span(d time.Duration) *durationpb.Duration {
	if d == 0 {
		return nil
	}
	return durationpb.New(d)
}

// toTime returns the zero time for an absent timestamp.
func toTime(m *timestamppb.Timestamp, field string) (time.Time, *errcode.Error) {
	switch {
	case m == nil:
		return time.Time{}, nil
	case m.CheckValid() != nil:
		return time.Time{}, &errcode.Error{Code: errcode.JSON, Field: field, Message: "must be an RFC 3339 timestamp"}
	}
	return m.AsTime(), nil
}
