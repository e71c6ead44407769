//go:build integration || race

package systemtest

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/client"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

func TestRepeatedCallNeedsItsResult(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		if err := os.WriteFile(b.root+"/source", []byte("moved"), 0o600); err != nil {
			t.Fatal(err)
		}
		for id, create := range map[string]string{
			"download": b.downloadOf("download", "/f", ""),
			"stream":   streamTo("stream", "file://"+b.root+"/stream", ""),
			"move": fmt.Sprintf(`{"transfer": {"id": "move", "removeSource": true,
				"source": {"url": "file://%s/source"}, "destination": {"url": "file://%[1]s/move"}}}`, b.root),
		} {
			b.want("", createTransfer, create)
			if id == "stream" {
				b.putContent("", id, "content")
			}
			b.awaitTransfer(id)
			if again := b.want("", createTransfer, create); again.field("status") != "COMPLETED" {
				t.Errorf("the repeated %s is %s, want its record", id, again.body)
			}
			if err := os.Truncate(b.root+"/"+id, 1); err != nil {
				t.Fatal(err)
			}
			b.want(errcode.IDConflict, createTransfer, create)
			if err := os.Remove(b.root + "/" + id); err != nil {
				t.Fatal(err)
			}
			if refusal := b.want(errcode.IDConflict, createTransfer, create); !strings.Contains(refusal.body, `"transfer.id"`) {
				t.Errorf("the %s without its result gives %s, want the field transfer.id", id, refusal.body)
			}
			many := `{"transfers": [` + strings.TrimSuffix(strings.TrimPrefix(create, `{"transfer":`), "}") + `]}`
			if results := b.want("", "TransferService/CreateTransfers", many); !strings.Contains(results.body, "id.conflict") {
				t.Errorf("CreateTransfers gives %s for the %s without its result, want id.conflict", results.body, id)
			}
		}
	})
}

func TestRepeatedUploadAsksItsServer(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		var status atomic.Int32
		server := nodetest.StartServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPut && status.Load() != 0 {
				w.WriteHeader(int(status.Load()))
			}
		}))
		create := streamTo("a", server.URL+"/a", "")
		b.want("", createTransfer, create)
		b.putContent("", "a", "content")
		b.awaitTransfer("a")
		for sent, want := range map[int32]errcode.Code{http.StatusForbidden: "", http.StatusMethodNotAllowed: "", http.StatusNotFound: errcode.IDConflict} {
			status.Store(sent)
			b.want(want, createTransfer, create)
		}
		server.Close()
		if got := b.ask(createTransfer, create); !got.code().Retryable() {
			t.Errorf("without its server, the repeated upload gives %s, want an error that may be retried", got.body)
		}
	})
}

// losingFirst is a transport that loses the first response, after a call of meanwhile.
type losingFirst struct {
	next      http.RoundTripper
	meanwhile func()
}

func (l *losingFirst) RoundTrip(r *http.Request) (*http.Response, error) {
	res, err := l.next.RoundTrip(r)
	if err != nil || l.meanwhile == nil {
		return res, err
	}
	l.meanwhile()
	l.meanwhile = nil
	return nil, errors.Join(errors.New("the response is lost"), res.Body.Close())
}

func TestLostResponseIsNoConflict(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		transport := &losingFirst{next: nodetest.HTTPClient(b.Node).Transport}
		c, err := client.New(client.Config{Servers: []string{b.Addr()}, HTTPClient: &http.Client{Transport: transport}})
		if err != nil {
			t.Fatal(err)
		}
		want := &pb.Transfer{Id: "a", Source: &pb.Endpoint{Url: b.origin.URL("/f")}, Destination: &pb.Endpoint{Url: "file://" + b.root + "/a"}}
		transport.meanwhile = func() {
			time.Sleep(10 * time.Second)
			if err := os.Remove(b.root + "/a"); err != nil {
				t.Error(err)
			}
		}
		if got, err := c.Create(t.Context(), want, true); got.GetStatus() != pb.Transfer_COMPLETED {
			t.Errorf("a call whose file was taken before its retry gives %v, %v; want the record", got, err)
		}
		transport.meanwhile = func() {}
		if _, err := c.Create(t.Context(), want, true); client.CodeOf(err) != string(errcode.IDConflict) {
			t.Errorf("a later call, which is also retried, gives %v, want id.conflict", err)
		}
	})
}
