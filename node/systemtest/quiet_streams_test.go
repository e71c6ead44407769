//go:build integration || race

package systemtest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"godwit/client"
	"godwit/node/api/rpctest"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

func TestQuietWatchesSendSpaces(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.want("", createCompletion, `{"completionGroup": {"id": "open"}}`)
		b.pausedSync("paused")
		for _, path := range []string{"/v1/transfers", "/v1/completions/open", "/v1/syncs/paused", "/v1/summary"} {
			body := b.readFor(50*time.Second, path+"?watch")
			lines := strings.Split(body, "\n")
			if rest := lines[len(lines)-1]; rest != "   " {
				t.Errorf("after its last line, a watch of %s sent %q in 50 s, want three spaces", path, rest)
			}
			for _, line := range lines[:len(lines)-1] {
				if !json.Valid([]byte(line)) {
					t.Errorf("a watch of %s sent the line %q, want JSON", path, line)
				}
			}
		}
	})
}

// pausedSync creates a sync whose run does not change.
func (b *badNode) pausedSync(name string) {
	silent := nodetest.StartServer(b.t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	b.want("", "SyncService/CreateSync", fmt.Sprintf(`{"run": true, "sync": {"name": %q, "template":
		{"source": {"url": "%s/"}, "destination": {"url": "file://%s/%[1]s/"}}}}`, name, silent.URL, b.root))
	b.want("", "SyncService/PauseSync", fmt.Sprintf(`{"name": %q}`, name))
	time.Sleep(time.Minute)
}

// receivedIn returns the messages that a stream sends within a time.
func receivedIn[Request, Response any, Stream interface {
	Receive() (*Response, error)
	Close() error
}](t *testing.T, limit time.Duration, call func(context.Context, *Request) (Stream, error), req *Request) (messages []*Response) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer time.AfterFunc(limit, cancel).Stop()
	stream, err := call(ctx, req)
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	for response, err := range rpctest.Messages(stream) {
		if err != nil {
			break
		}
		messages = append(messages, response)
	}
	return messages
}

func TestQuietWatchesRepeatTheirState(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.want("", createTransfer, b.transferOf("idle", ""))
		b.pausedSync("paused")
		transfers := receivedIn(t, 50*time.Second, nodetest.RPC(b.Node).WatchTransfers, &pb.WatchTransfersRequest{Ids: []string{"idle"}})
		if len(transfers) < 3 || transfers[2].GetTransfer().GetId() != "idle" {
			t.Errorf("WatchTransfers sent %v in 50 s, want the transfer at least three times", transfers)
		}
		syncs := godwitv1connect.NewSyncServiceClient(rpctest.Client(nodetest.HTTPClient(b.Node), "http://"+b.Addr()))
		states := receivedIn(t, 50*time.Second, syncs.WatchSync, &pb.WatchSyncRequest{Name: "paused"})
		if len(states) != 3 || states[2].GetStatus() != pb.Sync_PAUSED {
			t.Errorf("WatchSync sent %v in 50 s, want the paused sync three times", states)
		}
	})
}

// slowFolder returns a folder on a web server with the file a, and the empty folder b whose listing takes 40 s in all.
func slowFolder(t *testing.T) string {
	return nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/":
			fmt.Fprint(w, `[{"name": "a", "type": "file", "size": 1, "mtime": "Mon, 02 Mar 2020 10:00:00 GMT"},
				{"name": "b", "type": "directory", "mtime": "Mon, 02 Mar 2020 10:00:00 GMT"}]`)
		case "/b/":
			for _, text := range []string{"[", " ", " ", "]"} {
				time.Sleep(10 * time.Second)
				fmt.Fprint(w, text)
				w.(http.Flusher).Flush()
			}
		default:
			fmt.Fprint(w, "a")
		}
	})).URL + "/"
}

func TestQuietListingsStayOpen(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		folder := slowFolder(t)
		body := b.readFor(time.Hour, "/v1/entries?recursive=true&url="+folder)
		if !strings.HasSuffix(body, "}  \n") || !json.Valid([]byte(body)) {
			t.Errorf("a listing that is quiet at its end sent %q, want one line that ends with two spaces", body)
		}
		if err := os.Mkdir(b.root+"/empty", 0o700); err != nil {
			t.Fatal(err)
		}
		places := godwitv1connect.NewPlaceServiceClient(rpctest.Client(nodetest.HTTPClient(b.Node), "http://"+b.Addr()))
		compared := receivedIn(t, time.Hour, places.ComparePlaces, &pb.ComparePlacesRequest{
			Source:      &pb.Endpoint{Url: folder},
			Destination: &pb.Endpoint{Url: "file://" + b.root + "/empty/"},
		})
		if len(compared) < 2 || compared[len(compared)-1].GetCounts().GetMissing() != 2 {
			t.Errorf("a slow comparison sent %v, want a filler, and the counts in the last message", compared)
		}
	})
}

// cutWhenQuiet is a transport that closes each connection after a minute, as a proxy does with a silent one.
type cutWhenQuiet struct{ next http.RoundTripper }

func (c cutWhenQuiet) RoundTrip(r *http.Request) (*http.Response, error) {
	trace := &httptrace.ClientTrace{GotConn: func(info httptrace.GotConnInfo) {
		time.AfterFunc(time.Minute, func() { _ = info.Conn.Close() })
	}}
	return c.next.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
}

func TestWatchOfNothingOutlastsAProxy(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		c, err := client.New(client.Config{Servers: []string{b.Addr()}, HTTPClient: &http.Client{Transport: cutWhenQuiet{nodetest.HTTPClient(b.Node).Transport}}})
		if err != nil {
			t.Fatal(err)
		}
		// The watch may see the transfer before its creator has the response, which the end of the test would cut off.
		var creator sync.WaitGroup
		defer creator.Wait()
		creator.Go(func() {
			time.Sleep(150 * time.Second)
			b.want("", createTransfer, b.transferOf("late", ""))
		})
		for got, err := range c.Watch(t.Context()) {
			if got.GetId() != "late" {
				t.Errorf("a watch that was cut twice gives %v, %v; want the new transfer", got, err)
			}
			break
		}
	})
}
