//go:build integration || race

package systemtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/client"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func TestListingWaitsForABusyServer(t *testing.T) {
	for name, c := range map[string]struct {
		retries int32
		want    []string
	}{
		"by default":   {0, []string{"a/f", string(errcode.StatusRetry)}},
		"with retries": {1000, []string{"a/f", "b/f", "c/f"}},
		"invalid":      {-1, []string{string(errcode.Retries)}},
	} {
		t.Run(name, func(t *testing.T) {
			nodetest.InVirtualTime(t, func(t *testing.T) {
				p := newParity(t)
				recovers := time.Now().Add(time.Minute)
				server := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					links := `<a href="f">f</a>`
					switch {
					case r.URL.Path == "/":
						links = `<a href="a/">a/</a> <a href="b/">b/</a> <a href="c/">c/</a>`
					case r.URL.Path == "/b/" && time.Now().Before(recovers):
						w.WriteHeader(http.StatusServiceUnavailable)
						return
					}
					fmt.Fprintf(w, "<html><title>Index of %s</title><body>%s</body></html>", r.URL.Path, links)
				}))
				reason := ""
				ctx := client.WithPlaceRetries(t.Context(), c.retries, func(wait *pb.RetryWait) { reason = wait.GetCause().GetMessage() })
				var got []string
				for entry, err := range p.c.Entries(ctx, &pb.ListEntriesRequest{Url: server.URL + "/", Recursive: true}) {
					got = append(got, entry.GetPath()+client.CodeOf(err))
				}
				if !slices.Equal(got, c.want) {
					t.Errorf("got %q, want %q", got, c.want)
				}
				if c.retries > 0 && !strings.Contains(reason, "503") {
					t.Errorf("got the reason %q, want status 503", reason)
				}
			})
		})
	}
}
