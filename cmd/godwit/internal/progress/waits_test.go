package progress

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
)

func TestWaitNotices(t *testing.T) {
	for name, c := range map[string]struct {
		code    string
		status  pb.Transfer_Status
		outages int32
		done    int64
		// want is a part of the notice, or "" for no notice.
		want string
	}{
		"full disk":         {"store.full", pb.Transfer_QUEUED, 1, 0, "/srv/usb."},
		"no network":        {"net.offline", pb.Transfer_PAUSED, 2, 0, "--retries"},
		"publishing":        {"store.unavailable", pb.Transfer_RUNNING, 2, 10, "store.unavailable"},
		"single failure":    {"store.unavailable", pb.Transfer_QUEUED, 1, 0, ""},
		"running again":     {"store.unavailable", pb.Transfer_RUNNING, 5, 3, ""},
		"ordinary failure":  {"net.connect", pb.Transfer_QUEUED, 2, 0, ""},
		"failed after wait": {"store.full", pb.Transfer_FAILED, 5, 10, ""},
	} {
		transfer := &pb.Transfer{
			Status:      c.status,
			Outages:     &c.outages,
			Error:       &pb.Error{Code: c.code, Message: "failed"},
			Destination: &pb.Endpoint{Url: "file:///srv/usb/big.iso"},
			Progress:    &pb.Progress{BytesDone: c.done, BytesTotal: new(int64(10))},
		}
		if c.status == pb.Transfer_QUEUED || c.status == pb.Transfer_PAUSED {
			transfer.RetryTime = timestamppb.Now()
		}
		var notices waitNotices
		if got := notices.next(transfer); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if again := notices.next(transfer); again != "" {
			t.Errorf("%s: repeated %q", name, again)
		}
	}
}
