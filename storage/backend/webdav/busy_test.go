package webdav_test

import (
	"errors"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"godwit/storage"
	"godwit/storage/filecopy"
	"godwit/transfer/errcode"
)

func TestBusyServerGetsOnlyTheRefusedRequestAgain(t *testing.T) {
	for method, want := range map[string]int{"PROPFIND": 6, "MKCOL": 3, "PUT": 3, "MOVE": 3, "HEAD": 3} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, time.Millisecond)
			var requests atomic.Int32
			s.refuses = func(r *http.Request) bool { return r.Method == method && requests.Add(1) <= 2 }
			if code := s.publish(t, "d/file"); code != "" {
				t.Errorf("the upload to a server that refuses %s twice fails with %s, want success", method, code)
			}
			got, _ := s.seen()
			if method == "HEAD" {
				at := s.root
				at.Place = s.root.Below("d/file")
				_, err := s.client.Stat(t.Context(), at)
				must(t, err)
				got, _ = s.seen()
			}
			if got[method] != want || got["DELETE"] != 0 {
				t.Errorf("after refusing %s twice the server has seen %v, want that method %d times and no DELETE",
					method, got, want)
			}
		})
	}
}

func TestServerThatStaysBusyFailsTheUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, time.Millisecond)
		s.refuses = func(r *http.Request) bool { return r.Method == http.MethodPut }
		code := s.publish(t, "file")
		if got, _ := s.seen(); code != errcode.StatusRetry || got["PUT"] != 6 {
			t.Errorf("%q after %v", code, got)
		}
	})
}

func TestFileThatAppearsDuringAPauseIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFarServer(t, time.Millisecond)
		s.refuses = func(r *http.Request) bool {
			if r.Method != "MOVE" {
				return false
			}
			f, err := s.files.OpenFile(r.Context(), "file", os.O_CREATE|os.O_WRONLY, 0o600)
			return err == nil && f.Close() == nil
		}
		code := s.publish(t, "file")
		if got, _ := s.seen(); code != errcode.DestExists || got["MOVE"] != 1 {
			t.Errorf("%q after %v", code, got)
		}
	})
}

func TestLeaseIsCheckedAfterAPause(t *testing.T) {
	for _, method := range []string{"PUT", "MOVE"} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, time.Millisecond)
			var lost atomic.Bool
			s.refuses = func(r *http.Request) bool { return r.Method == method && !lost.Swap(true) }
			ctx := storage.WithPrecondition(t.Context(), func() error {
				if lost.Load() {
					return errors.New("the lease is lost")
				}
				return nil
			})
			to := filecopy.Target{Backend: s.client, At: s.root}
			to.At.Place = s.root.Below("file")
			to.Token = "token"
			_, err := filecopy.Publish(ctx, &filecopy.File{}, to)
			if got, _ := s.seen(); codeOf(err) != errcode.StoreUnavailable || got[method] != 1 {
				t.Errorf("%s: %v after %v", method, err, got)
			}
		})
	}
}
