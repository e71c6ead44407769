package translate

import (
	"cmp"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// This file converts the auxiliary parts of a transfer, such as its resolver and notifications, to API messages.

// fillAfter sets the attention, history, notification and webhook fields of m, and its extra endpoints. It never
// includes webhook secrets.
func fillAfter(m *pb.Transfer, st *transfer.State) {
	spec := &st.Spec
	m.Notifications = fromNotifications(spec.Notifications)
	m.AttentionDeadline = moment(cmp.Or(st.GivesUpAt(), st.AttentionDeadline))
	m.AttemptHistory = attempts(namespace.Of(spec.ID), st.History)
	if !spec.BodySource.IsZero() {
		m.BodySource = RedactedEndpoint(spec.BodySource.URL())
	}
	if !spec.ContinueFrom.IsZero() {
		m.ContinueFrom = &pb.Endpoint{Url: spec.ContinueFrom.URL()}
	}
	if spec.Stream {
		fillStream(m)
	}
	if spec.Webhook != nil {
		m.Webhook = &pb.Webhook{Url: place.RedactWebhook(spec.Webhook.URL)}
	}
	if spec.Resolver.URL != "" {
		m.Resolver = &pb.Webhook{Url: place.RedactWebhook(spec.Resolver.URL)}
	}
}

func attempts(ns string, in []transfer.Attempt) []*pb.Attempt {
	var out []*pb.Attempt
	for _, a := range in {
		m := &pb.Attempt{
			Time:       moment(a.Time),
			Url:        place.RedactLocation(a.URL),
			StatusCode: int32(a.Status),
			Offset:     a.Offset,
			Node:       a.Node,
		}
		if a.LaterBytes > 0 {
			m.LaterBytes = new(a.LaterBytes)
		}
		if a.EndReason != "" {
			m.EndTime = moment(a.Ended)
			m.EndReason = new(string(a.EndReason))
		}
		m.Error = ErrorIn(ns, a.Err)
		out = append(out, m)
	}
	return out
}
