package record

import (
	"bytes"
	"slices"
	"testing"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func TestSecretUploadsAreSealed(t *testing.T) {
	s := &transfer.State{Phase: transfer.PhaseRunning}
	s.Spec = request.Spec{ID: "a", Direction: request.Download, Source: place.EndAt("https://h/a"), Destination: place.EndAt("gs://bucket/a")}
	s.Gen.Number = 1
	s.Gen.Upload = transfer.UploadRef{Name: "bucket/a", ID: "upload_id=new"}
	s.Garbage = []transfer.UploadRef{{Name: "bucket/a", ID: "upload_id=old"}}
	raw, _, err := NewTransfer("a").Encode(s, &recordpb.Owner{Node: "n1"}, 1, testSealer{})
	if err != nil || bytes.Contains(raw, []byte("upload_id")) {
		t.Fatalf("Encode = %q, %v; want a record without a readable upload_id, nil", raw, err)
	}
	r, err := parseTransfer(storage.Record{Key: TransferKey("a"), Body: raw}, testSealer{})
	if err != nil {
		t.Fatal(err)
	}
	if got := r.State(); got.Gen.Upload != s.Gen.Upload || !slices.Equal(got.Garbage, s.Garbage) {
		t.Errorf("got %v and %v", got.Gen.Upload, got.Garbage)
	}
}
