package session

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
)

// attachment connects a process to the node of a data folder, which runs in this process or in
// another one.
type attachment interface {
	HTTPClient() *http.Client
	// Hosting reports whether the node runs in this process.
	Hosting() bool
	// Guests returns how many other processes use the node in this process.
	Guests() int
	// Closed returns a channel that is closed when the process hosting the node exits.
	Closed() <-chan struct{}
	Close(ctx context.Context) error
}

var _ attachment = (*node.Attachment)(nil)

// embeddedNode sends requests to a data folder's node. If the process hosting the node exits, the next request
// reattaches, which may start the node in this process. It is safe for concurrent use.
type embeddedNode struct {
	dataDir string
	join    func(ctx context.Context) (attachment, error)

	mu   sync.Mutex // guards the fields below; held while joining
	at   attachment
	left bool
	// failure is set if the node hosted by this process failed. The node is not restarted, because a new one would
	// either fail in the same way or be unaware of what the old one had done.
	failure error
}

// current returns a live connection to the node, connecting if necessary.
func (m *embeddedNode) current(ctx context.Context) (attachment, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.left {
		return nil, http.ErrServerClosed
	}
	if m.failure != nil {
		return nil, m.failure
	}
	if m.at != nil {
		select {
		case <-m.at.Closed():
			if err := m.at.Close(ctx); err != nil {
				reason := cli.Describe(err)
				m.failure = &cli.Error{
					Code:    reason.GetCode(),
					Message: reason.GetMessage(),
					Err:     http.ErrServerClosed,
					Advice:  "Run the command again. Leftover .godwit-part and .godwit-journal files at the destination can be deleted.",
				}
				return nil, m.failure
			}
			m.at = nil
		default:
			return m.at, nil
		}
	}
	at, err := m.join(ctx)
	if err != nil {
		return nil, err
	}
	m.at = at
	return at, nil
}

func (m *embeddedNode) hosting() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.at != nil && m.at.Hosting()
}

// hasGuests reports whether other processes use the node in this process.
func (m *embeddedNode) hasGuests() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.at != nil && m.at.Guests() > 0
}

// stopIfAlone stops the node if it runs in this process and no other process uses it. It reports whether it stopped the
// node.
func (m *embeddedNode) stopIfAlone() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.at == nil || !m.at.Hosting() || m.at.Guests() > 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	m.at.HTTPClient().CloseIdleConnections()
	if err := m.at.Close(ctx); err != nil {
		m.failure = errors.Join(err, http.ErrServerClosed) // ErrServerClosed prevents retries
	}
	m.at = nil
	return true
}

// Do sends a request to the process that runs the node.
func (m *embeddedNode) Do(r *http.Request) (*http.Response, error) {
	at, err := m.current(r.Context())
	if err != nil {
		return nil, err
	}
	return at.HTTPClient().Do(r)
}

// leave disconnects from the node. If the node runs in this process, running transfers are stopped and their state is
// saved.
func (m *embeddedNode) leave(ctx context.Context) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.left = true
	if m.at == nil {
		return nil
	}
	// Close idle connections first, or the node would wait for them during shutdown.
	m.at.HTTPClient().CloseIdleConnections()
	return m.at.Close(ctx)
}
