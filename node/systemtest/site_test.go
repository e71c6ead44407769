//go:build integration || race

package systemtest

import (
	"testing"

	"godwit/internal/faulttest"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/backend/webtest"
)

// A transfer to S3 resumes at the server where it was created, regardless of the settings of a
// later process.
func TestTransferStaysAtItsServer(t *testing.T) {
	private := s3test.NewFake(t)
	other := s3test.NewFake(t)
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	cfg := config.Config{DataDir: t.TempDir(), EgressAllow: []string{"127.0.0.0/8"}}
	t.Setenv("AWS_ACCESS_KEY_ID", s3test.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", s3test.SecretKey)
	class := make(chan string, 1)
	private.SetFaults(func(c s3test.Call) s3test.Fault {
		if c.Op == "PutObject" {
			faulttest.Hit(t)
			class <- c.Header.Get("X-Amz-Storage-Class")
		}
		return s3test.Fault{}
	})
	t.Run("create", func(t *testing.T) {
		t.Setenv("AWS_ENDPOINT_URL", private.Endpoint)
		_, err := nodetest.RPC(startNode(t, cfg)).CreateTransfer(t.Context(), &pb.CreateTransferRequest{
			Transfer: &pb.Transfer{
				Id: "t1", Source: &pb.Endpoint{Url: origin.URL("/f")}, Destination: &pb.Endpoint{Url: "s3://bucket/key"},
				ObjectHeaders: []*pb.Header{{Name: "x-amz-storage-class", Value: "GLACIER_IR"}},
			},
			Start: new(false),
		})
		if err != nil {
			t.Fatal(err)
		}
	})
	t.Run("go on", func(t *testing.T) {
		t.Setenv("AWS_ENDPOINT_URL", other.Endpoint)
		client := nodetest.RPC(startNode(t, cfg))
		if _, err := client.StartTransfer(t.Context(), &pb.StartTransferRequest{Id: "t1"}); err != nil {
			t.Fatal(err)
		}
		if got := nodetest.Await(t, client); got.GetStatus() != pb.Transfer_COMPLETED {
			t.Errorf("with another AWS_ENDPOINT_URL the transfer ended as %v, want COMPLETED", got)
		}
	})
	if got := <-class; got != "GLACIER_IR" {
		t.Errorf("storage class %q", got)
	}
	if len(private.Objects()) != 1 || len(other.Objects()) != 0 {
		t.Errorf("%d objects where it was created, %d elsewhere", len(private.Objects()), len(other.Objects()))
	}
}

// If the URL of an S3 state store names no server, the AWS settings select the server, and results
// go to that server too.
func TestStateStoreFollowsTheSettings(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_ENDPOINT_URL_S3", "")
	t.Setenv("AWS_ENDPOINT_URL", "http://private.test")
	t.Setenv("AWS_REGION", "eu-west-1")
	for raw, want := range map[string]string{
		"s3://state/cluster": "http://private.test?region=eu-west-1",
		"s3://state/cluster?endpoint=http://own.test&region=here&addressing=path": "http://own.test?addressing=path&region=here",
		"dir:///state": "http://private.test?region=eu-west-1",
	} {
		state, err := config.ParseStateStore(raw)
		if err != nil {
			t.Fatal(err)
		}
		if cfg, err := state.ObjectConfig(nil); err != nil || cfg.Site() != want {
			t.Errorf("ObjectConfig of %s has the site %s, %v; want %s, nil", raw, cfg.Site(), err, want)
		}
	}
}
