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

	"connectrpc.com/connect/v2/connecthttp"

	"godwit/client"
	"godwit/cluster/clustertest"
	"godwit/node/api/rpctest"
	pb "godwit/protos/godwit/v1"
	"godwit/protos/godwit/v1/godwitv1connect"
)

// HTTPClient returns an HTTP client that can reach n, which must have been started by [Start] or [Run]. For a simulated
// node, the client runs on the same simulated host.
func HTTPClient(n Node) *http.Client {
	found, _ := nodeHosts.Load(n)
	if host, ok := found.(*clustertest.Host); ok {
		return &http.Client{Transport: delayed{host.Client().Transport}}
	}
	return &http.Client{Transport: http.DefaultTransport}
}

// delayed is a RoundTripper that sleeps before each request, so that no two calls happen at the same virtual time.
type delayed struct{ next http.RoundTripper }

func (d delayed) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(clustertest.Latency)
	return d.next.RoundTrip(r)
}

// RPC returns an API client with compression disabled, because compression would dominate the run time of tests that
// read content.
func RPC(n Node) godwitv1connect.TransferServiceClient {
	return godwitv1connect.NewTransferServiceClient(rpctest.Client(HTTPClient(n), "http://"+n.Addr(), connecthttp.WithCompressors()))
}

// Between returns a transfer from one URL to another.
func Between(id, source, destination string) *pb.Transfer {
	return &pb.Transfer{Id: id, Source: &pb.Endpoint{Url: source}, Destination: &pb.Endpoint{Url: destination}}
}

// Await waits for transfer "t1" to finish and returns its final state.
func Await(t *testing.T, client godwitv1connect.TransferServiceClient) *pb.Transfer {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stream, err := client.WatchTransfers(ctx, &pb.WatchTransfersRequest{Ids: []string{"t1"}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stream.Close() }()
	final, err := rpctest.Last(stream)
	if err != nil {
		t.Fatal(err)
	}
	return final.GetTransfer()
}

// ClientAs returns a client for n that authenticates with token and uses the given namespace.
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

// GetAs sends a GET request to n with the given bearer token and returns the response. The body is closed when the test
// ends.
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

// Get sends a GET request and returns the response body. It fails the test if the status is not the expected one.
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

// GRPCClient returns an HTTP client that uses HTTP/2 without TLS.
func GRPCClient(t *testing.T) *http.Client {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

// AccessKey returns S3 credentials for a remote, with a secret key that [NoCanary] detects.
func AccessKey(id string) *pb.RemoteSecret {
	return &pb.RemoteSecret{AccessKeyId: id, SecretAccessKey: "CANARY"}
}
