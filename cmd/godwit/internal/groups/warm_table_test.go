package groups

import (
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestUnreadListHasOneCode(t *testing.T) {
	var out strings.Builder
	a := &cli.App{Stderr: &out, Format: cli.Table, Lookup: func(string) (string, bool) { return "", false }}
	a.ReportError(warmError(&pb.WarmSet{Error: &pb.Error{Code: "warm.list", Message: "no URL"}}))
	if !strings.Contains(out.String(), "no URL [warm.list]\n") {
		t.Errorf("got %q", out.String())
	}
}
