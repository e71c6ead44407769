//go:build integration || race

package systemtest

import (
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"godwit/client"
	"godwit/node/config"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// spooled returns the files in the spool of a node with the default state store.
func (b *badNode) spooled() []os.DirEntry {
	b.t.Helper()
	cfg := nodetest.Must(config.Config{DataDir: b.dataDir}.Validate())(b.t)
	state := nodetest.Must(config.ParseStateStore(cfg.StateStore))(b.t)
	files, _ := os.ReadDir(state.SpoolDir())
	return files
}

func streamTo(id, url, fields string) string {
	return fmt.Sprintf(`{"transfer": {"id": %q, "destination": {"url": %q}, "upload": {"stream": true}%s}}`, id, url, fields)
}

func (b *badNode) putContent(want errcode.Code, id, content string, headers ...string) {
	b.t.Helper()
	got := b.send(http.MethodPut, "/v1/transfers/"+id+"/content", content, headers...)
	if got.code() != want || got.status >= http.StatusInternalServerError || (want == "" && got.status != http.StatusAccepted) {
		b.t.Fatalf("PUT to %s with %q: %d %s, want %q", id, headers, got.status, got.body, want)
	}
}

func TestStreamIsDeliveredWholeAndOnce(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		file := filepath.Join(b.root, "a")
		create := streamTo("a", "file://"+file, "")
		b.want("", "TransferService/CreateTransfer", create)
		b.want(errcode.State, "TransferService/StartTransfer", `{"id": "a"}`)
		b.putContent(errcode.NotFound, "other", "x")
		b.putContent(errcode.Field, "a", "x", "Content-Range", "bytes 0-0/5")
		b.putContent(errcode.MediaType, "a", "x", "Content-Encoding", "gzip")
		b.putContent(errcode.MediaType, "a", "x", "Content-Type", "multipart/form-data; boundary=x")

		cut := io.MultiReader(strings.NewReader(strings.Repeat("x", 100_000)), iotest.ErrReader(io.ErrClosedPipe))
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+b.Addr()+"/v1/transfers/a/content", cut)
		if _, err := nodetest.HTTPClient(b.Node).Do(req); err == nil {
			t.Fatal("the request was not cut off")
		}
		time.Sleep(time.Minute)

		b.putContent("", "a", "hello")
		b.awaitTransfer("a")
		b.putContent(errcode.State, "a", "other")
		again := b.want("", "TransferService/CreateTransfer", create)
		if got, err := os.ReadFile(file); string(got) != "hello" || again.field("status") != "COMPLETED" {
			t.Errorf("the file has %.20q, %v; the transfer is %s", got, err, again.body)
		}
		if left := b.spooled(); len(left) > 0 {
			t.Errorf("the spool has %v", left)
		}

		// The same request may bring other content, so the old file is not its result.
		b.want("", "TransferService/DeleteTransfer", `{"id": "a"}`)
		b.want(errcode.DestExists, "TransferService/CreateTransfer", create)
	})
}

func TestStreamToAWebServer(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		received := make(chan string, 10)
		server := nodetest.StartServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			if r.Method == http.MethodPut {
				received <- string(body)
			}
		}))
		b.want(errcode.Field, "TransferService/CreateTransfer", streamTo("a", server.URL+"/a", `, "source": {"url": "file:///a"}`))
		create := streamTo("a", server.URL+"/a", `, "expectedSize": 5`)
		b.want("", "TransferService/CreateTransfer", create)
		b.putContent(errcode.SizeShort, "a", "hell")
		b.putContent(errcode.SizeExceeded, "a", "hello!")
		b.putContent("", "a", "hello")
		ended := b.awaitTransfer("a")
		if len(received) != 1 || <-received != "hello" {
			t.Errorf("the server lacks the content of %s", ended.body)
		}
		b.want("", "TransferService/CreateTransfer", create)
	})
}

func TestListByKind(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.want("", "TransferService/CreateTransfer", streamTo("up", "file://"+b.root+"/up", ""))
		b.want("", "TransferService/CreateTransfer", b.downloadOf("down", "/f", ""))
		b.putContent(errcode.State, "down", "x")
		for kinds, want := range map[string]int{"upload": 1, "download": 1, "copy,move": 0, "upload,download": 2} {
			found, _ := b.send(http.MethodGet, "/v1/transfers?kind="+kinds, "").field("transfers").([]any)
			if len(found) != want || (want == 1 && found[0].(map[string]any)["kind"] != kinds) {
				t.Errorf("the list with kind=%s is %v, want %d transfers of that kind", kinds, found, want)
			}
		}
		b.want(errcode.Filter, "TransferService/ListTransfers", `{"kinds": ["sync"]}`)
	})
}

// awaitTransfer returns a transfer when it has ended.
func (b *badNode) awaitTransfer(id string) answer {
	b.t.Helper()
	return b.until("TransferService/GetTransfer", fmt.Sprintf(`{"id": %q}`, id), func(a answer) bool { return a.field("finishTime") != nil })
}

