package translate

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/transfer/errcode"
)

// JSONCodec is the API's JSON codec; its value is the codec name for Connect. It emits fields with default values and
// rejects unknown fields.
type JSONCodec string

// Name implements [connect.Codec].
func (c JSONCodec) Name() string { return string(c) }

// Marshal implements [connect.Codec].
func (JSONCodec) Marshal(message any) ([]byte, error) {
	m, ok := message.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("marshal %T: not a protobuf message", message)
	}
	raw, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("marshal %T: %w", message, err)
	}
	// protojson adds random spaces so that callers cannot rely on its layout.
	var out bytes.Buffer
	if err := json.Compact(&out, raw); err != nil {
		return nil, fmt.Errorf("marshal %T: %w", message, err)
	}
	return out.Bytes(), nil
}

// Unmarshal implements [connect.Codec].
func (JSONCodec) Unmarshal(data []byte, message any) error {
	m, ok := message.(proto.Message)
	if !ok {
		return fmt.Errorf("unmarshal %T: not a protobuf message", message)
	}
	if e := ReadJSON(data, m); e != nil {
		return e
	}
	return nil
}

// ReadJSON checks and decodes a message.
func ReadJSON(data []byte, m proto.Message) *errcode.Error {
	if _, e := CountJSON(data, m.ProtoReflect().Descriptor()); e != nil {
		return e
	}
	return DecodeJSON(data, m)
}

// DecodeJSON decodes a request that passed [CountJSON].
func DecodeJSON(data []byte, m proto.Message) *errcode.Error {
	if protojson.Unmarshal(data, m) == nil {
		return nil
	}
	// Look for a duplicate key, since protojson's error would echo the client's input.
	proto.Reset(m)
	_, e := scanJSON(data, m.ProtoReflect().Descriptor())
	return cmp.Or(e, errcode.Errorf(errcode.JSON, "request does not match the API schema"))
}
