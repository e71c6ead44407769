//go:build integration

package nodes

import (
	"context"
	"net"
	"os"
	"testing"

	"godwit/storage/backend/webtest"
)

// TestNodesEndWithTheHarness checks that killing a harness leaves none of its processes running.
func TestNodesEndWithTheHarness(t *testing.T) {
	t.Parallel()
	free := webtest.FreeAddress()
	harness, err := Start(os.Args[0], nil, []string{helperEnv + "=start " + free})
	if err != nil {
		t.Fatal(err)
	}
	defer harness.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), StartTimeout)
	defer cancel()
	if err := harness.AwaitStdout(ctx, "started <nil>"); err != nil {
		t.Fatal(err)
	}
	dial := func() error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", free)
		if err == nil {
			err = conn.Close()
		}
		return err
	}
	if err := dial(); err != nil {
		t.Fatal(err)
	}
	harness.Kill()
	for dial() == nil {
		if err := Idle(ctx, Glance); err != nil {
			t.Fatalf("its process lives on: %v", err)
		}
	}
}
