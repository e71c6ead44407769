package node

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"godwit/transfer/errcode"
)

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
	inVirtualTime(t, func(t *testing.T) {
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
		if _, err := httpClient(b.Node).Do(req); err == nil {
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
		if left, _ := os.ReadDir(b.state.SpoolDir()); len(left) > 0 {
			t.Errorf("the spool has %v", left)
		}

		// The same request may bring other content, so the old file is not its result.
		b.want("", "TransferService/DeleteTransfer", `{"id": "a"}`)
		b.want(errcode.DestExists, "TransferService/CreateTransfer", create)
	})
}

func TestStreamToAWebServer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		received := make(chan string, 10)
		server := startServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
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
	inVirtualTime(t, func(t *testing.T) {
		b := startBad(t, nil)
		b.want("", "TransferService/CreateTransfer", streamTo("up", "file://"+b.root+"/up", ""))
		b.want("", "TransferService/CreateTransfer", b.downloadOf("down", "/f", ""))
		b.putContent(errcode.State, "down", "x")
		for kinds, want := range map[string]int{"upload": 1, "download": 1, "copy,move": 0, "upload,download": 2} {
			found, _ := b.send(http.MethodGet, "/v1/transfers?kind="+kinds, "").field("transfers").([]any)
			if len(found) != want || (want == 1 && found[0].(map[string]any)["kind"] != kinds) {
				t.Errorf("%s: %v", kinds, found)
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
