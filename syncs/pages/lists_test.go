package pages

import (
	"bytes"
	"fmt"
	"testing"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/plan"
	"godwit/transfer/content"
)

// The pieces of one list may be written by different nodes, so its bytes must never change.
func TestListIsEncodedAsOneMessage(t *testing.T) {
	list := plan.List{Files: []string{"a", "b"}, Checksums: map[string]content.Checksum{}}
	whole := &recordpb.SyncSpec{Files: list.Files, Checksums: map[string]string{}}
	for i := range 2500 {
		sum := content.Checksum{Algorithm: "md5", Digits: fmt.Sprintf("%032x", i)}
		list.Checksums[fmt.Sprint(i)] = sum
		whole.Checksums[fmt.Sprint(i)] = sum.String()
	}
	if !bytes.Equal(must(encodeList(list)), must(proto.MarshalOptions{Deterministic: true}.Marshal(whole))) {
		t.Error("the encoding differs from that of a single message")
	}
}
