package index

import (
	"time"
	"unique"

	"google.golang.org/protobuf/encoding/protowire"

	"godwit/actors/record"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file picks the fields of [Ended] from an encoded record.

// Fields of messages of package record, see record.proto.
const (
	envelopeFormat, envelopeBody = 1, 7

	transferPhase, transferMaybeBegun, transferError, transferGarbage     = 3, 7, 17, 21
	transferCreated, transferFinished, transferSpec, transferAcknowledged = 25, 27, 28, 31
	transferGeneration, transferPurging, transferTold, transferWorkLeft   = 6, 36, 38, 160

	generationWarning = 22

	specDirection, specDestination, specGroup, specCompletionGroup, specNotifications = 1, 2, 17, 18, 22

	errorCode = 1

	timestampSeconds, timestampNanos = 1, 2
)

// endedReader collects the fields of the record of a transfer.
type endedReader struct {
	transfer endedTransfer
	traits   endedTraits
	// err and warning have only their codes.
	err, warning   *errcode.Error
	notifies, told bool
}

// endedIn reads the fields that are needed. Records with unknown content count as not ended.
func endedIn(envelope []byte) (_ endedTransfer, ended bool) {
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
	}) || format < record.Format || format > record.NewestFormat {
		return endedTransfer{}, false
	}
	var r endedReader
	if !eachField(body, r.transferField) || r.traits.status == "" || r.transfer.finished == 0 || (r.notifies && !r.told) {
		return endedTransfer{}, false
	}
	if !r.traits.acknowledged {
		end := transfer.State{Phase: transfer.Phase(r.traits.status), Err: r.err, Gen: transfer.Generation{Warning: r.warning}}
		r.traits.attention = string(attentionOf(&end))
	}
	r.transfer.traits = unique.Make(r.traits)
	return r.transfer, true
}

// transferField returns false if a field shows that the transfer has not ended, or has work left.
func (r *endedReader) transferField(field protowire.Number, _ uint64, value []byte) bool {
	switch field {
	case transferPhase:
		r.traits.status = string(value)
		return transfer.Phase(r.traits.status).Terminal()
	case transferCreated:
		r.transfer.created = timeIn(value)
	case transferFinished:
		r.transfer.finished = timeIn(value)
	case transferAcknowledged:
		r.traits.acknowledged = true
	case transferTold:
		r.told = true
	case transferError:
		r.err = errorIn(value)
	case transferGeneration:
		return eachField(value, r.generationField)
	case transferSpec:
		return eachField(value, r.specField)
	case transferWorkLeft, transferMaybeBegun, transferGarbage, transferPurging: // 0.5.0 does not write the first
		return false
	}
	return true
}

func (r *endedReader) generationField(field protowire.Number, _ uint64, value []byte) bool {
	if field == generationWarning {
		r.warning = errorIn(value)
	}
	return true
}

func (r *endedReader) specField(field protowire.Number, _ uint64, value []byte) bool {
	switch field {
	case specDirection:
		r.traits.direction = request.Direction(value)
	case specDestination:
		r.transfer.destination = destinationHash(record.DecodeName(string(value)))
	case specGroup:
		r.traits.group = string(value)
	case specCompletionGroup:
		r.traits.completionGroup = string(value)
	case specNotifications:
		r.notifies = true
	}
	return true
}

// errorIn returns an error with the code of an encoded one.
func errorIn(encoded []byte) *errcode.Error {
	var e errcode.Error
	eachField(encoded, func(field protowire.Number, _ uint64, value []byte) bool {
		if field == errorCode {
			e.Code = errcode.Code(value)
		}
		return true
	})
	return &e
}

// timeIn returns an encoded timestamp in nanoseconds since 1970.
func timeIn(timestamp []byte) (nanoseconds int64) {
	eachField(timestamp, func(field protowire.Number, number uint64, _ []byte) bool {
		switch field {
		case timestampSeconds:
			nanoseconds += int64(number) * int64(time.Second)
		case timestampNanos:
			nanoseconds += int64(number)
		}
		return true
	})
	return nanoseconds
}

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
