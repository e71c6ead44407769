package outflow_test

import (
	"io"
	"net"
	"testing"

	"godwit/internal/outflow"
)

// wrapped is a connection like that of TLS.
type wrapped struct{ net.Conn }

func (c wrapped) NetConn() net.Conn { return c.Conn }

func expect(t *testing.T, m *outflow.Meter, when string, want int64) {
	t.Helper()
	if got := m.Sent(); got != want {
		t.Errorf("%s: %d bytes sent, want %d", when, got, want)
	}
}

func TestFlowCountsWhatItsSocketSends(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	// The reply acknowledges the bytes.
	send := func(n int) {
		client.Write(make([]byte, n))
		io.ReadFull(server, make([]byte, n))
		server.Write([]byte{0})
		io.ReadFull(client, []byte{0})
	}

	var m outflow.Meter
	send(70)
	flow := outflow.Begin(outflow.WithMeter(t.Context(), &m), 1000)
	flow.Follow(wrapped{wrapped{client}})
	expect(t, &m, "on a reused connection", 0)
	send(300)
	expect(t, &m, "after a write", 300)
	send(800)
	expect(t, &m, "after more than the content", 1000)
	client.Close()
	expect(t, &m, "after the connection closed", 1000)
}

func TestOnlyArrivedFlowsKeepCounting(t *testing.T) {
	var m outflow.Meter
	ctx := outflow.WithMeter(t.Context(), &m)
	arrives := outflow.Begin(ctx, 100)
	fails := outflow.Begin(ctx, 100)
	stale := outflow.Begin(ctx, 100)
	arrives.Add(10)
	fails.Add(20)
	expect(t, &m, "with open flows", 30)
	arrives.End(true)
	fails.End(false)
	expect(t, &m, "after they ended", 100)
	m.Reset(5)
	stale.End(true)
	expect(t, &m, "after a reset", 5)

	pipe, _ := net.Pipe()
	outflow.Begin(ctx, 100).Follow(pipe)
	expect(t, &m, "without a socket", 105)
}
