package session

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
)

// runningNode is a node in this process.
type runningNode interface {
	HTTPClient() *http.Client
	Name() string
	AddPipe(start string, rest io.Reader, interrupt func()) (remove func(), err error)
	// Closed returns a channel that is closed when the node has stopped.
	Closed() <-chan struct{}
	Close(ctx context.Context) error
}

var _ runningNode = (*node.Attachment)(nil)

// embeddedNode sends requests to the node in this process, which it starts when needed. It is safe for concurrent use.
type embeddedNode struct {
	start func(ctx context.Context) (runningNode, error)

	mu sync.Mutex // guards the fields below; held while starting
	at runningNode
	// failure is set if the node has failed, or the session has ended. The node is not restarted, because a new one
	// would either fail in the same way or be unaware of what the old one had done.
	failure error
}

// current returns the node, starting it if necessary.
func (m *embeddedNode) current(ctx context.Context) (runningNode, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.failure != nil {
		return nil, m.failure
	}
	if m.at == nil {
		at, err := m.start(ctx)
		if err != nil {
			return nil, err
		}
		m.at = at
	}
	select {
	case <-m.at.Closed():
		reason := cli.Describe(m.at.Close(ctx))
		m.failure = &cli.Error{
			Code:    reason.GetCode(),
			Message: reason.GetMessage(),
			Err:     http.ErrServerClosed,
			Advice:  "Run the command again. Leftover .godwit-part and .godwit-journal files at the destination can be deleted.",
		}
		return nil, m.failure
	default:
		return m.at, nil
	}
}

// Do sends a request to the node.
func (m *embeddedNode) Do(r *http.Request) (*http.Response, error) {
	at, err := m.current(r.Context())
	if err != nil {
		return nil, err
	}
	return at.HTTPClient().Do(r)
}

// stop stops the running transfers and saves their state. The next request starts a new node, unless final is set.
func (m *embeddedNode) stop(ctx context.Context, final bool) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.at != nil {
		err = m.at.Close(ctx)
		m.at = nil
	}
	if final || err != nil {
		m.failure = errors.Join(err, http.ErrServerClosed) // ErrServerClosed prevents retries
	}
	return err
}
