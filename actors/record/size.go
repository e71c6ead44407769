package record

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/storage"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/request"
)

// recordReserve is the number of bytes reserved in a record for data that is not known at creation time: history,
// errors, responses and URLs. Each upload part needs an additional partRecord bytes.
const (
	recordReserve = 1<<20 + 512<<10
	partRecord    = 40
)

// CheckSize rejects a transfer that would not fit into a record, before anything is sent.
func CheckSize(spec *request.Spec) *errcode.Error {
	need := proto.Size(secretOfSpec(spec)) + proto.Size(encodeSpec(nil, spec)) + recordReserve
	if spec.Outgoing.Protocol == outgoing.ProtocolS3 || spec.Outgoing.Protocol == outgoing.ProtocolAuto {
		need += request.MaxPresigned * partRecord
	}
	if need <= storage.MaxRecordSize {
		return nil
	}
	e := &errcode.Error{Code: errcode.Form, Op: "create transfer", Subject: spec.ID, Field: "upload.form"}
	if len(spec.Outgoing.Presigned.PartURLs) > 0 {
		e.Code = errcode.Presigned
		e.Field = "upload.presigned"
	}
	e.Message = fmt.Sprintf("transfer record is too large: %d bytes (maximum %d)", need, storage.MaxRecordSize)
	return e
}
