package backend_test

import (
	"net"
	"syscall"
	"testing"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

func TestOnlyUnknownHostOfStoreIsNotWorthRetrying(t *testing.T) {
	for name, c := range map[string]struct {
		cause error
		want  bool
	}{
		"unknown host":    {&net.DNSError{IsNotFound: true}, false},
		"failed resolver": {&net.DNSError{IsTemporary: true}, true},
		"refused":         {syscall.ECONNREFUSED, true},
	} {
		e := backend.StoreError(&storage.Error{Kind: storage.ErrUnavailable, Err: &net.OpError{Op: "dial", Err: c.cause}})
		if got := errcode.WorthRetrying(e.Code, e.Reason); got != c.want || e.Code != errcode.StoreUnavailable {
			t.Errorf("%s: got %s, worth retrying %t; want %t", name, e.Code, got, c.want)
		}
	}
}
