package submit

import (
	"testing"

	"google.golang.org/protobuf/proto"

	pb "godwit/protos/godwit/v1"
)

func TestPackRoundTrip(t *testing.T) {
	download := func(name, token string) *pb.Transfer {
		return &pb.Transfer{
			Id:           name,
			Source:       &pb.Endpoint{Url: "https://example.com/" + name, Remote: "site"},
			Destination:  &pb.Endpoint{Url: "file:///" + name},
			Headers:      []*pb.Header{{Name: "Authorization", Value: token}},
			Checksums:    &pb.Checksums{Sha256: name},
			ExpectedSize: new(int64(len(name))),
			Body:         []byte(name),
		}
	}
	messages := []*pb.Transfer{{}, download("a", "one"), download("b\xff", "one"), download("c", "two")}
	var packer Packer
	var packed []*Request
	for _, m := range messages {
		packed = append(packed, packer.Pack(proto.CloneOf(m)))
	}
	if packed[1].Options != packed[2].Options {
		t.Error("equal options are not shared")
	}
	packed[1].Message().Headers[0].Value = "changed"
	for i, want := range messages {
		if got := packed[i].Message(); !proto.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestIsDownload(t *testing.T) {
	const file, object = "file:///a", "s3://bucket/a"
	for r, want := range map[*Request]bool{
		{Source: object, name: file}: true,
		{Source: file, name: object}: false,
		{Source: object, name: file, Options: &pb.Transfer{RemoveSource: true}}: false,
	} {
		if r.isDownload() != want {
			t.Errorf("%+v: want %t", r, want)
		}
	}
}
