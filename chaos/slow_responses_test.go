//go:build integration

package chaos

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/internal/retry"
	"godwit/storage/backend/webtest"
)

// pacedWriter sends a response at about 3 MiB/s, and calls stall, if it is not nil, after the first bytes.
type pacedWriter struct {
	http.ResponseWriter
	stall func()
}

func (w *pacedWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p)
	_ = http.NewResponseController(w.ResponseWriter).Flush()
	if stall := w.stall; stall != nil {
		w.stall = nil
		stall()
	}
	time.Sleep(time.Duration(n) * time.Second / (3 << 20))
	return n, err
}

// TestSlowAndLateResponses downloads a file from a server that stalls one response and delays another. In some cases
// the file changes during the stall, so that a replacement would bring the new version. The result is never a mixture.
func TestSlowAndLateResponses(t *testing.T) {
	t.Parallel()
	for kind, make := range destinations {
		for _, changes := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, "/changes=", changes), func(t *testing.T) {
				t.Parallel()
				versions := []webtest.Content{{Seed: 1, Generation: 1, Size: contentSize}, {Seed: 1, Generation: 2, Size: contentSize}}
				var requests, version atomic.Int32
				hits := faulttest.For(t)
				hits.Expect("stall")
				server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					paced := &pacedWriter{ResponseWriter: w}
					c := versions[version.Load()]
					switch requests.Add(1) {
					case 2:
						paced.stall = func() {
							hits.Count("stall", true)
							_ = retry.Sleep(r.Context(), 300*time.Millisecond)
							if changes {
								version.Store(1)
							}
							_ = retry.Sleep(r.Context(), 5*time.Second)
						}
					case 4:
						_ = retry.Sleep(r.Context(), 3*time.Second)
					}
					w.Header().Set("Content-Type", "application/octet-stream")
					w.Header().Set("ETag", fmt.Sprintf(`"%d"`, c.Generation))
					http.ServeContent(paced, r, "", time.Time{}, io.NewSectionReader(c, 0, c.Size))
				}))
				t.Cleanup(server.Close)
				dest := make(t)
				judge(t, fetch(t, dest, server.URL+"/f"), "")
				dest.holds(t, versions[:version.Load()+1]...)
			})
		}
	}
}
