package hf_test

import (
	"bytes"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"godwit/internal/faulttest"
	"godwit/storage/backend/hf/hftest"
)

func TestLaterRangesSpareTheHub(t *testing.T) {
	var asked atomic.Int32
	hub, c := start(t, hftest.Token, hftest.Faults{Before: func(_ http.ResponseWriter, r *http.Request) bool {
		faulttest.Hit(t)
		if r.Header.Get("Authorization") != "" { // not the CDN
			asked.Add(1)
		}
		return false
	}})
	req := at(model + "/weights").Request()
	req.Shortcuts = new(sync.Map)
	whole, _ := read(t, c, req)
	hub.Commit(map[string][]byte{"weights": bytes.Repeat([]byte("x"), 5000)})
	req.Validator = whole.Validator
	req.Size = whole.Size
	req.Length = 1000
	for req.Offset = 1000; req.Offset < req.Size; req.Offset += req.Length {
		r, got := read(t, c, req)
		if !bytes.Equal(got, files["weights"][:1000]) || r.Checksum != whole.Checksum || !r.Validator.Same(whole.Validator) {
			t.Errorf("at %d: %.10q with %+v and %+v", req.Offset, got, r.Checksum, r.Validator)
		}
	}
	if got := asked.Load(); got != 2 {
		t.Errorf("the hub got %d requests, want one for the branch and one for its commit", got)
	}
}
