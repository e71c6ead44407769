package apigate

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/storagetest"
)

func TestExpiryEndsOnlyCallsThatCanReconnect(t *testing.T) {
	for _, tc := range []struct {
		method, route, role string
		ends                bool
	}{
		{http.MethodPost, "SyncService/WatchSync", "writer", true},
		{http.MethodGet, "TransferService/ListTransfers", "writer", true},
		{http.MethodGet, "CompletionService/GetCompletionGroup", "writer", true},
		{http.MethodPost, "TransferService/ListTransfers", "writer", false},
		{http.MethodPost, "TransferService/SpoolSource", "writer", false},
		{http.MethodPost, "TransferService/ReadTransfer", "writer", false},
		{http.MethodPost, "PlaceService/ComparePlaces", "writer", false},
		{http.MethodGet, "PlaceService/ListEntries", "writer", false},
		{http.MethodGet, "SyncService/ListSyncEntries", "viewer", false},
		{http.MethodGet, Content, "writer", false},
		{http.MethodPut, PutContent, "writer", false},
		{http.MethodPost, "ClusterService/DrainNode", "operator", false},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := newGuard(t, storagetest.NewMemory())
			token, err := g.Teams.CreateToken(t.Context(), "default", "root", &pb.CreateTokenRequest{Name: "ci", Role: tc.role, Ttl: durationpb.New(time.Minute)})
			if err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			handler := g.Authenticate(g.Authorize(tc.route, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				<-r.Context().Done()
				ended <- Revoked(r.Context())
			})))
			r := httptest.NewRequestWithContext(t.Context(), tc.method, "/", nil)
			r.Header.Set("Authorization", "Bearer "+token.GetSecret())
			go handler.ServeHTTP(httptest.NewRecorder(), r)
			time.Sleep(5 * time.Minute)
			if got := len(ended) > 0; got != tc.ends {
				t.Fatalf("%s %s: ended = %t after the token expired", tc.method, tc.route, got)
			}
			w := httptest.NewRecorder()
			handler.ServeHTTP(w, r)
			if w.Code != http.StatusUnauthorized {
				t.Errorf("%s %s: a new call got status %d", tc.method, tc.route, w.Code)
			}
			if err := g.Teams.RevokeToken(t.Context(), auth.Scope{Namespace: "default", Cluster: true}, "ci"); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
			if len(ended) == 0 {
				t.Errorf("%s %s continues after the token was revoked", tc.method, tc.route)
			}
		})
	}
}
