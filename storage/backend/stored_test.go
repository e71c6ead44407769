package backend

import (
	"testing"

	"godwit/storage"
	"godwit/transfer/errcode"
)

// A changed source costs the bytes that are stored, so only evidence may lead to that code.
func TestOnlyAnOffsetBeyondTheEndMeansAChange(t *testing.T) {
	if got := ReadError(BeyondEnd("bucket/key")); got.Code != errcode.SourceChanged {
		t.Errorf("an offset beyond the end gives %v", got)
	}
	if got := ReadError(&storage.Error{Op: "open", Name: "bucket/key", Kind: storage.ErrInvalid}); got.Code != errcode.StoreInvalid {
		t.Errorf("a refused request gives %v", got)
	}
}
