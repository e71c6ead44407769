package index

import (
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	timestamppb "google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/request"
)

// Ended is the set of downloads that had ended when a store was opened, have no work left, and
// belong to no group. A node that runs for one command need not read their records. Ended keeps
// only a few fields of each, at a twentieth of the cost of reading the records.
//
// The zero value is ready to use. Update must be called for each record, in the order of the
// writes.
type Ended struct{ downloads map[string]endedDownload }

type endedDownload struct {
	finished time.Time
	// destination is the hash of the destination.
	destination uint64
}

// Fields of messages of package record, see record.proto.
const (
	envelopeFormat, envelopeBody = 1, 7

	transferPhase, transferMaybeBegun, transferGarbage, transferFinished = 3, 7, 21, 27
	transferSpec, transferPurging                                        = 28, 36

	specDirection, specDestination, specGroup, specCompletionGroup, specNotifications = 1, 2, 17, 18, 22
)

// Update applies the record that was written under key. envelope is nil for a deletion.
func (e *Ended) Update(key string, envelope []byte) {
	if d, ok := endedIn(envelope); ok && record.AddressOf(key).Kind == record.KindTransfer {
		if e.downloads == nil {
			e.downloads = map[string]endedDownload{}
		}
		e.downloads[key] = d
		return
	}
	delete(e.downloads, key)
}

// endedIn reads the fields that are needed. Records with unknown content count as not ended.
func endedIn(envelope []byte) (d endedDownload, ended bool) {
	var body []byte
	format := uint64(0)
	if !eachField(envelope, func(field protowire.Number, number uint64, value []byte) bool {
		switch field {
		case envelopeFormat:
			format = number
		case envelopeBody:
			body = value
		}
		return true
	}) || format != record.Format {
		return d, false
	}
	readable := eachField(body, func(field protowire.Number, _ uint64, value []byte) bool {
		switch field {
		case transferPhase:
			ended = transfer.Phase(value).Terminal()
			return ended
		case transferFinished:
			d.finished = timeIn(value)
		case transferSpec:
			return d.readSpec(value)
		case transferMaybeBegun, transferGarbage, transferPurging:
			return false
		}
		return true
	})
	return d, readable && ended && d.destination != 0 && !d.finished.IsZero()
}

func (d *endedDownload) readSpec(spec []byte) bool {
	return eachField(spec, func(field protowire.Number, _ uint64, value []byte) bool {
		switch field {
		case specDirection:
			return request.Direction(value) == request.Download
		case specDestination:
			d.destination = xxhash.Sum64String(string(value))
		case specGroup, specCompletionGroup, specNotifications:
			return false
		}
		return true
	})
}

func timeIn(timestamp []byte) time.Time {
	var t timestamppb.Timestamp
	if proto.Unmarshal(timestamp, &t) != nil {
		return time.Time{}
	}
	return t.AsTime()
}

// Len returns the number of downloads.
func (e *Ended) Len() int { return len(e.downloads) }

// Has reports whether key belongs to a download in the set.
func (e *Ended) Has(key string) bool {
	_, ok := e.downloads[key]
	return ok
}

// EachTo visits the keys of the downloads to the given destinations.
func (e *Ended) EachTo(destinations []string, visit func(key string)) {
	wanted := map[uint64]bool{}
	for _, d := range destinations {
		wanted[xxhash.Sum64String(d)] = true
	}
	for key, d := range e.downloads {
		if wanted[d.destination] {
			visit(key)
		}
	}
}

// Finished returns when a download ended, or zero if it is not in the set.
func (e *Ended) Finished(key string) time.Time { return e.downloads[key].finished }

// eachField visits the fields of an encoded message until visit returns false. It reports whether
// all fields were visited.
func eachField(message []byte, visit func(field protowire.Number, number uint64, value []byte) bool) bool {
	for len(message) > 0 {
		field, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return false
		}
		message = message[n:]
		var number uint64
		var value []byte
		switch kind {
		case protowire.BytesType:
			value, n = protowire.ConsumeBytes(message)
		case protowire.VarintType:
			number, n = protowire.ConsumeVarint(message)
		default:
			n = protowire.ConsumeFieldValue(field, kind, message)
		}
		if n < 0 || !visit(field, number, value) {
			return false
		}
		message = message[n:]
	}
	return true
}
