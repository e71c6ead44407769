package submit

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func TestRepairHintForModifiedUploadSource(t *testing.T) {
	for source, want := range map[string]bool{"file:///edited": true, "https://example.com/edited": false} {
		repair := RepairOf(&pb.Transfer{
			Direction:   pb.Transfer_UPLOAD,
			Source:      &pb.Endpoint{Url: source},
			Destination: &pb.Endpoint{Url: "webdav://example.org/edited"},
			Error:       &pb.Error{Code: string(errcode.SourceChanged), Message: "the source has changed"},
		})
		if got := strings.Contains(repair.Hint, "run the original command again"); got != want {
			t.Errorf("%s: the repair is %+v", source, repair)
		}
	}
}

func TestRepairHintForUntrustedCA(t *testing.T) {
	repair := RepairOfSync(&pb.Sync{
		Status:    pb.Sync_RUNNING,
		Template:  &pb.Transfer{Source: &pb.Endpoint{Url: "https://example.com/"}, Destination: &pb.Endpoint{Url: "file:///copy/"}},
		Attention: &pb.Error{Code: string(errcode.TLSVerify), Message: "the certificate is signed by an unknown CA"},
	})
	if !strings.Contains(repair.Hint, "--cacert FILE") {
		t.Errorf("the repair is %+v", repair)
	}
}

func TestRepairIsPrependedToExistingHint(t *testing.T) {
	waiting := stillWaiting(&pb.Error{Code: string(errcode.TLSVerify)}, "transfer", "cancel", "a")
	own, _ := errors.AsType[*cli.Error](Repair{Hint: needsCA}.Explain(nil, waiting))
	if !strings.Contains(own.Advice, "--cacert FILE") || !strings.HasSuffix(own.Advice, "To stop it:") {
		t.Errorf("the advice is %q", own.Advice)
	}
}

func TestRepairPrefersReasonOverMessage(t *testing.T) {
	for _, tt := range []struct {
		reason  errcode.Reason
		message string
		want    bool
	}{
		{errcode.PasswordRefused, "jump host list.txt: login failed; in other words", true},
		{errcode.AtJumpHost, "gate:22: login failed; there is no password and no key to try", false},
		{"", "/this; or that: login failed", true},
	} {
		repair := RepairOf(&pb.Transfer{
			Source: &pb.Endpoint{Url: "sftp://bob@example.com/this; or that"},
			Error:  &pb.Error{Code: string(errcode.Login), Reason: new(string(tt.reason)), Message: tt.message},
		})
		if got := slices.Contains(repair.Step, "--user"); got != tt.want {
			t.Errorf("%s: the repair is %+v", tt.message, repair)
		}
	}
}
