package api

import (
	"net/http"

	"godwit/node/gate"
	"godwit/node/rest"
	"godwit/transfer/errcode"
)

// plain serves GET requests by way of the handler of all calls.
func (s *service) plain(calls http.Handler) http.Handler {
	gets := rest.New(rest.Config{Calls: calls, Transfers: s, Entries: s.listEntries, Failure: s.failure})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := s.untilClosing(r.Context())
		defer cancel()
		gate.WithStatus(gets, w, r.WithContext(ctx))
	})
}

// serveNothing says what there is to whoever asks for something else.
func serveNothing(w http.ResponseWriter, r *http.Request) {
	gate.Refuse(w, r, http.StatusNotFound, errcode.Errorf(errcode.Path, "nothing is here; read with GET below %s, or POST to /godwit.v1.SERVICE/METHOD, see /openapi.yaml", rest.Prefix))
}
