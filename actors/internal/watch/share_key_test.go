package watch

import (
	"bytes"
	"testing"

	"godwit/transfer"
	"godwit/transfer/remote"
	"godwit/transfer/request"
)

// A new transfer and its record have the same key, although a record has nil in place of no headers.
func TestKeyOfRecord(t *testing.T) {
	created := transfer.State{Spec: request.Spec{Source: "https://origin.example/f", Headers: []remote.Header{}}}
	recorded := created
	recorded.Spec.Headers = nil
	if key := keyOf(&created); key == nil || !bytes.Equal(key, keyOf(&recorded)) {
		t.Errorf("%x and %x", key, keyOf(&recorded))
	}
}
