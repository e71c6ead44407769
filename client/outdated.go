package client

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode/utf8"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "godwit/protos/godwit/v1"
)

const defaultNamespace = "default"

// namespaceGuard blocks requests to a server until the server is known to support namespaces. An older server would
// execute them in the default namespace.
type namespaceGuard struct {
	unguarded *server
	accepted  atomic.Bool
}

func (g *namespaceGuard) Do(r *http.Request) (*http.Response, error) {
	if err := g.check(r.Context()); err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // like http.RoundTripper, always close the body
		}
		return nil, err
	}
	return g.unguarded.client.Do(r)
}

// check probes for namespace support by calling GetCaller, which was added together with namespaces and is allowed for
// every role.
func (g *namespaceGuard) check(ctx context.Context) error {
	if g.accepted.Load() {
		return nil
	}
	_, err := g.unguarded.unary(ctx, &pb.GetCallerRequest{})
	if err == nil {
		g.accepted.Store(true)
		return nil
	}
	if code := translate(ctx, "", "", err).Code; code == codePath || code == CodeIncompatible {
		return g.unguarded.outdated("namespaces")
	}
	return err
}

// released lists, for each message, the fields in its first release and the fields that a server may safely ignore.
//
//go:embed released.txt
var released string

// releasedFields parses released into a map from message name to field names.
var releasedFields = sync.OnceValue(func() map[string][]string {
	fields := map[string][]string{}
	for line := range strings.Lines(released) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			fields[words[0]] = words[1:]
		}
	}
	return fields
})

// isNewerOption reports whether a field was added after its message was first released. A server ignores unknown fields
// in the binary encoding but rejects them in JSON, so requests with these options are sent as JSON.
func isNewerOption(field protoreflect.FieldDescriptor) bool {
	// New messages need no check: an older server already rejects the unknown method or field that carries them.
	known, isReleased := releasedFields()[string(field.ContainingMessage().Name())]
	return isReleased && !slices.Contains(known, string(field.Name()))
}

// outlined caches the results of outlinedFields.
var outlined sync.Map

// outlinedFields returns the fields of a message that are newer options or may contain one. No request
// has a recursive type.
func outlinedFields(m protoreflect.MessageDescriptor) []protoreflect.FieldDescriptor {
	if known, ok := outlined.Load(m); ok {
		return known.([]protoreflect.FieldDescriptor)
	}
	var found []protoreflect.FieldDescriptor
	for n := range m.Fields().Len() {
		field := m.Fields().Get(n)
		nested := field.Message() != nil && !field.IsMap()
		if isNewerOption(field) || (nested && len(outlinedFields(field.Message())) > 0) {
			found = append(found, field)
		}
	}
	outlined.Store(m, found)
	return found
}

// outline is a JSON skeleton of a message. It contains only the message's newer options, each set to null.
type outline map[string]any

// with adds the newer options of m to the outline, which stays nil if there are none. The elements of a repeated field
// are merged into one.
func (o outline) with(m protoreflect.Message) outline {
	for _, field := range outlinedFields(m.Descriptor()) {
		name := field.JSONName()
		switch {
		case !m.Has(field):
		case isNewerOption(field):
			o = o.set(name, nil)
		case field.IsList():
			list, _ := o[name].([1]outline)
			items := m.Get(field).List()
			for i := range items.Len() {
				list[0] = list[0].with(items.Get(i).Message())
			}
			if list[0] != nil {
				o = o.set(name, list)
			}
		default:
			inner, _ := o[name].(outline)
			if inner = inner.with(m.Get(field).Message()); inner != nil {
				o = o.set(name, inner)
			}
		}
	}
	return o
}

func (o outline) set(name string, value any) outline {
	if o == nil {
		o = outline{}
	}
	o[name] = value
	return o
}

func outlineOf(m proto.Message) outline { return outline(nil).with(m.ProtoReflect()) }

// outlineCodec is a [connect.Codec] that sends an outline in place of the request.
type outlineCodec struct{ outline outline }

func (outlineCodec) Name() string                  { return "json" }
func (c outlineCodec) Marshal(any) ([]byte, error) { return json.Marshal(c.outline) }
func (outlineCodec) Unmarshal([]byte, any) error   { return nil }

// probeField is a field name that is unknown to every server version and sorts after all real fields.
const probeField = "zzProbe"

