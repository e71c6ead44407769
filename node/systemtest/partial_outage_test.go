//go:build integration || race

package systemtest

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
)

func TestListOutlastsAPartialOutage(t *testing.T) {
	const (
		files  = 40
		length = 50 * time.Minute
	)
	// percent spreads the requests over the numbers below 100. A random sequence could serve only the canary requests.
	percent := func(n int) int { return (10*n + n/10) % 100 }
	// Each function reports whether the n-th request is served.
	for name, served := range map[string]func(n int, path string, age time.Duration) bool{
		"half of the first requests": func(n int, _ string, _ time.Duration) bool { return n <= 30 && n%2 == 1 },
		"fewer and fewer requests":   func(n int, _ string, age time.Duration) bool { return percent(n) < 20-int(age/(10*time.Second)) },
		"half of the files at first": func(_ int, path string, age time.Duration) bool { return age < 45*time.Second && path < "/3" },
		"more and more requests":     func(n int, _ string, age time.Duration) bool { return n <= 5 || percent(n) < int(age/time.Minute)-10 },
		"one request in ten":         func(n int, _ string, _ time.Duration) bool { return percent(n) < 10 },
		"flapping":                   func(n int, _ string, age time.Duration) bool { return n <= 5 || age%(3*time.Minute) > 170*time.Second },
	} {
		for _, status := range []int{http.StatusInternalServerError, http.StatusBadGateway} {
			t.Run(fmt.Sprint(name, "/", status), func(t *testing.T) {
				nodetest.InVirtualTime(t, func(t *testing.T) {
					server := startUnsteadyServer(t, 80, nil)
					n := startLongRetryNode(t)
					start := time.Now()
					var requests atomic.Int64
					server.instead.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						if age := time.Since(start); age > length || served(int(requests.Add(1)), r.URL.Path, age) {
							server.serve(w, r)
							return
						}
						w.WriteHeader(status)
					})))
					for i := range files {
						line := n.download(fmt.Sprint(i), fmt.Sprint(server.url, "/", i, ".zip"))
						line.RefusePage = new(true)
						line.ListId = new("list")
						line.Retries = new(int32(0)) // so a file that is taken for broken fails at once
						line.RetryFor = durationpb.New(24 * time.Hour)
						n.start(line)
						time.Sleep(5 * time.Millisecond)
					}
					time.Sleep(length + 2*time.Minute)
					for i := range files {
						n.expect(fmt.Sprint(i), pb.Transfer_COMPLETED, false)
					}
				})
			})
		}
	}
}

// No canary request is possible for uploads.
func TestUploadListEndsDespiteARejectedFile(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		server := startUnsteadyServer(t, 0, func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if r.URL.Path == "/bad" {
				w.WriteHeader(http.StatusInternalServerError)
			}
		})
		n := startLongRetryNode(t)
		if _, err := n.CreateCompletionGroup(t.Context(), &pb.CompletionGroup{Id: "all", Webhook: &pb.Webhook{Url: server.url}}); err != nil {
			t.Fatal(err)
		}
		for _, id := range []string{"a", "bad", "b"} {
			path := filepath.Join(n.root, id)
			if err := os.WriteFile(path, []byte("content"), 0o600); err != nil {
				t.Fatal(err)
			}
			to := &pb.Endpoint{Url: server.url + "/" + id}
			n.start(&pb.Transfer{Id: id, Method: http.MethodPut, Source: &pb.Endpoint{Url: "file://" + path}, Destination: to, CompletionGroup: "all"})
			time.Sleep(100 * time.Millisecond)
		}
		time.Sleep(30 * time.Minute)
		n.expect("b", pb.Transfer_COMPLETED, false)
		n.expect("bad", pb.Transfer_FAILED, true)
	})
}
