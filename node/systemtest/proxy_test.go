//go:build integration || race

package systemtest

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"godwit/client"
	"godwit/internal/speedtest"
	"godwit/node"
	"godwit/node/nodetest"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/backendtest"
)

// manualProxy returns the configuration of docs/operations.md, and the same with no setting but Host.
func manualProxy(t *testing.T) (recommended, defaults string) {
	t.Helper()
	page, err := os.ReadFile("../../docs/operations.md")
	block := regexp.MustCompile("(?s)```nginx\n(.*?)```").FindSubmatch(page)
	if err != nil || block == nil {
		t.Fatalf("the manual has no configuration for nginx: %v", err)
	}
	setting := regexp.MustCompile(`(?m)^ *(proxy_(http|request|buffering|read)|client_|large_).*$`)
	return string(block[1]), setting.ReplaceAllString(string(block[1]), "")
}

// startProxy runs nginx in front of a node, and returns the URL for clients.
func startProxy(t *testing.T, n *node.Node, config string) string {
	t.Helper()
	own := t.TempDir()
	addr := backendtest.Serve(t, "nginx", func(port string) []string {
		config = regexp.MustCompile(`server \S+:7480;`).ReplaceAllString(config, "server "+n.Addr()+";")
		config = regexp.MustCompile(`listen \S+;`).ReplaceAllString(config, "listen 127.0.0.1:"+port+";")
		for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
			config += fmt.Sprintf("%s_temp_path %s/%[1]s;\n", kind, own)
		}
		file := filepath.Join(own, "nginx.conf")
		whole := fmt.Sprintf("daemon off; master_process off; pid %s/pid; error_log stderr; events {}\nhttp { access_log off;\n%s}", own, config)
		if err := os.WriteFile(file, []byte(whole), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{"-e", "stderr", "-p", own, "-c", file}
	})
	return "http://" + addr + "/godwit"
}

// proxied is a node behind nginx.
type proxied struct {
	*badNode
	url    string
	client *client.Client
}

func (p proxied) do(method, path string, body io.Reader, headers ...string) *http.Response {
	p.t.Helper()
	req, _ := http.NewRequestWithContext(p.t.Context(), method, p.url+path, body)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	res, err := nodetest.HTTPClient(p.Node).Do(req)
	if err != nil {
		p.t.Fatalf("%s %s: %v, want a response", method, path, err)
	}
	p.t.Cleanup(func() { _ = res.Body.Close() })
	return res
}

func TestBehindNginx(t *testing.T) {
	t.Parallel()
	recommended, defaults := manualProxy(t)
	for name, config := range map[string]string{"manual": recommended, "defaults": defaults} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			speedtest.Program(t, "nginx")
			p := proxied{badNode: startBad(t, nil)}
			p.url = startProxy(t, p.Node, config)
			var err error
			if p.client, err = client.New(client.Config{Servers: []string{p.url}}); err != nil {
				t.Fatal(err)
			}
			p.pageKeepsItsPrefix()
			p.largeTokenGets(map[string]string{"defaults": "request.too_large"}[name])
			p.cutFilesFail()
			p.watchesAreNotHeldBack()
			p.largeUploadGets(map[string]int{"manual": http.StatusAccepted, "defaults": http.StatusRequestEntityTooLarge}[name])
		})
	}
}

func (p proxied) pageKeepsItsPrefix() {
	for _, path := range []string{"", "/", "/ui", "/ui/"} {
		res := p.do(http.MethodGet, path+"?namespace=ml", nil, "Accept", "text/html")
		if got, want := res.Request.URL.String(), p.url+"/ui/?namespace=ml"; got != want || res.StatusCode != http.StatusOK {
			p.t.Errorf("GET %q ended at %s with %s, want the page at %s", path, got, res.Status, want)
		}
	}
}

func (p proxied) largeTokenGets(code string) {
	c := nodetest.Must(client.New(client.Config{Servers: []string{p.url}, Token: strings.Repeat("x", 30<<10)}))(p.t)
	if _, err := c.Caller(p.t.Context()); client.CodeOf(err) != code {
		p.t.Errorf("call with a token of 30 KiB: %v, want code %q", err, code)
	}
}

