//go:build integration || race

package node

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"godwit/internal/speedtest"
	"godwit/node/config"
	"godwit/node/nodetest"
)

const listProcedure = "/godwit.v1.TransferService/ListTransfers"

// TestHTTP2Floods_Long runs floods that have brought down other servers, each on one connection that
// never reads. The node must close the connection if its state would grow without bound. In every
// case goroutines and memory stay bounded, and other clients get responses.
func TestHTTP2Floods_Long(t *testing.T) {
	speedtest.Long(t)
	n := startNode(t, config.Config{})
	for _, flood := range []struct {
		name  string
		times int
		once  func(f *nodetest.Flooder, i int) error
		// ends means that the node must close the connection before everything is sent. Closing is
		// not required for floods that leave no state behind, such as refused streams, or frames
		// that each replace the previous one.
		ends bool
	}{
		{"rapid reset", 100_000, func(f *nodetest.Flooder, i int) error {
			return errors.Join(f.Open(i), f.WriteRSTStream(uint32(2*i+1), http2.ErrCodeCancel))
		}, false},
		{"streams", 100_000, (*nodetest.Flooder).Open, false},
		{"continuation", 4096, func(f *nodetest.Flooder, i int) error { // of 16 KiB each
			if i == 0 {
				return f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: f.Request})
			}
			return f.WriteContinuation(1, false, literal(i, 16<<10))
		}, true},
		{"settings", 400_000, func(f *nodetest.Flooder, _ int) error { return f.WriteSettings() }, false},
		{"ping", 4_000_000, func(f *nodetest.Flooder, _ int) error { return f.WritePing(false, [8]byte{}) }, true},
	} {
		t.Run(flood.name, func(t *testing.T) {
			goroutines := runtime.NumGoroutine()
			heap := heapInUse()
			conn, err := net.Dial("tcp", n.Addr())
			if err != nil {
				t.Fatal(err)
			}
			f := nodetest.NewFlooder(t, conn, listProcedure)
			// The flood is stronger with many frames in each packet.
			packets := bufio.NewWriterSize(conn, 32<<10)
			f.Framer = http2.NewFramer(packets, conn)
			sent := 0
			for err == nil && sent < flood.times {
				err = flood.once(f, sent)
				sent++
			}
			err = errors.Join(err, packets.Flush())
			t.Logf("%d of %d sent: %v", sent, flood.times, err)
			if flood.ends && err == nil {
				t.Error("the node took it all")
			}
			nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/livez", http.StatusOK)
			// Each accepted stream has a goroutine, and the number of streams is bounded (RFC 9113,
			// section 5.1.2).
			if now := runtime.NumGoroutine(); now > goroutines+300 {
				t.Errorf("%d goroutines, before %d", now, goroutines)
			}
			// If each stream held memory for a request, the total would be several times this
			// limit.
			if now := heapInUse(); now > heap+48<<20 {
				t.Errorf("%d bytes in use, before %d", now, heap)
			}
			_ = conn.Close()
		})
	}
	nodetest.Get(t, http.DefaultClient, "http://"+n.Addr()+"/readyz", http.StatusOK)
}

func heapInUse() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

// literal is a header field that is not indexed (RFC 7541, section 6.2.2).
func literal(i, size int) []byte {
	var block bytes.Buffer
	// Writing to memory never fails.
	_ = hpack.NewEncoder(&block).WriteField(hpack.HeaderField{
		Name: "x", Value: strings.Repeat(string(rune('!'+i%64)), size), Sensitive: true,
	})
	return block.Bytes()[:min(block.Len(), size)]
}

// TestSlowHeaders sends a header byte by byte and never ends it. The node ends
// the connection in time, whatever the protocol.
func TestSlowHeaders(t *testing.T) {
	for name, c := range map[string]struct {
		begin func(t *testing.T, conn net.Conn) (drip func(i int) error)
		after time.Duration
	}{
		"HTTP/1.1": {func(t *testing.T, conn net.Conn) func(int) error {
			if _, err := io.WriteString(conn, "GET /livez HTTP/1.1\r\nHost: localhost\r\nX: "); err != nil {
				t.Fatal(err)
			}
			return func(int) error { _, err := io.WriteString(conn, "x"); return err }
		}, readHeaderTimeout},
		"nothing at all": {func(*testing.T, net.Conn) func(int) error {
			return func(int) error { return nil }
		}, readHeaderTimeout},
		// In HTTP/2 the header is an unfinished frame, during which a ping cannot be acknowledged.
		"HTTP/2": {func(t *testing.T, conn net.Conn) func(int) error {
			f := nodetest.NewFlooder(t, conn, listProcedure)
			if err := f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: f.Request}); err != nil {
				t.Fatal(err)
			}
			return func(i int) error { return f.WriteContinuation(1, false, f.Request[:0]) }
		}, 2 * pingAfter},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := &pipes{conns: make(chan net.Conn), done: make(chan struct{})}
				n, err := newNode(inBubble(t), role{listener: l})
				if err != nil {
					t.Fatal(err)
				}
				go func() { _ = n.serve() }()
				defer func() { _ = n.server.Close() }()
				conn, far := net.Pipe()
				l.conns <- far
				closed := make(chan time.Duration, 1)
				began := time.Now()
				go func() {
					_, _ = io.Copy(io.Discard, conn)
					closed <- time.Since(began)
				}()
				drip := c.begin(t, conn)
				for i := 0; ; i++ {
					select {
					case after := <-closed:
						if after > c.after {
							t.Errorf("it ended after %v, want %v", after, c.after)
						}
						return
					case <-time.After(time.Second):
						if time.Since(began) > 10*c.after {
							t.Fatal("it does not end")
						}
						_ = drip(i) // it fails once the connection has ended
					}
				}
			})
		})
	}
}

// inBubble returns a configuration that opens no network sockets.
func inBubble(t *testing.T) config.Config {
	cfg, err := config.Config{
		Name: "n1", DataDir: t.TempDir(), APIAddr: "127.0.0.1:0", RemoteAddr: "127.0.0.1:0", GossipAddr: "127.0.0.1:0", Logger: nodetest.Logger(t),
	}.Validate()
	if err != nil {
		t.Fatal(err)
	}
	return cfg
}

// pipes is a listener with in-memory connections, whose deadlines use the virtual time of a
// synctest bubble.
type pipes struct {
	conns chan net.Conn
	done  chan struct{}
}

func (l *pipes) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *pipes) Close() error   { close(l.done); return nil }
func (l *pipes) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
