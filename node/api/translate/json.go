package translate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"godwit/transfer/errcode"
)

// JSONCodec is the API's JSON codec for Connect. It emits fields with default values and rejects unknown fields.
type JSONCodec struct{}

// Name implements [connect.Codec].
func (JSONCodec) Name() string { return "json" }

// MarshalWrite implements [connect.Codec].
func (JSONCodec) MarshalWrite(_ context.Context, w io.Writer, message any) error {
	text, err := EncodeJSON(message.(proto.Message))
	if err != nil {
		return err
	}
	_, err = w.Write(text)
	return err
}

// UnmarshalRead implements [connect.Codec].
func (JSONCodec) UnmarshalRead(_ context.Context, r io.Reader, message any) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if e := ReadJSON(data, message.(proto.Message)); e != nil {
		return e
	}
	return nil
}

// EncodeJSON encodes a message on one line, including the fields with default values.
func EncodeJSON(m proto.Message) ([]byte, error) {
	raw, err := protojson.MarshalOptions{EmitDefaultValues: true}.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("marshal %T: %w", m, err)
	}
	// protojson adds random spaces so that callers cannot rely on its layout.
	var out bytes.Buffer
	if err := json.Compact(&out, raw); err != nil {
		return nil, fmt.Errorf("marshal %T: %w", m, err)
	}
	return out.Bytes(), nil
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