func TestPutVerifiesDigests(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		encode := base64.StdEncoding.EncodeToString
		md5Sum := md5.Sum([]byte("hello"))
		sha256Sum := sha256.Sum256([]byte("hello"))
		sha512Sum := sha512.Sum512([]byte("hello"))
		for i, headers := range [][]string{
			{"Content-MD5", encode(md5Sum[:])},
			{"Content-Digest", "sha-256=:" + encode(sha256Sum[:]) + ":"},
			{"Content-Digest", "unixsum=:AAA=:, sha-512=:" + encode(sha512Sum[:]) + ":"},
		} {
			id := fmt.Sprint("s", i)
			b.want("", createTransfer, streamTo(id, "file://"+b.root+"/"+id, ""))
			b.putContent(errcode.Checksum, id, "hello", headers[0], "sha-256=:00:")
			for _, wrong := range []string{"hallo", "", strings.Repeat("x", 1<<20)} {
				b.putContent(errcode.Mismatch, id, wrong, headers...)
			}
			if left := b.spooled(); len(left) > 0 {
				t.Errorf("after wrong content for %q, the spool has %v", headers, left)
			}
			b.putContent("", id, "hello", headers...)
			b.awaitTransfer(id)
			time.Sleep(time.Minute) // for the removal of the spooled content
			if got, err := os.ReadFile(b.root + "/" + id); string(got) != "hello" {
				t.Errorf("with %q, the file has %.20q, %v; want hello", headers, got, err)
			}
		}
	})
}

// beginPut sends the first bytes of a stream's content. The channel gets the status of the response, or 0.
func beginPut(t *testing.T, c *http.Client, api, id string) (*io.PipeWriter, chan int) {
	r, w := io.Pipe()
	status := make(chan int, 1)
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+api+"/v1/transfers/"+id+"/content", r)
	go func() {
		defer close(status)
		if res, err := c.Do(req); err == nil {
			_ = res.Body.Close()
			status <- res.StatusCode
		}
	}()
	_, _ = w.Write([]byte("first"))
	return w, status
}

func TestIdleStreamGivesUpItsDestination(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		to := "file://" + b.root + "/file"
		b.want("", createTransfer, streamTo("refused", to, ""))
		b.want("", createTransfer, streamTo("stalled", to, ""))
		if got := b.awaitTransfer("refused"); got.field("status") != "CANCELED" || !strings.Contains(got.body, "transfer stalled needed its destination") {
			t.Errorf("the displaced stream is %s, want it canceled with a reason", got.body)
		}
		b.putContent(errcode.State, "refused", "late")

		stalled, status := beginPut(t, nodetest.HTTPClient(b.Node), b.Addr(), "stalled")
		later := streamTo("later", to, `, "startTime": "2999-01-01T00:00:00Z"`)
		b.want(errcode.DestBusy, createTransfer, later)
		time.Sleep(time.Minute)
		_ = stalled.Close()
		if got := <-status; got != http.StatusBadRequest {
			t.Errorf("a PUT whose body stalls gets the status %d, want 400", got)
		}
		b.want("", createTransfer, later)
		b.putContent("", "later", "accepted")
		b.want(errcode.DestBusy, createTransfer, streamTo("last", to, ""))
	})
}

func TestStreamThatAnotherNodeReceivesKeepsItsDestination(t *testing.T) {
	simulate(t, func(s *simulation) {
		c := s.StartNodes(2)
		to := &pb.Endpoint{Url: "file://" + s.Shared.Root + "/file"}
		create := func(id string) (*pb.Transfer, error) {
			return c.Create(s.Context(), &pb.Transfer{Id: id, Destination: to, Upload: &pb.Upload{Stream: new(true)}}, true)
		}
		_, err := create("first")
		s.Check(err)
		body, status := beginPut(s.T, s.Servers.Client(), "10.0.0.2:7480", "first")
		// Only the node that owns the first stream refuses a second writer, so some ids are accepted.
		id := ""
		for i := 0; client.CodeOf(err) != string(errcode.DestBusy) && i < 20; i++ {
			id = fmt.Sprint("next", i)
			if _, err = create(id); err == nil {
				_, err = c.Cancel(s.Context(), id, "")
			}
		}
		if got := s.Get(c, "first"); err == nil || got.GetStatus() != pb.Transfer_IDLE {
			s.Fatalf("while it receives content, the stream is %s, and a second one gives %v; want IDLE and dest.busy", got.GetStatus(), err)
		}
		_ = body.CloseWithError(io.ErrClosedPipe)
		<-status
		if _, err := create(id); err != nil || s.Get(c, "first").GetStatus() != pb.Transfer_CANCELED {
			s.Errorf("after its client has left, a second stream gives %v, want the first one canceled", err)
		}
	})
}
