//go:build integration || race

package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"godwit/node/internal/attach"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/account"
	"godwit/storage/backend/gcs/gcstest"
	"godwit/storage/backend/webtest"
)

func TestCommandsUseTheirOwnAccountAndToken(t *testing.T) {
	dir := t.TempDir()
	origin := webtest.New(t, webtest.Options{Seed: 3, Size: 1 << 10})
	// Each command has a store of its own, and its name as its token.
	start := func(name string, failure error) (testCommand, *gcstest.Fake) {
		fake := gcstest.New("bucket")
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if got := r.Header.Get("Authorization"); got != "Bearer "+name {
				t.Errorf("the store of %s has received %q", name, got)
			}
			r.Header.Del("Authorization")
			fake.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		settings := attach.Settings{Stores: map[string]*account.Environment{"gs": {Settings: account.Settings{Endpoint: server.URL}}}}
		a, err := attachWith(t.Context(), EmbedConfig{DataDir: dir, Logger: nodetest.Logger(t)}, settings, attach.Secrets{
			Token: func(context.Context, string) (account.Token, error) { return account.Token{Value: name}, failure },
		})
		if err != nil {
			t.Fatal(err)
		}
		c := testCommand{a, t}
		t.Cleanup(c.end)
		return c, fake
	}
	host, one := start("host", nil)
	guest, two := start("guest", nil)
	wantCompleted(t, host.get("a", origin.URL("/f"), "gs://bucket/key"))
	if err := guest.create("a", origin.URL("/f"), "gs://bucket/key"); err == nil {
		t.Error("a transfer to another account counts as the same")
	}
	wantCompleted(t, guest.get("b", origin.URL("/f"), "gs://bucket/key"))
	if len(one.Keys("bucket")) != 1 || len(two.Keys("bucket")) != 1 {
		t.Errorf("the stores have %q and %q", one.Keys("bucket"), two.Keys("bucket"))
	}

	expired, _ := start("expired", &account.TokenError{Message: "log in again"})
	if err := expired.create("c", "gs://bucket/key", "file://"+t.TempDir()+"/f"); err == nil || !strings.Contains(err.Error(), "log in again") {
		t.Errorf("without a token: %v", err)
	}
	_, err := nodetest.Attached(host.Attachment).RetryTransfer(t.Context(), &pb.RetryTransferRequest{Id: "b"})
	if err == nil || !strings.Contains(err.Error(), "different server or account") {
		t.Errorf("retry in another account: %v", err)
	}
}
