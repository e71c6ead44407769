package submit

import (
	"strings"
	"testing"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestInterruptsUnrepeatable(t *testing.T) {
	running := func(method, protocol string, change func(*pb.Upload)) *pb.Transfer {
		u := &pb.Upload{ChosenProtocol: protocol}
		if change != nil {
			change(u)
		}
		return &pb.Transfer{Direction: pb.Transfer_UPLOAD, Status: pb.Transfer_RUNNING, Method: method, Upload: u}
	}
	queued := running("POST", "post", nil)
	queued.Status = pb.Transfer_QUEUED
	for name, tc := range map[string]struct {
		t    *pb.Transfer
		want bool
	}{
		"POST":            {running("POST", "post", nil), true},
		"PATCH":           {running("PATCH", "put", nil), true},
		"PUT":             {running("PUT", "put", nil), false},
		"with a key":      {running("POST", "post", func(u *pb.Upload) { u.IdempotencyKey = "k" }), false},
		"may be repeated": {running("POST", "post", func(u *pb.Upload) { u.RepeatUnsafe = true }), false},
		"tus":             {running("POST", "tus", nil), false},
		"not begun":       {queued, false},
		"a download":      {&pb.Transfer{Status: pb.Transfer_RUNNING, Method: "POST"}, false},
		"a list":          {nil, false},
	} {
		if got := unsafeToInterrupt(tc.t); got != tc.want {
			t.Errorf("%s: unsafeToInterrupt = %v, want %v", name, got, tc.want)
		}
	}
}

func TestPrintAnswerHint(t *testing.T) {
	var b strings.Builder
	r := &Runner{App: &cli.App{}}
	r.printAnswerHint(&b, &pb.Transfer{Id: "x", Direction: pb.Transfer_UPLOAD, Response: &pb.Response{BodyBytes: 70 << 10}})
	if b.String() != "To view the response (70.0 KiB): godwit transfer cat x\n" {
		t.Errorf("printAnswerHint printed %q, want %q",
			b.String(), "To view the response (70.0 KiB): godwit transfer cat x\n")
	}
}
