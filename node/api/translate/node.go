package translate

import (
	"strings"

	"godwit/actors"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/link"
)

// ToNode returns the API message for a member.
func ToNode(n actors.NodeStatus) *pb.Node {
	m := &pb.Node{
		Name:        n.Name,
		State:       enumValue[pb.Node_State](pb.Node_State_value, string(n.State)),
		ApiAddr:     n.APIAddr,
		RemoteAddr:  n.RemoteAddr,
		GossipAddr:  n.GossipAddr,
		Epoch:       int64(n.Epoch),
		Shards:      int32(n.Shards),
		Transfers:   &pb.NodeTransfers{Running: int32(n.Running), Queued: int32(n.Queued)},
		Version:     n.Version,
		Rate:        n.Rate,
		RateHistory: ToRateHistory(n.History),
		StateTime:   moment(n.Since),
		Finishing:   n.Finishing,
	}
	if l := n.Load; l != nil {
		m.Load = &pb.NodeLoad{
			Slots:       int32(l.Slots),
			FreeSlots:   int32(l.Free()),
			Waiting:     int32(l.Waiting),
			WaitingHigh: int32(l.WaitingHigh),
		}
	}
	m.Cordoned = nonzero(n.Cordoned)
	if n.Impairment != "" && n.Serves() {
		m.Impairment = new(string(n.Impairment.Shown()))
	}
	m.Cause = nonzero(n.Trouble())
	switch {
	case n.Gone && n.Draining:
		m.Cause = new("process exited after a drain or shutdown")
	case n.Gone:
		m.Cause = new("process exited (connection refused); check the node's log and restart it")
	}
	if n.Serves() {
		m.Warnings = strings.Fields(n.Warnings)
		m.WarningDetails = n.WarningDetails
	}
	return m
}

// ToRateHistory returns the API message for past rates, or nil if nothing has moved.
func ToRateHistory(h actors.RateHistory) *pb.RateHistory {
	if h.Rates == nil {
		return nil
	}
	return &pb.RateHistory{EndTime: moment(h.End), Interval: span(h.Interval), Rates: h.Rates}
}

// ToLink returns the API message for a network link.
func ToLink(l actors.LinkStatus) *pb.Link {
	m := &pb.Link{
		Name:     l.Name,
		Class:    string(l.Class),
		Hosts:    l.Hosts,
		Price:    l.Price,
		DownRate: limit(l.Now.Down),
		UpRate:   limit(l.Now.Up),
	}
	if l.Budget.Limited() {
		m.Budget = &pb.LinkBudget{
			Bytes:     l.Budget.Bytes,
			UsedBytes: l.Used,
			StartTime: moment(l.Start),
			EndTime:   moment(l.End),
		}
	}
	for _, o := range l.Openings {
		m.Openings = append(m.Openings, &pb.LinkOpening{Time: moment(o.At), EndTime: moment(o.Until), By: o.By})
	}
	return m
}

// limit returns nil for an unlimited rate.
func limit(rate int64) *int64 {
	if rate == link.Unlimited {
		return nil
	}
	return &rate
}
