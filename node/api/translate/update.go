package translate

import (
	"cmp"
	"net/textproto"

	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/link"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// ToUpdate converts an update request to a transfer event.
func ToUpdate(m *pb.UpdateTransferRequest) (transfer.Update, *errcode.Error) {
	ev := transfer.Update{
		Source:        m.Url,
		NameLater:     m.GetNameLater(),
		RateLimit:     m.LimitRate,
		RateSchedule:  m.GetLimitRateSchedule(),
		WhileAttached: m.WhileAttached,
		Group:         m.Group,
	}
	if m.GetGroup() != "" {
		if e := request.CheckGroupName(m.GetGroup(), "group"); e != nil {
			return ev, e
		}
	}
	if p := m.GetPriority(); p != pb.PriorityClass_PRIORITY_UNSPECIFIED {
		ev.Priority = new(request.Priority(p.String()))
	}
	if c := m.GetCostPolicy(); c != pb.CostClass_COST_POLICY_UNSPECIFIED {
		ev.Cost = new(request.CostPolicy(c.String()))
	}
	if m.GetStartTime() != nil {
		ev.Start = new(m.GetStartTime().AsTime())
	}
	if m.GetRetryFor() != nil {
		ev.RetryFor = new(m.GetRetryFor().AsDuration())
	}
	ev, e := normalUpdate(ev)
	if e != nil {
		return ev, e
	}
	if m.GetNetwork() != nil {
		network, e := toNetwork(m.GetNetwork())
		if e != nil {
			return ev, e
		}
		ev.Network = &network
	}
	if m.GetProxyVariables() != nil {
		variables, e := toNetwork(m.GetProxyVariables())
		if e != nil {
			return ev, e
		}
		ev.ProxyVariables = &variables
	}
	return headerChange(m, ev)
}

// headerChange adds the requested header changes to ev. They are validated together with the existing headers only when
// the update is applied.
func headerChange(m *pb.UpdateTransferRequest, ev transfer.Update) (transfer.Update, *errcode.Error) {
	set, e := place.NormalizeHeaders(ToHeaders(m.GetHeaders()))
	if e != nil {
		return ev, e
	}
	if ev.AppendHeaders, e = place.NormalizeHeaders(ToHeaders(m.GetAppendHeaders())); e != nil {
		e.Field = "appendHeaders"
		return ev, e
	}
	if m.GetReplaceHeaders() {
		ev.Headers = &set
	} else {
		ev.SetHeaders = set
	}
	for _, name := range m.GetRemoveHeaders() {
		if e := place.CheckHeaderName(name); e != nil {
			e.Field = "removeHeaders"
			return ev, e
		}
		ev.RemoveHeaders = append(ev.RemoveHeaders, textproto.CanonicalMIMEHeaderKey(name))
	}
	return ev, nil
}

// normalUpdate validates and normalizes the values in ev using the same rules as for a new transfer.
func normalUpdate(ev transfer.Update) (transfer.Update, *errcode.Error) {
	like := request.Spec{
		ID:          "update",
		Source:      place.EndAt("http://localhost/"),
		Destination: place.EndAt("file:///update"),
		Size:        content.UnknownSize,
	}
	if ev.Source != nil {
		url, e := place.NormalizeReplacement(*ev.Source, "url")
		if e != nil {
			return ev, e
		}
		ev.Source = &url
	}
	if ev.Priority != nil {
		like.Priority = *ev.Priority
	}
	if ev.Cost != nil {
		like.Cost = *ev.Cost
	}
	if ev.RateLimit != nil {
		like.RateLimit = *ev.RateLimit
	}
	if ev.RetryFor != nil {
		like.RetryFor = *ev.RetryFor
	}
	like.RateSchedule = ev.RateSchedule
	_, e := request.Normalize(like)
	return ev, cmp.Or(e, link.CheckSchedule(ev.RateSchedule))
}
