package record

import (
	"cmp"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// View is a point-in-time copy of a transfer, as seen by callers and watchers. A View is not stored. The stored form is
// the [Transfer] record, into which the actor encodes its transfer.State. A View from a running actor may be newer than
// that record.
type View struct {
	State transfer.State
	// Node and Epoch identify the transfer's owner.
	Node  string
	Epoch uint64
	// Sequence is the number of times the record was written.
	Sequence uint64
	// ETag changes whenever the record changes.
	ETag string
	// InFlight is the number of bytes that are not stored or confirmed yet. OnWire is the total
	// number of bytes received or sent.
	InFlight, OnWire int64
	// Displaced is the ID of the transfer that was canceled so that this one could use its destination. It is set only
	// in the view returned by a create call.
	Displaced string
	// NotJoined indicates that the transfer already existed and is not a member of the completion group in its spec. It
	// is set only in the result of a create call.
	NotJoined bool
}

// Moment is a logical timestamp for ordering the views of a transfer. Views are ordered by owner epoch, then by write
// sequence number, then by bytes received.
type Moment struct {
	epoch, sequence uint64
	received        int64
	// updated is the time of the last write. ended is set if that write stored a terminal phase.
	updated time.Time
	ended   bool
}

// Moment returns the view's logical timestamp.
func (s *View) Moment() Moment {
	return Moment{s.Epoch, s.Sequence, max(s.OnWire, s.State.OnWire), s.State.Updated, s.State.Phase.Terminal()}
}

// Before reports whether m is older than o.
func (m Moment) Before(o Moment) bool {
	if m.ended && m.updated.After(o.updated) {
		return false // the counters are lower if the state store was rolled back
	}
	return cmp.Or(cmp.Compare(m.epoch, o.epoch), cmp.Compare(m.sequence, o.sequence), cmp.Compare(m.received, o.received)) < 0
}

// Unusable returns a placeholder view for a transfer whose record is invalid.
func Unusable(id string, why *errcode.Error) *View {
	return &View{State: transfer.State{
		Spec:  request.Spec{ID: id, Size: content.UnknownSize},
		Phase: transfer.PhaseFailed,
		Err:   why,
	}}
}
