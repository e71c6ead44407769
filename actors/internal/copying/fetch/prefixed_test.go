package fetch_test

import (
	"bytes"
	"context"
	"io"
	"testing"

	"godwit/actors/actorstest"
	"godwit/actors/internal/copying/fetch"
	"godwit/storage/backend"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// The loss of another program's partial file says nothing about the source, so the download tries again.
func TestLostFirstBytesAreTemporary(t *testing.T) {
	data := []byte("the whole content")
	source := backend.OpenFunc(func(_ context.Context, req backend.Request) (*backend.Response, error) {
		return &backend.Response{
			Size:      int64(len(data)),
			Offset:    req.Offset,
			Length:    req.Length,
			Ranges:    true,
			Validator: content.Validator{ETag: `"v1"`},
			Body:      io.NopCloser(bytes.NewReader(data[req.Offset:][:req.Length])),
		}, nil
	})
	store := actorstest.NewObjects(backend.Limits{})
	store.Publish("/partial", data[:8])
	p := &fetch.Prefixed{Source: source, Store: store, URL: "file:///partial"}
	req := backend.At("https://origin.example/f").Request()
	if confirmed, err := p.Confirm(t.Context(), req); !confirmed {
		t.Fatalf("the first bytes are not confirmed: %v", err)
	}

	store.Unpublish("/partial")
	_, err := p.Open(t.Context(), req)
	if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
		t.Errorf("got %v, want a temporary error", err)
	}
}
