//go:build integration || race

package systemtest

import (
	"net/http"
	"slices"
	"testing"

	"godwit/node/api/rpctest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// The permission to put objects is enough to store results in S3, both new results and results that
// an error has interrupted.
func TestRightToPutIsEnough(t *testing.T) {
	fake := s3test.NewFake(t)
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	t.Setenv("AWS_ENDPOINT_URL", fake.Endpoint)
	granted := []string{"PutObject", "CreateMultipartUpload", "UploadPart", "CompleteMultipartUpload"}
	firstStored := make(chan struct{})
	fake.SetFaults(func(c s3test.Call) s3test.Fault {
		denied := s3test.Fault{Status: http.StatusForbidden, Code: "AccessDenied"}
		switch {
		case !slices.Contains(granted, c.Op):
			return denied
		case c.Op == "UploadPart" && c.N == 2:
			denied.Wait = firstStored
			return denied
		case c.Op == "CompleteMultipartUpload": // as some servers answer
			return s3test.Fault{Status: http.StatusOK, Raw: `<Result><ETag>"e"</ETag></Result>`, Apply: true}
		}
		return s3test.Fault{}
	})
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 12 << 20})
	client := nodetest.RPC(startNode(t, config.Config{EgressAllow: []string{"127.0.0.0/8"}}))
	_, err := client.CreateTransfer(t.Context(), &pb.CreateTransferRequest{Transfer: &pb.Transfer{
		Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "s3://bucket/key"}, PartSize: 5 << 20, Connections: 1,
	}})
	if err != nil {
		t.Fatal(err)
	}
	stream, err := client.WatchTransfers(t.Context(), &pb.WatchTransfersRequest{Ids: []string{"t1"}})
	if err != nil {
		t.Fatal(err)
	}
	for response := range rpctest.Messages(stream) {
		if response.GetTransfer().GetProgress().GetBytesDone() > 0 {
			break
		}
	}
	close(firstStored)
	_ = stream.Close()
	if got := nodetest.Await(t, client); got.GetError().GetCode() != "store.denied" {
		t.Fatalf("the first attempt ended as %v, want the error store.denied", got)
	}
	if _, err := client.RetryTransfer(t.Context(), &pb.RetryTransferRequest{Id: "t1"}); err != nil {
		t.Fatal(err)
	}
	if got := nodetest.Await(t, client); got.GetStatus() != pb.Transfer_COMPLETED || got.GetProgress().GetRestarts() != 0 {
		t.Fatalf("after RetryTransfer the transfer ended as %v, want COMPLETED without a restart", got)
	}
	if len(fake.Objects()["bucket/key"]) != 12<<20 || fake.Calls("ListParts") == 0 {
		t.Errorf("%d bytes, %d lists of parts", len(fake.Objects()["bucket/key"]), fake.Calls("ListParts"))
	}
}
