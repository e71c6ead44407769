package watch

import (
	"bytes"
	"testing"

	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// A new transfer and its record have the same key, although a record has nil in place of no headers.
func TestKeyOfRecord(t *testing.T) {
	created := transfer.State{Spec: request.Spec{Source: place.End{Place: place.Of("https://origin.example/f"), Headers: []place.Header{}}}}
	recorded := created
	recorded.Spec.Server().Headers = nil
	if key := keyOf(&created); key == nil || !bytes.Equal(key, keyOf(&recorded)) {
		t.Errorf("%x and %x", key, keyOf(&recorded))
	}
}

func TestDownloadsAreSharedWithinANamespaceOnly(t *testing.T) {
	key := func(ns, id string) string {
		return string(keyOf(&transfer.State{Spec: request.Spec{ID: id, Source: place.EndAt("https://origin.example/f")}.In(ns)}))
	}
	if key("ml", "a") != key("ml", "b") || key("ml", "a") == key("web", "a") || key("ml", "a") == key("default", "a") {
		t.Error("the keys do not follow the namespaces")
	}
}
