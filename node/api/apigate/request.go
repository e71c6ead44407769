package apigate

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"mime"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"godwit/node/api/translate"
	"godwit/transfer/errcode"
)

// MaxRequest bounds the body of a request, in bytes. It is enough for 1 MiB of data in Base64.
const MaxRequest = 3 << 19

// bodyTimeout is how long a client may take to send its request's body.
const bodyTimeout = 30 * time.Second

// MaxListRequest and listTimeout take their place for the calls that may have a long list of paths or checksums.
const (
	MaxListRequest = 64 << 20
	listTimeout    = 5 * time.Minute
)

var listCalls = []protoreflect.Name{"CreateSync", "UpdateSync", "NameSync", "RunSync", "ComparePlaces", "PlanRemoval"}

// envelopeSize is the length of the frame around a message of a stream: one
// byte of flags, four of length.
const envelopeSize = 5

// framing says how a media type wraps messages.
type framing struct{ json, enveloped bool }

// framings are the media types of the API.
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

// CheckRequest refuses calls that do not exactly match the API description. It runs before the
// protocol's handler, which would ignore some faults and could not name others.
func CheckRequest(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			w.Header().Set("Allow", http.MethodPost)
			Refuse(w, r, http.StatusMethodNotAllowed, errcode.Errorf(errcode.Method, "API calls must use POST"))
			return
		}
		method := methodOf(r.URL.Path)
		if method == nil {
			Refuse(w, r, http.StatusNotFound, errcode.Errorf(errcode.Path, "unknown API method; see /openapi.yaml for the available methods"))
			return
		}
		frame, e := mediaType(r)
		streamed := method.IsStreamingClient()
		switch {
		case e != nil:
		case streamed:
			e = checkStream(r, frame)
		default:
			e = checkBody(w, r, frame)
		}
		switch {
		case e == nil && streamed:
			serveStream(next, w, r)
		case e == nil:
			WithStatus(next, w, r)
		case errors.Is(e.Err, os.ErrDeadlineExceeded):
			Refuse(w, r, http.StatusRequestTimeout, e)
		default:
			Refuse(w, r, e.Code.Info().HTTP, e)
		}
	})
}

// mediaType finds how the request is framed, or refuses its type.
func mediaType(r *http.Request) (framing, *errcode.Error) {
	media, params, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	frame, known := framings[media]
	charset := params["charset"]
	delete(params, "charset")
	switch {
	case err != nil || !known || len(params) > 0:
		return frame, errcode.Errorf(errcode.MediaType, "content type must be application/json or a Connect or gRPC type")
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

// checkStream accepts only a stream of plain messages, and refuses everything else that the
// protocols would allow. The messages themselves are checked as they arrive.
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

// checkBody reads the body, checks that it is one message, and puts it back. A JSON message must
// strictly match the called method. A client that never ends its body times out, because these
// calls carry only one message.
func checkBody(w http.ResponseWriter, r *http.Request, frame framing) *errcode.Error {
	limit := int64(MaxRequest)
	timeout := bodyTimeout
	if slices.Contains(listCalls, methodOf(r.URL.Path).Name()) {
		limit = MaxListRequest
		timeout = listTimeout
	}
	deadline := http.NewResponseController(w)
	// The error is ignored, because only tests have connections without deadlines.
	_ = deadline.SetReadDeadline(time.Now().Add(timeout))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	_ = deadline.SetReadDeadline(time.Time{})
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return errcode.Errorf(errcode.TooLarge, "request exceeds %d bytes", limit)
	case err != nil:
		return &errcode.Error{Code: errcode.JSON, Message: "request body was truncated or timed out", Err: err}
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	message := body
	if frame.enveloped {
		var e *errcode.Error
		if message, e = unwrap(body); e != nil {
			return e
		}
	}
	if !frame.json {
		return nil
	}
	return translate.CheckJSON(message, methodOf(r.URL.Path).Input())
}

// unwrap takes the only message out of its envelope.
func unwrap(body []byte) ([]byte, *errcode.Error) {
	if len(body) < envelopeSize || uint64(binary.BigEndian.Uint32(body[1:])) != uint64(len(body)-envelopeSize) {
		return nil, errcode.Errorf(errcode.JSON, "request body must contain exactly one length-prefixed message")
	}
	if body[0] != 0 {
		return nil, errcode.Errorf(errcode.MediaType, "compressed messages are not supported")
	}
	return body[envelopeSize:], nil
}

// methodOf finds the method of a path, or nil.
func methodOf(path string) protoreflect.MethodDescriptor {
	service, method, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(service))
	sd, ok := found.(protoreflect.ServiceDescriptor)
	if err != nil || !ok {
		return nil
	}
	return sd.Methods().ByName(protoreflect.Name(method))
}
