package transfer

import (
	"strings"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const supplyOp = "send content to"

// AwaitsContent reports whether the transfer is a stream that is still waiting for its content to be supplied.
func (s *State) AwaitsContent() bool { return s.Spec.Stream && s.Phase == PhaseIdle }

// CheckSupply checks whether the transfer would accept size bytes of content. A negative size means unknown. It fails
// with state.conflict or with an error from [request.Spec.CheckSize].
func (s *State) CheckSupply(size int64) *errcode.Error {
	m := machine{State: s}
	switch {
	case !s.Spec.Stream:
		return m.conflict(supplyOp, "transfer already has a source; to send content, create a transfer with upload.stream")
	case s.Phase == PhaseCanceled && s.CancelReason != "":
		return m.conflict(supplyOp, "canceled with reason: "+s.CancelReason)
	case s.Phase.Terminal():
		return m.conflict(supplyOp, "already finished")
	case !s.AwaitsContent():
		return m.conflict(supplyOp, "content was already received")
	case size < 0:
		return nil
	}
	return s.Spec.CheckSize(supplyOp, size)
}

func (m *machine) onSupply(ev Supply) *errcode.Error {
	source := place.Of(ev.Source)
	if m.Spec.Source.Place == source {
		return nil // the command was repeated
	}
	if e := m.CheckSupply(ev.Pin.Size); e != nil {
		return e
	}
	if !strings.HasPrefix(source.URL(), m.Spec.Source.URL()) {
		return m.conflict(supplyOp, "transfer was recreated during the upload")
	}
	spec := m.Spec
	spec.Source.Place = source
	if m.uploads() {
		spec.Outgoing.SourcePin = ev.Pin
	}
	if e := request.CheckPresigned(&spec); e != nil {
		return e
	}
	m.Spec = spec
	m.queue(time.Time{})
	return nil
}
