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

// releasedFields returns a map from each message name to the fields that the message had when it was first released.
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
	// Fields of a message that is itself new need no check. An older server already rejects the method or parent field
	// that uses the message.
	known, isReleased := releasedFields()[string(field.ContainingMessage().Name())]
	return isReleased && !slices.Contains(known, string(field.Name()))
}

// outlined caches the results of outlinedFields.
var outlined sync.Map

// outlinedFields returns the fields of m that older servers may not support, and the fields that may contain such a
// field. The recursion terminates because no request type is recursive.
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

// outline is a JSON skeleton of a message, used to test whether a server supports it. It contains only the fields that
// older servers may not know, each set to null.
type outline map[string]any

// with adds to the JSON skeleton o those fields of m that older servers may not support, and returns the result. If m
// has no such fields, o is returned unchanged, even if it is nil. The elements of a repeated field are merged into a
// single element.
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

// outlineCodec is a [connect.Codec] that sends a JSON skeleton of the request instead of the request itself.
type outlineCodec struct{ outline outline }

func (outlineCodec) Name() string                  { return "json" }
func (c outlineCodec) Marshal(any) ([]byte, error) { return json.Marshal(c.outline) }
func (outlineCodec) Unmarshal([]byte, any) error   { return nil }

// probeField is a field name that is unknown to every server version and sorts after all real fields.
const probeField = "zzProbe"

// checkOptions checks that the server supports the newer fields in a request that cannot be sent as JSON. It sends a
// JSON skeleton containing only those fields, followed by probeField. The server reports the first field that it does
// not know, so if that is probeField, all the others are supported.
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

// checkHostLimits is like checkOptions, but checks that the server supports host limits in a streaming request.
// Streaming requests are never sent as JSON, so it probes with a unary method that requires the same permission as a
// listing.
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

// checkFeed prevents an update from being misapplied by a server running release 0.5.0, which does not support outbox
// syncs that keep their source files. That release rejects the combination in other requests, but in an update it would
// silently drop the outbox option and turn the sync into a mirror.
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

// strictSize decides whether m is sent as JSON, which makes an older server reject unknown fields instead of ignoring
// them. If so, it returns the size of the JSON encoding. It returns 0 if m has no fields that an older server would
// ignore, or if even a current server would reject the JSON.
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

// outdated returns a "node.outdated" error saying that the server does not support feature. The client creates the
// error because such a server is too old to report it.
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
