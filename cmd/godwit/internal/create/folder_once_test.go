package create

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"godwit/client"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// A server before release 0.6.0 has no method NameSync.
func TestOlderServerGetsNoFolderToCopy(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	c, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	err = parse(t, cpCmd).syncs.askName(t.Context(), &session.Session{Client: c}, &pb.Sync{Name: "cp-1"})
	if client.CodeOf(err) != client.CodeIncompatible {
		t.Errorf("naming a copy returned %v, want %s", err, client.CodeIncompatible)
	}
}