// cutFilesFail reads files whose source stops halfway and then breaks off, by each route that sends content.
func (p proxied) cutFilesFail() {
	const half = 1 << 20
	breakOff := make(chan struct{}, 1)
	source := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/known" {
			w.Header().Set("Content-Length", fmt.Sprint(2*half))
		}
		if r.Method == http.MethodHead {
			return
		}
		_, _ = w.Write(make([]byte, half))
		w.(http.Flusher).Flush()
		if r.URL.Path == "/whole" {
			return
		}
		select {
		case <-breakOff:
		case <-r.Context().Done():
		}
		panic(http.ErrAbortHandler)
	}))
	p.t.Cleanup(source.Close)
	wantFailure := func(what string, res *http.Response, cut func()) {
		if _, err := res.Body.Read(make([]byte, 1)); err != nil || res.StatusCode >= http.StatusMultipleChoices {
			p.t.Fatalf("%s: the first byte came with %s, %v", what, res.Status, err)
		}
		cut()
		if n, err := io.Copy(io.Discard, res.Body); err == nil {
			p.t.Errorf("%s: %d bytes look like the whole file, want an error", what, n+1)
		}
	}
	link := func(name string) string {
		return p.want("", "TransferService/LinkContent", fmt.Sprintf(`{"url": "%s/%s"}`, source.URL, name)).field("path").(string)
	}
	if n, err := io.Copy(io.Discard, p.do(http.MethodGet, link("whole"), nil).Body); n != half || err != nil {
		p.t.Errorf("a whole file of unknown length came with %d bytes and %v, want %d", n, err, half)
	}
	for _, length := range []string{"known", "unknown"} {
		wantFailure("a link to a file of "+length+" length", p.do(http.MethodGet, link(length), nil), func() { breakOff <- struct{}{} })
	}
	for id, row := range map[string]struct{ path, ranges string }{
		"known":   {"/known", ""},
		"unknown": {"/unknown", ""},
		"range":   {"/known", "bytes=10-"},
	} {
		p.want("", createTransfer, fmt.Sprintf(`{"transfer": {"id": %q, "source": {"url": %q}, "destination": {"url": "file://%s/%[1]s"}, "partSize": 65536}}`,
			id, source.URL+row.path, p.root))
		res := p.do(http.MethodGet, "/v1/transfers/"+id+"/content", nil, "Range", row.ranges)
		wantFailure("the running download "+id, res, func() { p.want("", "TransferService/CancelTransfer", fmt.Sprintf(`{"id": %q}`, id)) })
	}
}

// watchesAreNotHeldBack reads the first state of a transfer that never changes.
func (p proxied) watchesAreNotHeldBack() {
	p.want("", createTransfer, p.transferOf("idle", ""))
	line, err := bufio.NewReader(p.do(http.MethodGet, "/v1/transfers/idle?watch", nil).Body).ReadString('\n')
	if !strings.Contains(line, "IDLE") {
		p.t.Errorf("the first line of a watch is %q, %v; want the idle transfer", line, err)
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), 50*time.Second)
	defer cancel()
	for got, err := range p.client.Watch(ctx, "idle") {
		if got.GetStatus() != pb.Transfer_IDLE {
			p.t.Errorf("the Go client's watch began with %v, %v; want the idle transfer", got, err)
		}
		break
	}
}

func (p proxied) largeUploadGets(status int) {
	p.want("", createTransfer, streamTo("large", "file://"+p.root+"/large", ""))
	res := p.do(http.MethodPut, "/v1/transfers/large/content", bytes.NewReader(make([]byte, 2<<20)), "Expect", "100-continue")
	if res.StatusCode != status {
		p.t.Errorf("a PUT of 2 MiB got %s, want %d", res.Status, status)
	}
	if _, _, err := p.client.Spool(p.t.Context(), bytes.NewReader(make([]byte, 2<<20))); (err == nil) != (status == http.StatusAccepted) {
		p.t.Errorf("Spool of 2 MiB gives %v, where a PUT gets %d", err, status)
	}
}

// nginx asks for the connection to be closed, and takes a node that resets it for dead.
func TestRefusedBodyDoesNotResetTheConnection(t *testing.T) {
	t.Parallel()
	b := startBad(t, nil)
	for _, head := range []string{"HTTP/1.0\r\n", "HTTP/1.1\r\nConnection: close\r\n"} {
		conn, err := net.Dial("tcp", b.Addr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		request := "PUT /v1/transfers/missing/content " + head + "Host: localhost\r\nContent-Length: 1000000\r\n\r\n"
		if _, err := io.WriteString(conn, request+strings.Repeat("x", 16<<10)); err != nil {
			t.Fatal(err)
		}
		response, err := io.ReadAll(conn)
		if err != nil || !bytes.Contains(response, []byte(" 404 ")) {
			t.Errorf("a refused PUT with %q got %q and %v, want status 404 and an orderly end", head, response, err)
		}
	}
}
