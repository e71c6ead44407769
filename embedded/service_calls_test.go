//go:build unix

package embedded

import (
	"strings"
	"testing"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

func TestEngineRefusesWhatNeedsAService(t *testing.T) {
	e := open(t, t.TempDir())
	ctx := t.Context()
	refusals := map[string]error{}
	_, _, refusals["LinkContent"] = e.LinkContent(ctx, "a", 0)
	_, refusals["CreateWarmSet"] = e.CreateWarmSet(ctx, &pb.WarmSet{Name: "a"})
	_, refusals["WaitWarmSet"] = e.WaitWarmSet(ctx, "a")
	_, refusals["Drain"] = e.Drain(ctx, "local")
	_, refusals["Cordon"] = e.Cordon(ctx, "local")
	_, refusals["CreateToken"] = e.CreateToken(ctx, "a", "viewer", 0)
	for call, err := range refusals {
		if client.CodeOf(err) != "server.required" || !strings.Contains(err.Error(), "requires a running service") {
			t.Errorf("%s: got %v, want server.required with the reason", call, err)
		}
	}
}
