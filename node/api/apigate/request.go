package apigate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"io"
	"mime"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/internal/apirevision"
	"godwit/node/api/translate"
	"godwit/transfer/errcode"
)

// MaxRequest bounds the body of a request, in bytes. It is enough for 1 MiB of data in Base64.
const MaxRequest = 3 << 19

// bodyTimeout is how long a client may take to send its request's body.
const bodyTimeout = 30 * time.Second

// MaxListRequest and listTimeout replace MaxRequest and bodyTimeout for calls that may carry a long list of paths or
// checksums.
const (
	MaxListRequest = 64 << 20
	listTimeout    = 5 * time.Minute
)

var listCalls = []protoreflect.Name{"CreateSync", "UpdateSync", "NameSync", "RunSync", "ComparePlaces", "PlanRemoval"}

// envelopeSize is the length of the prefix before each stream message: one byte of flags and four bytes of length.
const envelopeSize = 5

// framing describes how a media type encodes messages.
type framing struct{ json, enveloped bool }

// framings lists the supported media types.
var framings = map[string]framing{
	"application/json":           {json: true},
	"application/proto":          {},
	"application/connect+json":   {json: true, enveloped: true},
	"application/connect+proto":  {enveloped: true},
	"application/grpc":           {enveloped: true},
	"application/grpc+proto":     {enveloped: true},
	"application/grpc+json":      {json: true, enveloped: true},
	"application/grpc-web":       {enveloped: true},
	"application/grpc-web+proto": {enveloped: true},
	"application/grpc-web+json":  {json: true, enveloped: true},
}

// AnnounceRevision adds the API revision to every response of next.
func AnnounceRevision(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(apirevision.Header, strconv.Itoa(apirevision.Current))
		next.ServeHTTP(w, r)
	})
}

// CheckRequest rejects calls whose headers do not match the API description. It runs before the protocol handler, which
// would ignore some errors and report others unclearly.
func CheckRequest(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			w.Header().Set("Allow", http.MethodPost)
			Refuse(w, r, http.StatusMethodNotAllowed, errcode.Errorf(errcode.Method, "API calls must use POST"))
			return
		}
		method := MethodOf(r.URL.Path)
		if method == nil {
			Refuse(w, r, http.StatusNotFound, errcode.Errorf(errcode.Path, "unknown API method; see /openapi.yaml for the available methods"))
			return
		}
		frame, e := mediaType(r)
		if e == nil && method.IsStreamingClient() {
			e = checkStream(r, frame)
		}
		if e != nil {
			Refuse(w, r, e.Code.Info().HTTP, e)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ReadBody reads and decodes the body of a call that passed [CheckRequest] and [Guard.Authorize]. A large request
// counts against the budget until next returns.
//
// The protocol handler would copy the body, and cannot report decoding errors in the API's format. So next receives
// no body, and [Interceptor] hands the decoded message to the method.
func (b *Budget) ReadBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		method := MethodOf(r.URL.Path)
		if method.IsStreamingClient() {
			serveStream(next, w, r)
			return
		}
		held := &reservation{pool: b.unary}
		if method.IsStreamingServer() {
			held.pool = b.streaming
		}
		defer held.release()
		frame, _ := mediaType(r) // already validated by CheckRequest
		var message proto.Message
		body, e := b.receive(w, r, method, held)
		if e == nil {
			message, e = frame.decode(r.Context(), body, method.Input(), held)
		}
		switch {
		case e == nil:
			held.collect()
			stop := b.moveIfSlow(r.Context(), held)
			defer stop()
			info := infoOf(r.Context())
			info.message = message
			r = r.WithContext(withInfo(r.Context(), info))
			r.Body = http.NoBody
			WithStatus(next, w, r)
		case errors.Is(e.Err, os.ErrDeadlineExceeded):
			Refuse(w, r, http.StatusRequestTimeout, e)
		default:
			Refuse(w, r, e.Code.Info().HTTP, e)
		}
	})
}

