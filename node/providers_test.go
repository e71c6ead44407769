//go:build integration || race

package node

import (
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/webtest"
)

func TestCommandsUseTheirOwnAccount(t *testing.T) {
	dir := t.TempDir()
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	start := func() (testCommand, *gcstest.Fake) {
		fake := gcstest.New("bucket")
		server := httptest.NewServer(fake)
		t.Cleanup(server.Close)
		t.Setenv("STORAGE_EMULATOR_HOST", server.URL)
		return startCommand(t, dir, "unused", ""), fake
	}
	first, one := start()
	second, two := start()
	wantCompleted(t, first.get("a", origin.URL("/f"), "gs://bucket/key"))
	if err := second.create("a", origin.URL("/f"), "gs://bucket/key"); err == nil {
		t.Error("a transfer to another account counts as the same")
	}
	wantCompleted(t, second.get("b", origin.URL("/f"), "gs://bucket/key"))
	if len(one.Keys("bucket")) != 1 || len(two.Keys("bucket")) != 1 {
		t.Errorf("the stores have %q and %q", one.Keys("bucket"), two.Keys("bucket"))
	}
	_, err := nodetest.Attached(first.Attachment).RetryTransfer(t.Context(), &pb.RetryTransferRequest{Id: "b"})
	if err == nil || !strings.Contains(err.Error(), "different server or account") {
		t.Errorf("retry in another account: %v", err)
	}
}
