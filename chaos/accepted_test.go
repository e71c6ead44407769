//go:build integration

package chaos

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"

	"godwit/client"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// acceptedURLs lists equivalent spellings of URLs. Each spelling in the field same creates the same
// transfer, which shows the URL given in stored. The URLs in the field another look similar but are
// different.
var acceptedURLs = []struct {
	name, stored  string
	same, another []string
}{
	{
		"port of another scheme", "http://one.example:443/A",
		[]string{"HTTP://ONE.example:443/A", "http://one.EXAMPLE:0443/A", "hTTp://one.example.:443/A", "http://one.example:443/A#frag"},
		[]string{"http://one.example:443/a", "https://one.example:443/A", "http://one.example/A"},
	},
	{
		"own port", "https://one.example/",
		[]string{"HTTPS://ONE.example:443/", "https://one.example", "https://one.example:/", "https://one.example#x"},
		[]string{"https://one.example/?", "http://one.example/", "https://www.one.example/"},
	},
	{
		"international", "http://xn--bcher-kva.example/",
		[]string{"http://bücher.example/", "http://BÜCHER.example:80", "http://XN--BCHER-KVA.example/"},
		[]string{"http://bucher.example/"},
	},
	{
		"path and query", "http://one.example/a/../b//c/%2F%2f",
		[]string{"http://ONE.example/a/../b//c/%2F%2f"},
		[]string{
			"http://one.example/b//c/%2F%2f", "http://one.example/a/../b/c/%2F%2f", "http://one.example/a/../b//c/%2f%2f",
			"http://one.example/a/../b//c/%2F%2f/", "http://one.example/a/../b//c///",
		},
	},
}

// TestAcceptedURLs creates the same transfer with every spelling of its URL, over JSON, gRPC and
// both modes of the command line.
func TestAcceptedURLs(t *testing.T) {
	t.Parallel()
	s := serve(t, nil)
	api := godwitv1connect.NewTransferServiceClient(rpctest.Client(h2c(t), s.url, connecthttp.WithGRPC()))
	env := environment(t)
	for i, c := range acceptedURLs {
		t.Run(c.name, func(t *testing.T) {
			data := t.TempDir()
			ways := map[string]func(source string) (stored, code string){
				"JSON": func(source string) (string, string) {
					body, err := json.Marshal(map[string]any{"start": false, "transfer": map[string]any{
						"id": fmt.Sprint("json", i), "source": map[string]string{"url": source},
						"destination": map[string]string{"url": "file://" + s.file(fmt.Sprint("json", i))},
					}})
					if err != nil {
						t.Fatal(err)
					}
					status, answer := s.call("CreateTransfer", string(body))
					if status != http.StatusOK {
						return "", refusal(t, answer).GetCode()
					}
					return sourceIn(t, answer), ""
				},
				"gRPC": func(source string) (string, string) {
					id := fmt.Sprint("grpc", i)
					no := false
					made, err := api.CreateTransfer(t.Context(), &pb.CreateTransferRequest{
						Start: &no, Transfer: download(id, source, s.file(id)),
					})
					if err != nil {
						return "", detailOf(t, err).GetCode()
					}
					return made.GetSource().GetUrl(), ""
				},
				"server": func(source string) (string, string) {
					return create(t, env, source, s.file(fmt.Sprint("cli", i)), "--id", fmt.Sprint("cli", i), "--server", s.url)
				},
				"own": func(source string) (string, string) {
					return create(t, env, source, data+"/f", "--id", "own", "--data-dir", data)
				},
			}
			for way, make := range ways {
				if (way == "server" || way == "own") && !chosen(i) {
					continue
				}
				for _, source := range append([]string{c.stored}, c.same...) {
					if stored, code := make(source); stored != c.stored || code != "" {
						t.Errorf("%s: %s is stored as %q %s, want %s", way, source, stored, code, c.stored)
					}
				}
				for _, source := range c.another {
					if stored, code := make(source); code != "id.conflict" {
						t.Errorf("%s: %s is stored as %q %s, want id.conflict", way, source, stored, code)
					}
				}
			}
		})
	}
	s.healthy()
}

// create makes a transfer with a command that does not start it.
func create(t *testing.T, env []string, source, dest string, args ...string) (stored, code string) {
	t.Helper()
	got := godwit(t, env, append([]string{"get", "--no-start", "-o", "json", "--no-progress", source, dest}, args...)...)
	if got.code != 0 {
		code, _ := got.failure()
		return "", code
	}
	return sourceIn(t, got.stdout), ""
}

func sourceIn(t *testing.T, text string) string {
	t.Helper()
	var made struct{ Source struct{ URL string } }
	if err := json.Unmarshal([]byte(text), &made); err != nil {
		t.Errorf("decoding the transfer %.300s: %v", text, err)
	}
	return made.Source.URL
}

// detailOf returns the error detail of a failed gRPC call.
func detailOf(t *testing.T, err error) *pb.Error {
	t.Helper()
	e, ok := errors.AsType[*connect.Error](err)
	if !ok || len(e.Details()) != 1 {
		t.Errorf("no refusal: %v", err)
		return nil
	}
	detail, err := connectproto.UnmarshalErrorDetail(e.Details()[0])
	if err != nil {
		t.Error(err)
		return nil
	}
	got, _ := detail.(*pb.Error)
	return got
}

// TestURLsAreSentAsGiven looks at the request line that the origin gets.
func TestURLsAreSentAsGiven(t *testing.T) {
	t.Parallel()
	var got atomic.Value
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got.Store(r.RequestURI)
		w.Header().Set("Content-Length", "2")
		_, _ = w.Write([]byte("ok")) // the client may have gone
	}))
	t.Cleanup(origin.Close)
	s := serve(t, nil)
	for i, target := range []string{
		"/a/../b//c/%2F%2f?x=%2f&y", "/%0d%0aX:%20y", "//double", "/?", "/a%2fb;p=1?a=b?c=d", "/%25?%zz", "/a[1]",
		"/" + strings.Repeat("a", 8000),
	} {
		id := fmt.Sprint("t", i)
		s.create(download(id, strings.Replace(origin.URL, "http", "HTTP", 1)+target+"#fragment", s.file(id)))
		if last := s.ended(id); last.GetStatus() != pb.Transfer_COMPLETED {
			t.Errorf("the download of %s ended as %v, want COMPLETED", target, last)
		}
		if got.Load() != target {
			t.Errorf("%s was sent as %s", target, got.Load())
		}
	}
	// Only the characters that are invalid in a request are encoded.
	s.create(download("pipe", origin.URL+"/a%2fb|c", s.file("pipe")))
	if last := s.ended("pipe"); last.GetStatus() != pb.Transfer_COMPLETED || got.Load() != "/a%2fb%7Cc" {
		t.Errorf("sent as %s: %v", got.Load(), last)
	}
	if _, err := s.Create(t.Context(), download("t0", origin.URL+"/b//c/%2F%2f?x=%2f&y", s.file("t0")), true); client.CodeOf(err) != "id.conflict" {
		t.Errorf("a cleaned path is taken for the one that was given: %v", err)
	}
}
