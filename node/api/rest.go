package api

import (
	"context"
	"net/http"

	"godwit/node/api/apigate"
	"godwit/node/api/audit"
	"godwit/node/api/rest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// plain returns the handler for the REST GET routes. It forwards requests to calls, the handler for all API methods.
func (s *service) plain(calls http.Handler, guard apigate.Guard) http.Handler {
	var streams rest.Syncs
	if s.Syncs != nil {
		streams = syncService{s}
	}
	gets := rest.New(rest.Config{
		Calls:       calls,
		Transfers:   s,
		Completions: s,
		Syncs:       streams,
		Failure:     s.failure,
		Watchers:    &s.watchers,
		Authorize: func(procedure string, next http.Handler) http.Handler {
			return guard.Authorize(apigate.RouteOf(procedure), next)
		},
		Entries: func(ctx context.Context, req *pb.ListEntriesRequest, send func(*pb.Entry) error) error {
			audit.From(ctx).Describe(req)
			return s.listEntries(ctx, req, nil, send)
		},
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := s.untilClosing(r.Context())
		defer cancel()
		apigate.WithStatus(gets, w, r.WithContext(ctx))
	})
}

// serveNothing responds to a request for an unknown path with a description of the available paths.
func serveNothing(w http.ResponseWriter, r *http.Request) {
	apigate.Refuse(w, r, http.StatusNotFound, errcode.Errorf(errcode.Path, "not found; use GET under %s or POST to /godwit.v1.SERVICE/METHOD (see /openapi.yaml)", rest.Prefix))
}
