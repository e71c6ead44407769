package api

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"connectrpc.com/connect/v2/connectproto"

	"godwit/internal/speedtest"
	"godwit/node/api/apigate"
	"godwit/node/api/auth"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Spool implements [Spooler]: it keeps nothing but a digest.
func (f *fakeEngine) Spool(_ context.Context, r io.Reader) (string, int64, error) {
	h := sha256.New()
	n, err := io.CopyBuffer(h, struct{ io.Reader }{r}, make([]byte, 1000))
	if err != nil {
		return "", 0, fmt.Errorf("spool: %w", err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return "", 0, f.err
	}
	f.spools++
	return fmt.Sprintf("file:///spool/%x", h.Sum(nil)), n, nil
}

// ways are the protocols that support client streams.
var ways = map[string][]connecthttp.Option{
	"Connect":      nil,
	"Connect JSON": {connecthttp.WithProtoJSON()},
	"gRPC":         {connecthttp.WithGRPC()},
	"gRPC-Web":     {connecthttp.WithGRPCWeb()},
}

func TestSpoolSource(t *testing.T) {
	speedtest.Slow(t)
	a := startAPI(t, nil)
	content := bytes.Repeat([]byte("godwit "), 5*apigate.MaxRequest/7)
	for name, options := range ways {
		t.Run(name, func(t *testing.T) {
			for _, size := range []int{0, 1, len(content)} {
				stream, err := a.connect(options...).SpoolSource(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				for rest := content[:size]; len(rest) > 0; {
					n := min(len(rest), 1<<20)
					if err := stream.Send(&pb.SpoolSourceRequest{Data: rest[:n]}); err != nil {
						t.Fatal(err)
					}
					rest = rest[n:]
				}
				answer, err := stream.CloseAndReceive()
				if err != nil {
					t.Fatal(err)
				}
				want := fmt.Sprintf("file:///spool/%x", sha256.Sum256(content[:size]))
				if answer.GetUrl() != want || answer.GetSize() != int64(size) {
					t.Errorf("%d bytes: %v, want %s", size, answer, want)
				}
			}
		})
	}
}

func TestSpoolSourceFails(t *testing.T) {
	a := startAPI(t, nil)
	a.engine.err = &errcode.Error{Code: errcode.StoreUnavailable, Op: "spool", Message: "the store is away"}
	stream, err := a.connect().SpoolSource(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err := stream.Send(&pb.SpoolSourceRequest{Data: []byte("x")}); err != nil {
		t.Fatal(err)
	}
	_, err = stream.CloseAndReceive()
	if got := detail(err).GetCode(); got != string(errcode.StoreUnavailable) {
		t.Errorf("SpoolSource without the store: %v, want %s", err, errcode.StoreUnavailable)
	}
}

// detail returns the API's error detail, which accompanies the Connect code.
func detail(err error) *pb.Error {
	failed, ok := errors.AsType[*connect.Error](err)
	if !ok || len(failed.Details()) == 0 {
		return nil
	}
	value, _ := connectproto.UnmarshalErrorDetail(failed.Details()[0])
	e, _ := value.(*pb.Error)
	return e
}

// TestBadSpool sends requests that are not streams of plain messages.
func TestBadSpool(t *testing.T) {
	a := startAPI(t, nil)
	const streamed = "application/connect+json"
	for name, row := range map[string]struct {
		body, contentType string
		header            []string
		code              errcode.Code
	}{
		"one message":    {`{"data":"AA=="}`, "application/json", nil, errcode.MediaType},
		"unknown type":   {`x`, "application/octet-stream", nil, errcode.MediaType},
		"gzip":           {envelope(`{}`), streamed, []string{"Connect-Content-Encoding", "gzip"}, errcode.MediaType},
		"gzip of gRPC":   {envelope(``), "application/grpc-web", []string{"Grpc-Encoding", "gzip"}, errcode.MediaType},
		"unknown field":  {envelope(`{"data":"AA==","CANARY":1}`), streamed, nil, errcode.JSON},
		"two keys":       {envelope(`{"data":"AA==","data":"AA=="}`), streamed, nil, errcode.JSON},
		"no Base64":      {envelope(`{"data":"AA=="}`) + envelope(`{"data":"CANARY!"}`), streamed, nil, errcode.JSON},
		"cut in a frame": {envelope(`{"data":"AA=="}`)[:9], streamed, nil, errcode.JSON},
		"cut in a head":  {"\x00\x00", streamed, nil, errcode.JSON},
		"too large":      {envelope(`{"data":"` + strings.Repeat("A", apigate.MaxRequest) + `"}`), streamed, nil, errcode.TooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			_, answer := a.post(t, "SpoolSource", row.body, append(row.header, "Content-Type", row.contentType)...)
			if !strings.Contains(answer, string(row.code)) && row.contentType != "application/grpc-web" {
				t.Errorf("%.300s, want %s", answer, row.code)
			}
			if strings.Contains(answer, "CANARY!") {
				t.Errorf("repeats a value: %s", answer)
			}
		})
	}
	if a.engine.spools > 0 {
		t.Errorf("%d of them were spooled", a.engine.spools)
	}
}

func TestSpoolSourceNeedsAToken(t *testing.T) {
	tokens, err := auth.NewFileTokens([]byte(testToken))
	if err != nil {
		t.Fatal(err)
	}
	a := startAPI(t, func(c *Config) { c.Tokens = tokens })
	stream, err := a.connect().SpoolSource(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	// Whether this message is sent depends on timing.
	_ = stream.Send(&pb.SpoolSourceRequest{Data: []byte("x")})
	if _, err := stream.CloseAndReceive(); connect.CodeOf(err) != connect.CodeUnauthenticated {
		t.Errorf("without a token: %v", err)
	}
	_, answer := a.post(t, "SpoolSource", envelope(`{}`), "Content-Type", "application/connect+json", "Sec-Fetch-Site", "cross-site")
	if !strings.Contains(answer, string(errcode.Origin)) {
		t.Errorf("from another site: %s", answer)
	}
	if a.engine.spools > 0 {
		t.Errorf("%d of them were spooled", a.engine.spools)
	}
}

func TestSpooledIsBounded(t *testing.T) {
	r := &spooled{size: maxSpooled - 3}
	r.take([]byte("abc"))
	p := make([]byte, 4)
	if n, err := r.Read(p); n != 3 || err != nil {
		t.Errorf("up to the limit: %d, %v", n, err)
	}
	r.take([]byte("d"))
	n, err := r.Read(p)
	if n != 0 || !errcode.Has(err, errcode.TooLarge) {
		t.Errorf("beyond: %d, %v", n, err)
	}
}
