package translate

import (
	"errors"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/internal/protofield"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
	"godwit/transfer/errcode"
	"godwit/transfer/group"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/remote"
	"godwit/transfer/request"
	"godwit/transfer/warm"
)

// These mappings copy struct fields tagged "api" or "option". Secret fields are left untagged so that they never appear
// in responses, except in types that are mapped only for requests.
var (
	transferFields     = protofield.New[request.Spec, pb.Transfer](protofield.API)
	uploadFields       = protofield.New[request.Outgoing, pb.Upload](protofield.API)
	notificationFields = protofield.New[request.Notification, pb.Notification](protofield.API)
	s3Fields           = protofield.New[place.S3, pb.S3Settings](protofield.API)
	remoteFields       = protofield.New[remote.Remote, pb.Remote](protofield.API)
	syncFields         = protofield.New[plan.Spec, pb.Sync](protofield.API)
	groupFields        = protofield.New[group.Spec, pb.Group](protofield.API)
	warmFields         = protofield.New[warm.Spec, pb.WarmSet](protofield.API)

	// The following mappings are used only to decode requests, never to build responses.
	networkFields      = protofield.New[place.Network, pb.Network](protofield.API)
	presignedFields    = protofield.New[request.Presigned, pb.Presigned](protofield.API)
	remoteSecretFields = protofield.New[remote.Secret, pb.RemoteSecret](protofield.API)
)

// refuseOutputOnly returns an error if any of the named output-only fields is set. parent is the message's path in the
// request.
func refuseOutputOnly(m proto.Message, parent string, names ...protoreflect.Name) *errcode.Error {
	msg := m.ProtoReflect()
	for _, name := range names {
		if fd := msg.Descriptor().Fields().ByName(name); msg.Has(fd) {
			return errcode.FieldErrorf(errcode.Field, parent+"."+fd.JSONName(), "field is read-only")
		}
	}
	return nil
}

// Missing returns the error for a missing required field.
func Missing(field string) *errcode.Error {
	return &errcode.Error{Code: errcode.JSON, Field: field, Message: "is required"}
}

// knownWord rejects unknown enum numbers. They occur only in binary messages.
func knownWord(value protoreflect.Enum, field string) *errcode.Error {
	if value.Number() != 0 && !Named(value) {
		return &errcode.Error{Code: errcode.Enum, Field: field, Message: "unknown value"}
	}
	return nil
}

// checkValues rejects unknown enum numbers and out-of-range durations in a message's fields, which a mapping would
// silently convert to other values. parent is the message's path in the request.
func checkValues(m proto.Message, parent string) (e *errcode.Error) {
	m.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		path := parent + "." + field.JSONName()
		switch value := v.Interface().(type) {
		case protoreflect.EnumNumber:
			if field.Enum().Values().ByNumber(value) == nil {
				e = &errcode.Error{Code: errcode.Enum, Field: path, Message: "unknown value"}
			}
		case protoreflect.Message:
			if d, ok := value.Interface().(*durationpb.Duration); ok {
				_, e = toDuration(d, path)
			}
		}
		return e == nil
	})
	return e
}

// fieldOf rewrites the field name in e to the field's full JSON path in the request, and returns the result as a copy.
// m is the message that contains the field, and parent is the path of m. elsewhere gives the paths of fields that are
// nested more deeply or named differently.
func fieldOf(e *errcode.Error, m proto.Message, parent string, elsewhere map[string]string) *errcode.Error {
	if e == nil || e.Field == "" {
		return e
	}
	renamed := *e
	first, rest, deeper := strings.Cut(e.Field, ".")
	if path, ok := elsewhere[e.Field]; ok {
		renamed.Field = path
	} else if fd := m.ProtoReflect().Descriptor().Fields().ByName(protoreflect.Name(first)); fd != nil {
		renamed.Field = fd.JSONName()
		if deeper {
			renamed.Field += "." + rest
		}
	}
	renamed.Field = parent + "." + renamed.Field
	return &renamed
}

// warnings returns a list that contains only w, or nil if w is nil.
func warnings(w *errcode.Error) []*pb.Error {
	if w == nil {
		return nil
	}
	return []*pb.Error{ErrorMessage(w)}
}

// ErrorMessage returns the API message for an error, or nil if e is nil.
func ErrorMessage(e *errcode.Error) *pb.Error {
	if e == nil {
		return nil
	}
	message := e.Message
	if message == "" {
		message = e.Error()
	}
	m := &pb.Error{
		Code:           string(e.Code),
		Field:          e.Field,
		Message:        chars.EscapeInvalid(message),
		Retryable:      e.Code.Retryable(),
		WebErrorStatus: e.WebErrorStatus(),
	}
	if e.Reason.Public() {
		m.Reason = new(string(e.Reason))
	}
	if e.Reason.ConcernsOtherTransfer() {
		m.Transfer = new(namespace.Plain(e.Subject))
	}
	if backend.IsBusy(e) {
		m.RetryAfter = durationpb.New(e.RetryAfter)
	}
	if unknown, ok := errors.AsType[*backend.UnknownHostError](e.Err); ok {
		m.HostKey = new(unknown.Fingerprint)
	}
	return m
}

// ErrorIn is like [ErrorMessage], but first converts qualified ids in the namespace ns to plain ids.
func ErrorIn(ns string, e *errcode.Error) *pb.Error { return ErrorMessage(namespace.PlainError(ns, e)) }
