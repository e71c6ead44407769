package record

import (
	"cmp"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// View is a copy of a transfer at one time, as callers and watchers see it. A Snapshot is not stored. The
// stored form is the [Transfer] record, into which the actor encodes its transfer.State. A Snapshot from a
// running actor may be newer than that record.
type View struct {
	State transfer.State
	// Node and Epoch identify the transfer's owner.
	Node  string
	Epoch uint64
	// Sequence counts the writes of the record.
	Sequence uint64
	// ETag changes with every change of the record.
	ETag string
	// InFlight is the number of bytes that are not stored or confirmed yet. OnWire is the total
	// number of bytes received or sent.
	InFlight, OnWire int64
	// Displaced is the transfer that was canceled for this one. Only the snapshot that its creator gets has it.
	Displaced string
	// NotJoined means that the transfer already existed, and is not a member of the completion group in its spec. Only
	// the result of a create call has it.
	NotJoined bool
}

// Moment orders snapshots of one transfer: by owner, by writes of the record, and by received
// bytes.
type Moment struct {
	epoch, sequence uint64
	received        int64
	// updated is the time of the last write. ended means that it has recorded an end.
	updated time.Time
	ended   bool
}

// Moment returns the position of s in the order of its transfer's snapshots.
func (s *View) Moment() Moment {
	return Moment{s.Epoch, s.Sequence, max(s.OnWire, s.State.OnWire), s.State.Updated, s.State.Phase.Terminal()}
}

// Before reports whether a snapshot is older than another.
func (m Moment) Before(o Moment) bool {
	if m.ended && m.updated.After(o.updated) {
		return false // the counters are lower if the state store was rolled back
	}
	return cmp.Or(cmp.Compare(m.epoch, o.epoch), cmp.Compare(m.sequence, o.sequence), cmp.Compare(m.received, o.received)) < 0
}

// Unusable returns the snapshot for a transfer with an invalid record.
func Unusable(id string, why *errcode.Error) *View {
	return &View{State: transfer.State{
		Spec:  request.Spec{ID: id, Size: content.UnknownSize},
		Phase: transfer.PhaseFailed,
		Err:   why,
	}}
}
