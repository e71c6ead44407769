package progress

import (
	"bytes"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// With --quiet a full disk is still reported, once.
func TestSilenceNamesAFullDisk(t *testing.T) {
	var errors bytes.Buffer
	a := &cli.App{Stderr: &errors}
	d := NewDisplay(a, Verbosity{Quiet: true}, 1)
	full := &pb.Transfer{
		Id: "a", Status: pb.Transfer_QUEUED, Destination: &pb.Endpoint{Url: "file:///srv/big.iso"},
		Error: &pb.Error{Code: "store.full", Message: "there is no space left"},
	}
	d.Show(&pb.Transfer{Id: "a", Status: pb.Transfer_RUNNING})
	d.Show(full)
	d.Show(full)
	if got := errors.String(); strings.Count(got, "no space left") != 1 || !strings.Contains(got, "Free up space") {
		t.Errorf("said %q", got)
	}
}
