// Package outflow counts the upload bytes that have actually left this machine.
//
// Bytes read from the source are a poor measure, because in-memory parts and socket buffers can hold minutes of data on
// a slow link. A job adds a [Meter] to its context, and backends report each request body as a [Flow]. The meter
// queries the kernel only when it is read, so it adds no overhead to sending.
package outflow

import (
	"context"
	"net"
	"sync"
	"sync/atomic"

	"godwit/internal/congestion"
)

// Meter counts the bytes sent for a file across all of its requests. The zero value is ready to use. A Meter is safe
// for concurrent use.
type Meter struct {
	mu sync.Mutex // also guards the flows' fields
	// arrived is the total size in bytes of the uploads that have finished successfully.
	arrived int64
	open    map[*Flow]struct{}
	// connected is set by [Flow.Follow] and [Flow.Add].
	connected atomic.Bool
}

// Connected reports whether any flow has reached a server.
func (m *Meter) Connected() bool { return m.connected.Load() }

// scope says where the flows of a context are reported. It travels in the context because flows begin in HTTP
// transports, below the SDKs of object stores. A derived context gets a changed copy. Either field may be nil.
type scope struct {
	meter   *Meter
	observe func(context.Context, *Flow)
}

type scopeKey struct{}

func scopeOf(ctx context.Context) scope {
	s, _ := ctx.Value(scopeKey{}).(scope)
	return s
}

func withScope(ctx context.Context, s scope) context.Context {
	return context.WithValue(ctx, scopeKey{}, s)
}

// WithMeter returns a copy of ctx that carries m. Flows started with that context are counted by m.
func WithMeter(ctx context.Context, m *Meter) context.Context {
	return withScope(ctx, scope{meter: m, observe: scopeOf(ctx).observe})
}

// WithObserver returns a copy of ctx that makes [Begin] call observe with its context and the new flow.
func WithObserver(ctx context.Context, observe func(context.Context, *Flow)) context.Context {
	return withScope(ctx, scope{meter: scopeOf(ctx).meter, observe: observe})
}

// Reset discards all flows and sets the count to n bytes.
func (m *Meter) Reset(n int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.arrived = n
	m.open = nil
}

// Sent returns the number of bytes sent, excluding failed flows.
func (m *Meter) Sent() int64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	sum := m.arrived
	for f := range m.open {
		sum += f.update()
	}
	return sum
}

// Flow tracks the progress of one piece of data, such as a request body, that is being sent to a server. The methods of
// a nil Flow do nothing.
type Flow struct {
	meter      *Meter
	size, sent int64
	// socket is the socket passed to Follow, or nil if there is none or it has no statistics. start is the number of
	// bytes it had already sent when Follow was called.
	socket congestion.Socket
	start  int64
}

// Begin starts a flow of size bytes, which the caller must end. It returns nil if ctx has no meter.
func Begin(ctx context.Context, size int64) *Flow {
	s := scopeOf(ctx)
	m := s.meter
	if m == nil {
		return nil
	}
	f := &Flow{meter: m, size: size}
	if s.observe != nil {
		s.observe(ctx, f)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.open == nil {
		m.open = map[*Flow]struct{}{}
	}
	m.open[f] = struct{}{}
	return f
}

// Follow attributes all further bytes sent on conn to f. If conn wraps another connection, it must have a NetConn
// method, as tls.Conn does. If the kernel provides no byte count for conn, the entire flow is counted as sent.
func (f *Flow) Follow(conn net.Conn) {
	if f == nil {
		return
	}
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	f.meter.connected.Store(true)
	f.socket = congestion.SocketOf(conn)
	var ok bool
	if f.start, ok = bytesSent(f.socket); !ok {
		f.sent = f.size
	}
}

// Add records that the server acknowledged n more bytes. Use it instead of Follow when several flows share a
// connection.
func (f *Flow) Add(n int64) {
	if f == nil {
		return
	}
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	f.meter.connected.Store(true)
	f.sent += n
}

// Progress returns how many of the flow's size bytes were sent, and whether it is still in progress.
func (f *Flow) Progress() (sent, size int64, open bool) {
	if f == nil {
		return 0, 0, false
	}
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	_, open = f.meter.open[f]
	return f.update(), f.size, open
}

// update returns the number of bytes sent. It requires the meter's lock.
func (f *Flow) update() int64 {
	if total, ok := bytesSent(f.socket); ok {
		f.sent = total - f.start
	}
	return min(f.sent, f.size) // a socket also counts headers and TLS records
}

// End finishes the flow. Its bytes remain in the total only if arrived is true.
func (f *Flow) End(arrived bool) {
	if f == nil {
		return
	}
	f.meter.mu.Lock()
	defer f.meter.mu.Unlock()
	if _, open := f.meter.open[f]; open && arrived {
		f.meter.arrived += f.size
	}
	delete(f.meter.open, f)
}

// bytesSent returns the number of bytes sent on socket, as reported by the kernel. The socket may be nil or closed.
func bytesSent(socket congestion.Socket) (n int64, ok bool) {
	if socket == nil {
		return 0, false
	}
	stats, err := socket.Stats()
	return int64(stats.Sent), err == nil && stats.Sent > 0
}