// mediaType returns the request's framing, or an error if its media type is not supported.
func mediaType(r *http.Request) (framing, *errcode.Error) {
	media, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	frame, known := framings[media]
	charset := params["charset"]
	revision := params[apirevision.Parameter]
	delete(params, "charset")
	delete(params, apirevision.Parameter)
	switch {
	case err != nil || !known || len(params) > 0:
		return frame, errcode.Errorf(errcode.MediaType, "content type must be application/json or a Connect or gRPC type")
	case apirevision.Parse(revision) > apirevision.Current:
		return frame, errcode.Errorf(errcode.MediaType, "request needs a later API revision than %d; upgrade the server", apirevision.Current)
	case charset != "" && !strings.EqualFold(charset, "utf-8"):
		return frame, errcode.Errorf(errcode.MediaType, "charset must be UTF-8")
	case !isIdentity(r.Header.Values("Content-Encoding")):
		return frame, errcode.Errorf(errcode.MediaType, "compressed request bodies are not supported")
	}
	return frame, nil
}

func isIdentity(encodings []string) bool {
	return !slices.ContainsFunc(encodings, func(e string) bool { return e != "" && !strings.EqualFold(e, "identity") })
}

// checkStream accepts only streams of uncompressed, length-prefixed messages, although the protocols allow more. The
// messages themselves are checked as they arrive.
func checkStream(r *http.Request, frame framing) *errcode.Error {
	if !frame.enveloped {
		return errcode.Errorf(errcode.MediaType, "streaming methods require a Connect streaming or gRPC content type")
	}
	for _, name := range []string{"Connect-Content-Encoding", "Grpc-Encoding"} {
		if !isIdentity(r.Header.Values(name)) {
			return errcode.Errorf(errcode.MediaType, "compressed messages are not supported")
		}
	}
	return nil
}

// receive reads the body of a call that has a single request message, and times out if the client stalls. If the body
// is larger than MaxRequest, its size is added to held.
func (b *Budget) receive(w http.ResponseWriter, r *http.Request, method protoreflect.MethodDescriptor, held *reservation) ([]byte, *errcode.Error) {
	limit := int64(MaxRequest)
	timeout := bodyTimeout
	if slices.Contains(listCalls, method.Name()) {
		limit = MaxListRequest
		timeout = listTimeout
	}
	source := http.MaxBytesReader(w, io.NopCloser(newDeadlineBody(w, r, time.Now().Add(timeout))), limit)
	body, err := io.ReadAll(io.LimitReader(source, MaxRequest+1))
	if err == nil && len(body) > MaxRequest {
		body, err = b.load(r.Context(), io.MultiReader(bytes.NewReader(body), source), held)
	}
	if err == nil {
		return body, nil
	}
	if e, ok := errors.AsType[*errcode.Error](cmp.Or(Revoked(r.Context()), err)); ok {
		_, _ = io.Copy(io.Discard, source) // a client that is still sending may miss the response
		return nil, e
	}
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, errcode.Errorf(errcode.TooLarge, "request exceeds %d bytes", limit)
	}
	return nil, &errcode.Error{Code: errcode.JSON, Message: "request body was truncated or timed out", Err: err}
}

// decode decodes a body that must be one message of type md. It first counts the message's values and adds them to held.
func (f framing) decode(ctx context.Context, body []byte, md protoreflect.MessageDescriptor, held *reservation) (_ proto.Message, e *errcode.Error) {
	if f.enveloped {
		if body, e = unwrap(body); e != nil {
			return nil, e
		}
	}
	count := translate.CountProto
	decode := translate.DecodeProto
	if f.json {
		count = translate.CountJSON
		decode = translate.DecodeJSON
	}
	values, e := count(body, md)
	if e != nil {
		return nil, e
	}
	if held.addValues(ctx, int64(values)) != nil {
		return nil, errBusy
	}
	messageType, _ := protoregistry.GlobalTypes.FindMessageByName(md.FullName()) // registered together with md
	message := messageType.New().Interface()
	return message, decode(body, message)
}

// unwrap extracts the message from a body that must contain exactly one envelope.
func unwrap(body []byte) ([]byte, *errcode.Error) {
	if len(body) < envelopeSize || uint64(binary.BigEndian.Uint32(body[1:])) != uint64(len(body)-envelopeSize) {
		return nil, errcode.Errorf(errcode.JSON, "request body must contain exactly one length-prefixed message")
	}
	if body[0] != 0 {
		return nil, errcode.Errorf(errcode.MediaType, "compressed messages are not supported")
	}
	return body[envelopeSize:], nil
}

// MethodOf returns the API method for a URL path, or nil.
func MethodOf(path string) protoreflect.MethodDescriptor {
	service, method, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
	sd, ok := found.(protoreflect.ServiceDescriptor)
	if err != nil || !ok {
		return nil
	}
	return sd.Methods().ByName(protoreflect.Name(method))
}
