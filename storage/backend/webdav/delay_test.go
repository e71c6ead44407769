package webdav_test

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/transfer/errcode"
)

func TestFileThatIsShownLateIsSentOnce(t *testing.T) {
	for delay, want := range map[time.Duration]errcode.Code{
		500 * time.Millisecond: "",
		3 * time.Second:        "",
		4 * time.Second:        errcode.MaybeDuplicate,
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newFarServer(t, time.Millisecond)
			began := time.Now()
			s.hides = func(r *http.Request) bool {
				return r.Method != http.MethodPut && strings.HasSuffix(r.URL.Path, ".godwit-part") && time.Since(began) < delay
			}
			code := s.publish(t, "file")
			if got, _ := s.seen(); code != want || got["PUT"] != 1 {
				t.Errorf("a delay of %s: %q after %v", delay, code, got)
			}
		})
	}
}
