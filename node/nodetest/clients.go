package nodetest

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"godwit/client"
	"godwit/cluster/clustertest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// HTTPClient returns a client on the host of a node that [Start] or [Run] has started.
func HTTPClient(n Node) *http.Client {
	found, _ := nodeHosts.Load(n)
	if host, ok := found.(*clustertest.Host); ok {
		return &http.Client{Transport: delayed{host.Client().Transport}}
	}
	return &http.Client{Transport: http.DefaultTransport}
}

// delayed lets time pass before each request, so that no two calls have the same time.
type delayed struct{ next http.RoundTripper }

func (d delayed) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(clustertest.Latency)
	return d.next.RoundTrip(r)
}

// RPC returns a client without compression, which would take most of the time of tests that read
// results.
func RPC(n Node) godwitv1connect.TransferServiceClient {
	return godwitv1connect.NewTransferServiceClient(HTTPClient(n), "http://"+n.Addr(), connect.WithAcceptCompression("gzip", nil, nil))
}

// Between returns a transfer from one URL to another.
func Between(id, source, destination string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: destination}}
}

// Await watches transfer t1 to its end.
func Await(t *testing.T, client godwitv1connect.TransferServiceClient) *pb.Transfer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stream, err := client.WatchTransfers(ctx, connect.NewRequest(&pb.WatchTransfersRequest{Ids: []string{"t1"}}))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	var last *pb.Transfer
	for stream.Receive() {
		last = stream.Msg().GetTransfer()
	}
	if stream.Err() != nil {
		t.Fatal(stream.Err())
	}
	return last
}

// ClientAs returns a client of a node that presents a token, and works in a namespace.
func ClientAs(t *testing.T, n Node, token, namespace string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{n.Addr()}, Token: token, Namespace: namespace, HTTPClient: HTTPClient(n)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// IssueToken creates a token that is named after its role.
func IssueToken(t *testing.T, n Node, namespace, role string) string {
	t.Helper()
	token, err := ClientAs(t, n, RootToken, namespace).CreateToken(t.Context(), role, role, 0)
	if err != nil {
		t.Fatal(err)
	}
	return token.GetSecret()
}

// GetAs returns the response to a GET request, whose body the test closes.
func GetAs(t *testing.T, n Node, token, path string) *http.Response {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Addr()+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	res, err := HTTPClient(n).Do(req)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = res.Body.Close() })
	return res
}

// Get returns the body of a response, which must have the wanted status.
func Get(t *testing.T, client *http.Client, url string, want int) string {
	t.Helper()
	resp, err := client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != want {
		t.Fatalf("GET %s = %d %s, %v; want %d", url, resp.StatusCode, body, err, want)
	}
	return string(body)
}

// Raw sends bytes, and returns the first line of the response and whether the node then closed the
// connection.
func Raw(t *testing.T, n Node, request string) (string, bool) {
	t.Helper()
	conn, err := net.Dial("tcp", n.Addr())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	go func() { _, _ = io.WriteString(conn, request) }()
	r := bufio.NewReader(conn)
	line, err := r.ReadString('\n')
	if err != nil {
		return "", true
	}
	_, err = io.Copy(io.Discard, r)
	return strings.TrimSpace(line), err == nil || errors.Is(err, io.EOF) || strings.Contains(err.Error(), "reset")
}

// GRPCClient speaks HTTP/2 without TLS.
func GRPCClient(t *testing.T) *http.Client {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// AccessKey returns the secret of a remote in S3, in a form that [NoCanary] finds.
func AccessKey(id string) *pb.RemoteSecret {
	return &pb.RemoteSecret{AccessKeyId: id, SecretAccessKey: "CANARY"}
}
