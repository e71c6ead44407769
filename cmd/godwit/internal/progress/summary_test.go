package progress

import (
	"testing"
	"time"

	pb "godwit/protos/godwit/v1"
)

func TestSummaryOfAnUpload(t *testing.T) {
	got := Summary(nil, &pb.Transfer{
		Source:    &pb.Endpoint{Url: "file:///a"},
		Direction: pb.Transfer_UPLOAD, Destination: &pb.Endpoint{Url: "http://h/files/"}, Progress: &pb.Progress{BytesDone: 5},
		Response: &pb.Response{StatusCode: 201}, Upload: &pb.Upload{MaybeDuplicate: true},
	}, time.Second)
	if got != "http://h/files/  5 B  response 201  1.0s (5 B/s)  may have arrived twice  uploaded from /a" {
		t.Errorf("Summary = %q, want %q",
			got, "http://h/files/  5 B  response 201  1.0s (5 B/s)  may have arrived twice  uploaded from /a")
	}
}
