// Package rest serves GET requests such as /v1/transfers/ID for curl and other plain HTTP clients.
// Each request maps to an API call, which is polled if the client requests a watch.
package rest

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"

	"godwit/node/api/apigate"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
	"godwit/transfer/errcode"
)

// Prefix is the common prefix of all URL paths served by this package.
const Prefix = "/v1/"

// Config holds the dependencies of the REST handler.
type Config struct {
	// Calls serves the methods of the API.
	Calls http.Handler
	// Authorize wraps next so that it serves only callers who may call the procedure.
	Authorize func(procedure string, next http.Handler) http.Handler
	// Transfers provides the transfers that can be watched.
	Transfers Transfers
	// Completions provides the completion groups that can be watched.
	Completions Completions
	// Entries calls send for each entry of a listing.
	Entries func(ctx context.Context, req *pb.ListEntriesRequest, send func(*pb.Entry) error) error
	// Syncs is nil if the node does not support syncs.
	Syncs Syncs
	// Watchers limits the open watches.
	Watchers *apigate.Watchers
	// Failure converts an error of Transfers to an API error.
	Failure func(ctx context.Context, method string, err error) *connect.Error
}

// Route maps a URL path to an API method.
type Route struct {
	// Path may contain the name of one request field in braces.
	Path, Procedure string
	// field is the request field that receives the path parameter, or "" for a list.
	field string
}

var routes = []Route{
	{"/v1/summary", godwitv1connect.TransferServiceGetSummaryProcedure, ""},
	{"/v1/transfers", godwitv1connect.TransferServiceListTransfersProcedure, ""},
	{"/v1/transfers/{id}", godwitv1connect.TransferServiceGetTransferProcedure, "id"},
	{"/v1/transfers/{id}/explain", godwitv1connect.TransferServiceExplainTransferProcedure, "id"},
	{"/v1/entries", godwitv1connect.PlaceServiceListEntriesProcedure, ""},
	{"/v1/groups", godwitv1connect.GroupServiceListGroupsProcedure, ""},
	{"/v1/groups/{name}", godwitv1connect.GroupServiceGetGroupProcedure, "name"},
	{"/v1/completions", godwitv1connect.CompletionServiceListCompletionGroupsProcedure, ""},
	{"/v1/completions/{id}", godwitv1connect.CompletionServiceGetCompletionGroupProcedure, "id"},
	{"/v1/tasks", godwitv1connect.TaskServiceListTasksProcedure, ""},
	{"/v1/tasks/{id}", godwitv1connect.TaskServiceGetTaskProcedure, "id"},
	{"/v1/syncs", godwitv1connect.SyncServiceListSyncsProcedure, ""},
	{"/v1/syncs/{name}", godwitv1connect.SyncServiceGetSyncProcedure, "name"},
	{"/v1/syncs/{name}/explain", godwitv1connect.SyncServiceExplainSyncProcedure, "name"},
	{"/v1/syncs/{name}/entries", godwitv1connect.SyncServiceListSyncEntriesProcedure, "name"},
	{"/v1/warm", godwitv1connect.WarmServiceListWarmSetsProcedure, ""},
	{"/v1/warm/{name}", godwitv1connect.WarmServiceGetWarmSetProcedure, "name"},
	{"/v1/remotes", godwitv1connect.RemoteServiceListRemotesProcedure, ""},
	{"/v1/remotes/{name}", godwitv1connect.RemoteServiceGetRemoteProcedure, "name"},
	{"/v1/hosts", godwitv1connect.ClusterServiceListHostsProcedure, ""},
	{"/v1/nodes", godwitv1connect.ClusterServiceListNodesProcedure, ""},
	{"/v1/nodes/{name}", godwitv1connect.ClusterServiceGetNodeProcedure, "name"},
	{"/v1/whoami", godwitv1connect.TeamServiceGetCallerProcedure, ""},
	{"/v1/namespaces", godwitv1connect.TeamServiceListNamespacesProcedure, ""},
	{"/v1/namespaces/{name}", godwitv1connect.TeamServiceGetNamespaceProcedure, "name"},
}

// New returns the handler of all paths that begin with Prefix.
func New(cfg Config) http.Handler {
	cfg.Transfers = &cachedTransfers{Transfers: cfg.Transfers, answers: map[string]*cachedAnswer{}}
	mux := http.NewServeMux()
	for _, route := range routes {
		mux.Handle("GET "+route.Path, cfg.Authorize(route.Procedure, get{cfg, route}))
	}
	mux.HandleFunc(Prefix, refuseUnknown)
	return mux
}

// refuseUnknown responds to requests for unknown paths with an error that lists the known paths.
func refuseUnknown(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		w.Header().Set("Allow", "GET, HEAD")
		apigate.Refuse(w, r, http.StatusMethodNotAllowed, errcode.Errorf(errcode.Path,
			"routes under /v1 are read-only, except for PUT /v1/transfers/{id}/content; to "+
				"make changes, POST to a method such as /godwit.v1.TransferService/CreateTransfer (see /openapi.yaml)"))
		return
	}
	paths := make([]string, len(routes))
	for i, route := range routes {
		paths[i] = route.Path
	}
	apigate.Refuse(w, r, http.StatusNotFound, errcode.Errorf(errcode.Path, "not found; available routes are %s and /v1/transfers/{id}/content", strings.Join(paths, ", ")))
}

// get serves one route.
type get struct {
	Config
	route Route
}

// ServeHTTP implements [http.Handler].
func (g get) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	params := r.URL.Query()
	format := requestedFormat(r, params)
	params.Del(watchParam)
	if g.route.field != "" {
		params.Set(g.route.field, r.PathValue(g.route.field))
	}
	body, e := requestBody(g.route.Procedure, params)
	switch {
	case e != nil:
		apigate.Refuse(w, r, http.StatusBadRequest, e)
	case apigate.MethodOf(g.route.Procedure).IsStreamingServer():
		g.watch(w, r, max(format, formatLines), body)
	case format == formatJSON:
		g.Calls.ServeHTTP(w, rpcRequest(r, g.route.Procedure, body))
	default:
		done, e := g.Watchers.Add(r.Context())
		if e != nil {
			apigate.Refuse(w, r, e.Code.Info().HTTP, e)
			return
		}
		defer done()
		g.watch(w, r, format, body)
	}
}

// Routes returns the routes that call a method of the API.
func Routes() []Route { return slices.Clone(routes) }
