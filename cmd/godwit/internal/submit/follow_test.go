package submit

import (
	"strings"
	"testing"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
)

// Transfers that do not resume automatically should come with instructions for resuming them.
func TestRepairAdvice(t *testing.T) {
	for reason, want := range map[pb.Transfer_PauseReason]string{
		pb.Transfer_APPLICATION:       "To resume: godwit transfer resume a",
		pb.Transfer_RECOVERABLE_ERROR: "To resume: godwit transfer set a --url",
		pb.Transfer_SYSTEM_POLICY:     "",
	} {
		got := repairAdvice(&session.Session{}, &pb.Transfer{Id: "a", PauseReasons: []pb.Transfer_PauseReason{reason}})
		if !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("repairAdvice for %s = %q, want %q", reason, got, want)
		}
	}
}

func TestPreviousAttemptsDoNotCountAsRetries(t *testing.T) {
	for retries, want := range map[*int32]bool{nil: true, new(int32(2)): true, new(int32(0)): false} {
		if transfer := (&pb.Transfer{Attempts: 3, Retries: retries}); hasRetried(transfer) != want {
			t.Errorf("%v: want %t", transfer, want)
		}
	}
}

func TestHintForDeletedTransfer(t *testing.T) {
	r := &Runner{App: &cli.App{}}
	missing := &client.Error{Code: "transfer.not_found"}
	for status, want := range map[pb.Transfer_Status]string{pb.Transfer_RUNNING: vanishedAdvice, pb.Transfer_STATUS_UNSPECIFIED: ""} {
		if got := r.adviceFor(&pb.Transfer{Status: status}, missing); got != want {
			t.Errorf("%s: %q, want %q", status, got, want)
		}
	}
}
