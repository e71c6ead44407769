package record

import (
	"reflect"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/request"
)

// A node that takes over a download may publish it without another request to the source.
func TestMetadataIsRecorded(t *testing.T) {
	for _, want := range []content.Metadata{
		{},
		{HasMode: true},
		{
			ModTime:            time.Unix(1e9, 5).UTC(),
			Mode:               0o640,
			HasMode:            true,
			ContentType:        "text/plain",
			ContentEncoding:    "gzip",
			ContentDisposition: "attachment; filename=caf\xe9",
			ContentLanguage:    "de",
			CacheControl:       "no-store",
			Expires:            "0",
			User:               map[string]string{"a": "\xff", "empty": ""},
		},
	} {
		data, err := proto.Marshal(secretOf(&transfer.State{Gen: transfer.Generation{Metadata: want}}))
		if err != nil {
			t.Fatal(err)
		}
		secret := &recordpb.Secret{}
		if err := proto.Unmarshal(data, secret); err != nil {
			t.Fatal(err)
		}
		if got := decodeState(&recordpb.Transfer{}, secret).Gen.Metadata; !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

// A node that takes a transfer over replaces only the version that its sync has seen, and keeps the attributes.
func TestConditionOfALargeFileIsRecorded(t *testing.T) {
	body := &recordpb.Transfer{}
	encodeState(body, &transfer.State{Spec: request.Spec{ReplaceETag: "listed", OfMove: true}})
	if got := decodeState(body, &recordpb.Secret{}).Spec; got.ReplaceETag != "listed" || !got.OfMove {
		t.Errorf("got %q and %v", got.ReplaceETag, got.OfMove)
	}
}
