package api

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"godwit/actors"
	"godwit/internal/caller"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// pageTokens converts list positions to opaque page tokens and back. A token is authenticated and bound to its list and
// filters, so a client can neither forge it nor use it with a different list.
//
// Before Base64 encoding, a token is the position followed by macSize bytes of HMAC-SHA256.
type pageTokens struct {
	// keys returns the accepted signing keys, of which the first is used for new tokens. scope is appended to each key,
	// so that a token is valid only in the namespace in which it was issued.
	keys  func() [][]byte
	scope string
}

const (
	macSize   = 16
	keySize   = 8
	maxCursor = 512
)

// in returns a copy of p scoped to the namespace in ctx. The tokens it issues are not valid in other namespaces.
func (p pageTokens) in(ctx context.Context) pageTokens {
	return pageTokens{keys: p.keys, scope: p.scope + namespace.Prefix(caller.Namespace(ctx))}
}

// listRequest is a request for a page of a list. All its other fields are filters.
type listRequest interface {
	proto.Message
	GetPageSize() int32
	GetPageToken() string
}

// pageSize returns the page size for a request.
func pageSize(req listRequest) (int, *errcode.Error) {
	switch size := int(req.GetPageSize()); {
	case size == 0:
		return defaultPage, nil
	case size < 0 || size > maxPage:
		return 0, &errcode.Error{Code: errcode.PageSize, Field: "pageSize", Message: "page size must be between 1 and 1000"}
	default:
		return size, nil
	}
}

// encode returns the token for the page after c. The position is the cursor's key as 8 big-endian bytes, followed by
// the id.
func (p pageTokens) encode(c actors.Cursor, req *pb.ListTransfersRequest) string {
	position := binary.BigEndian.AppendUint64(nil, uint64(c.Key))
	return p.seal(append(position, c.ID...), req)
}

// decode returns the cursor of the request's token, or the zero Cursor if the token is empty. It
// fails with page.token if this cluster did not issue the token for this list.
func (p pageTokens) decode(req *pb.ListTransfersRequest) (actors.Cursor, error) {
	position, e := p.open(req)
	switch {
	case e != nil:
		return actors.Cursor{}, e
	case position == nil:
		return actors.Cursor{}, nil
	case len(position) <= keySize:
		return actors.Cursor{}, badToken()
	}
	return actors.Cursor{Key: int64(binary.BigEndian.Uint64(position)), ID: string(position[keySize:])}, nil
}

// seal returns the page token for a list position.
func (p pageTokens) seal(position []byte, req listRequest) string {
	return base64.RawURLEncoding.EncodeToString(append(position, p.mac(p.keys()[0], position, req)...))
}

// open returns the position in the request's token, or nil if the token is empty.
func (p pageTokens) open(req listRequest) ([]byte, *errcode.Error) {
	token := req.GetPageToken()
	if token == "" {
		return nil, nil
	}
	if len(token) > maxCursor {
		return nil, badToken()
	}
	raw, err := base64.RawURLEncoding.DecodeString(token)
	// The decoder ignores newlines and trailing bits, so several strings decode to the same bytes. Accept only the
	// string that was issued.
	if err != nil || len(raw) <= macSize || base64.RawURLEncoding.EncodeToString(raw) != token {
		return nil, badToken()
	}
	position := raw[:len(raw)-macSize]
	mac := raw[len(raw)-macSize:]
	if !slices.ContainsFunc(p.keys(), func(key []byte) bool { return hmac.Equal(mac, p.mac(key, position, req)) }) {
		return nil, badToken()
	}
	return position, nil
}

func badToken() *errcode.Error {
	return errcode.FieldErrorf(errcode.PageToken, "pageToken", "invalid page token for this list; start again without a token")
}

// mac returns a MAC that ties a page position to the list being paged. The list is identified by the request type and
// all request fields except the page size and token.
func (p pageTokens) mac(key, position []byte, req listRequest) []byte {
	filters := proto.Clone(req).ProtoReflect()
	for _, name := range []protoreflect.Name{"page_size", "page_token"} {
		filters.Clear(filters.Descriptor().Fields().ByName(name))
	}
	// Marshalling a message that was decoded from the wire cannot fail.
	canonical, _ := proto.MarshalOptions{Deterministic: true}.Marshal(filters.Interface())
	m := hmac.New(sha256.New, slices.Concat(key, []byte(p.scope)))
	m.Write(binary.BigEndian.AppendUint32(nil, uint32(len(position))))
	m.Write(position)
	m.Write([]byte(filters.Descriptor().FullName()))
	m.Write([]byte{0})
	m.Write(canonical)
	return m.Sum(nil)[:macSize]
}