// checkOptions checks that the server supports the newer options of a request that cannot be sent as JSON. It sends
// their outline plus probeField. The server rejects the first unknown field, so all options are supported if it reports
// probeField.
func (s *server) checkOptions(ctx context.Context, req proto.Message, options outline) error {
	codec := outlineCodec{options.set(probeField, nil)}
	probe := s.newMethod(schemaOf(req.ProtoReflect().Descriptor()), connect.WithCodec(codec))
	_, err := probe.CallUnary(ctx, connect.NewRequest(&message{req}))
	switch field, refused := unknownField(ctx, err); {
	case !refused:
		return err
	case field != probeField:
		return s.outdated(field)
	}
	return nil
}

// checkHostLimits is like checkOptions for the host limits in a streaming request, which is never sent as JSON. It
// probes with a method that requires the same permission as a listing.
func (s *server) checkHostLimits(ctx context.Context, req proto.Message) error {
	if s.knowsHostLimits.Load() || !hasHostLimits(req) {
		return nil
	}
	source := &pb.Endpoint{HostLimits: &pb.HostLimits{}}
	probe := &pb.InspectSourceRequest{Transfer: &pb.Transfer{Source: source}}
	err := s.checkOptions(ctx, probe, outlineOf(probe))
	s.knowsHostLimits.Store(err == nil)
	return err
}

// checkFeed rejects an update that turns a move into an outbox that keeps its source files, if the server runs release
// 0.5.0. That release rejects such an outbox in other requests, but in an update it would drop the option and create a
// mirror.
func (c *Client) checkFeed(ctx context.Context, op operation, req *pb.UpdateSyncRequest) error {
	fields := req.GetUpdateMask().GetPaths()
	keepsSource := slices.Contains(fields, "remove_source") && !req.GetSync().GetRemoveSource()
	if !keepsSource || !slices.Contains(fields, "outbox") || !req.GetSync().GetOutbox() {
		return nil
	}
	_, err := c.NameSync(ctx, &pb.NameSyncRequest{}) // NameSync was added together with feeds
	if code := CodeOf(err); code != codePath && code != CodeIncompatible {
		return nil
	}
	return &Error{Op: op.name, ID: op.id, Code: codeOutdated, Message: "server version does not support outboxes that keep their source files"}
}

// hasHostLimits reports whether an endpoint in a streaming request has host limits.
func hasHostLimits(req proto.Message) bool {
	switch req := req.(type) {
	case interface{ GetPlace() *pb.Endpoint }:
		return req.GetPlace().GetHostLimits() != nil
	case *pb.ComparePlacesRequest:
		return req.GetSource().GetHostLimits() != nil || req.GetDestination().GetHostLimits() != nil
	}
	return false
}

// unknownField returns the field that a server rejected as unknown in a JSON request.
func unknownField(ctx context.Context, err error) (field string, refused bool) {
	if err == nil {
		return "", false
	}
	e := translate(ctx, "", "", err)
	if e.Reason != "" {
		return e.Field, e.Reason == "unknown_field"
	}
	return e.Field, e.Code == codeJSON && strings.Contains(e.Message, "unknown field") // servers of 0.8.0 send no reason
}

// maxRequest is the size in bytes of the largest request that a server accepts.
const maxRequest = 3 << 19

// strictSize returns a message's size in JSON, or 0 if it must be sent in the binary encoding, either because it has no
// newer options or because even a current server would reject it as JSON.
func strictSize(m proto.Message) int {
	if outlineOf(m) == nil {
		return 0
	}
	text, err := protojson.Marshal(m)
	if err != nil || len(text) > maxRequest || bytes.ContainsRune(text, utf8.RuneError) {
		return 0
	}
	return len(text)
}

// strictUnary calls a method with the JSON encoding, so that the server rejects unknown fields.
func (s *server) strictUnary(ctx context.Context, req proto.Message) (*connect.Response[message], error) {
	strict := s.newMethod(schemaOf(req.ProtoReflect().Descriptor()), connect.WithProtoJSON())
	return strict.CallUnary(ctx, newUnaryRequest(ctx, req))
}

// outdated returns a "node.outdated" error on behalf of a server that is too old to report it.
func (s *server) outdated(feature string) error {
	return localRefusal(codeOutdated, fmt.Errorf("server %s is too old to support %s", s.base, feature))
}

// localRefusal builds an error in the same format as a server's errors.
func localRefusal(code string, cause error) error {
	refusal := connect.NewError(connect.CodeFailedPrecondition, cause)
	if detail, err := connect.NewErrorDetail(&pb.Error{Code: code, Message: cause.Error()}); err == nil {
		refusal.AddDetail(detail)
	}
	return refusal
}
