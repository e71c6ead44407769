package submit

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"godwit/client"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

func TestOlderServerCannotVouchForARepeatedUpload(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	c, err := client.New(client.Config{Servers: []string{server.URL}})
	if err != nil {
		t.Fatal(err)
	}
	q := acquirer{session: &session.Session{Client: c}}
	upload := &pb.Transfer{Id: "t", Direction: pb.Transfer_UPLOAD}
	if _, err := q.compareRepeated(t.Context(), upload, upload); err == nil || cli.Describe(err).GetCode() != "node.outdated" {
		t.Errorf("a comparison by a server without FindResult returned %v, want node.outdated", err)
	}
}
