package postgrestest

import (
	"bufio"
	"encoding/binary"
	"io"
	"net"
	"regexp"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgproto3"
)

// changedRows matches the tag of a command that changed at least one row.
var changedRows = regexp.MustCompile(`^(INSERT 0|UPDATE|DELETE) [1-9]`)

// Proxy forwards plaintext connections to a server and injects faults. It is safe for concurrent use.
type Proxy struct {
	// Addr is the address that the proxy listens on.
	Addr string
	// LoseEvery makes the proxy drop the connection instead of acknowledging every nth commit that changed rows. Zero
	// disables this fault.
	LoseEvery atomic.Int64
	// Lost is the set of notice messages raised by transactions whose commit reply was dropped. A trigger can raise
	// notices to identify the affected changes.
	Lost sync.Map

	listener net.Listener
	server   atomic.Value
	commits  atomic.Int64
	// clients maps each open connection to whether its responses are being discarded.
	clients sync.Map
}

// NewProxy returns a proxy that forwards connections from listener to server until it is closed.
func NewProxy(listener net.Listener, server string) *Proxy {
	p := &Proxy{Addr: listener.Addr().String(), listener: listener}
	p.MoveTo(server)
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go p.forward(client, p.server.Load().(string))
		}
	}()
	return p
}

// MoveTo sends new connections to another server, as a change in DNS does.
func (p *Proxy) MoveTo(server string) { p.server.Store(server) }

// Drop closes the current connections.
func (p *Proxy) Drop() {
	for client := range p.clients.Range {
		client.(net.Conn).Close()
	}
}

// Silence stops delivering responses on all current connections, but leaves them open.
func (p *Proxy) Silence() {
	for client := range p.clients.Range {
		p.clients.CompareAndSwap(client, false, true)
	}
}

// Close ends the proxy.
func (p *Proxy) Close() {
	p.listener.Close()
	p.Drop()
}

func (p *Proxy) forward(client net.Conn, addr string) {
	defer client.Close()
	p.clients.Store(client, false)
	defer p.clients.Delete(client)
	server, err := net.Dial("tcp", addr)
	if err != nil {
		return
	}
	go func() {
		defer server.Close()
		_, _ = io.Copy(server, client)
	}()
	p.respond(client, bufio.NewReader(server))
}

// respond forwards the server's messages to the client until an error or an injected fault ends the connection.
func (p *Proxy) respond(client net.Conn, server *bufio.Reader) {
	const headerSize = 5 // the type and the length
	changed := false
	var notices []string
	for {
		header, err := server.Peek(headerSize)
		if err != nil {
			return
		}
		message := make([]byte, 1+binary.BigEndian.Uint32(header[1:]))
		if _, err := io.ReadFull(server, message); err != nil {
			return
		}
		var notice pgproto3.NoticeResponse
		kind := message[0]
		body := message[headerSize:]
		switch {
		case kind == 'N' && notice.Decode(body) == nil:
			notices = append(notices, notice.Message)
		case kind == 'C' && changedRows.Match(body):
			changed = true
		case kind == 'C' && string(body) == "COMMIT\x00":
			if n := p.LoseEvery.Load(); changed && n > 0 && p.commits.Add(1)%n == 0 {
				for _, text := range notices {
					p.Lost.Store(text, true)
				}
				return
			}
			changed = false
			notices = nil
		}
		if silenced, _ := p.clients.Load(client); !silenced.(bool) {
			_, _ = client.Write(message) // the other direction notices a closed connection
		}
	}
}
