package rest

import (
	"context"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"connectrpc.com/connect/v2/connecthttp"
	"google.golang.org/protobuf/proto"

	"godwit/node/api/apigate"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// Transfers provides the transfers that can be watched. Its errors are API errors.
type Transfers interface {
	GetSummary(context.Context, *pb.GetSummaryRequest) (*pb.Summary, error)
	ListTransfers(context.Context, *pb.ListTransfersRequest) (*pb.ListTransfersResponse, error)
	// Follow calls send with nil to confirm the connection, then with the current state of each transfer, and then with
	// every change. It returns when all transfers have finished or send fails.
	Follow(ctx context.Context, ids []string, send func(*pb.WatchTransfersResponse) error) error
}

// watchParam is the query parameter that requests a stream of JSON lines.
const watchParam = "watch"

// format is the format of a response.
type format int

const (
	// formatJSON is a single JSON object.
	formatJSON format = iota
	// formatLines is one JSON object per line, until the client disconnects.
	formatLines
	// formatEvents sends the same objects as formatLines, as server-sent events.
	formatEvents
)

// requestedFormat returns the format that a request asks for.
func requestedFormat(r *http.Request, params url.Values) format {
	accept := r.Header.Get("Accept")
	watch, asked := params[watchParam]
	switch {
	case strings.Contains(accept, "text/event-stream"):
		return formatEvents
	case strings.Contains(accept, "application/jsonl"), strings.Contains(accept, "application/x-ndjson"):
		return formatLines
	case asked && !slices.Contains([]string{"0", "false"}, watch[0]):
		return formatLines
	}
	return formatJSON
}

// A source produces the messages of a streaming response. It sends the current state and then each change, until it is
// done or send fails.
type source func(ctx context.Context, send func(name string, m proto.Message) error) error

// watch serves a request as a streaming response in format f.
func (g get) watch(w http.ResponseWriter, r *http.Request, f format, body []byte) {
	from, e := g.source(r, body)
	if e != nil {
		apigate.Refuse(w, r, e.Code.Info().HTTP, e)
		return
	}
	s := &stream{w: w, control: http.NewResponseController(w), format: f, list: apigate.MethodOf(g.route.Procedure).IsStreamingServer()}
	err := s.run(r.Context(), from)
	method := path.Base(g.route.Procedure)
	switch {
	case err == nil:
		err = s.end()
	case s.begun:
		err = s.fail(g.Failure(r.Context(), method, err))
	default:
		err = connecthttp.NewErrorWriter().Write(w, r, g.Failure(r.Context(), method, err))
	}
	if err != nil {
		panic(http.ErrAbortHandler) // otherwise a slow proxy would consider the stream complete
	}
}

// source returns the function that produces the stream messages for the requested route.
func (g get) source(r *http.Request, body []byte) (source, *errcode.Error) {
	switch g.route.Procedure {
	case godwitv1connect.TransferServiceGetTransferProcedure:
		ids := []string{r.PathValue(g.route.field)}
		return func(ctx context.Context, send func(string, proto.Message) error) error {
			return g.Transfers.Follow(ctx, ids, func(m *pb.WatchTransfersResponse) error {
				if m == nil {
					return nil
				}
				return send("", m)
			})
		}, nil
	case godwitv1connect.TransferServiceListTransfersProcedure:
		list := &pb.ListTransfersRequest{}
		e := translate.ReadJSON(body, list)
		if list.GetAllNamespaces() { // responses are cached per namespace
			return nil, errcode.Invalid(errcode.Filter, "allNamespaces", "cannot watch transfers across all namespaces")
		}
		return (&overview{transfers: g.Transfers, list: list}).follow, e
	case godwitv1connect.CompletionServiceGetCompletionGroupProcedure:
		return g.completion(r.PathValue(g.route.field)), nil
	case godwitv1connect.SyncServiceGetSyncProcedure:
		return g.syncRun(r.PathValue(g.route.field))
	case godwitv1connect.SyncServiceListSyncEntriesProcedure:
		return g.syncReport(body)
	case godwitv1connect.PlaceServiceListEntriesProcedure:
		return g.entries(r, body)
	case godwitv1connect.TransferServiceGetSummaryProcedure:
		return (&overview{transfers: g.Transfers}).follow, nil
	}
	return nil, errcode.FieldErrorf(errcode.Filter, watchParam,
		"only /v1/transfers, /v1/transfers/{id}, /v1/completions/{id}, /v1/syncs/{name} and /v1/summary can be watched")
}
