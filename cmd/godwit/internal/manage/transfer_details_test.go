package manage

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
)

func TestUploadInFull(t *testing.T) {
	var b strings.Builder
	transferDetails(&b, &pb.Transfer{
		Direction: pb.Transfer_UPLOAD, Status: pb.Transfer_COMPLETED, Destination: &pb.Endpoint{Url: "http://h/files/"},
		Response: &pb.Response{StatusCode: 201, BodyBytes: 70 << 10, BodyTruncated: true},
		Upload: &pb.Upload{
			Protocol: "auto", ChosenProtocol: "tus", ChosenReason: "it says so", MaybeDuplicate: true, ExpireTime: timestamppb.New(time.Unix(0, 0)),
			Form: &pb.Form{Parts: []*pb.FormPart{{Name: "a"}, {Name: "f", Source: &pb.Endpoint{Url: "file:///d/x"}}}},
		},
	}, time.Unix(0, 0))
	for _, want := range []string{
		"upload\n", "a form: a, f=@file:///d/x\n", "tus, because it says so\n", "the first 70.0 KiB, see godwit transfer cat\n",
		"1970-01-01T00:00:00Z\n", "may have arrived twice  yes\n",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("%q is missing in:\n%s", want, b.String())
		}
	}
}
