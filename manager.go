package godwit

import (
	"context"
	"iter"
	"net/http"

	"godwit/client"
	pb "godwit/protos/godwit/v1"
)

// Manager starts transfers, and finds them again.
type Manager struct {
	client *client.Client
	// relay is nil unless the manager comes from Open.
	relay *relay
	// open ends with Close.
	open     context.Context
	endWaits context.CancelFunc
}

// New uses a service or an embedded engine. Paths are on the machine of the service, and must be absolute.
// With a service older than version 0.7.0, Start and StartGroup fail with ErrOutdated.
func New(c *client.Client) *Manager {
	m := &Manager{client: c}
	m.open, m.endWaits = context.WithCancel(context.Background())
	return m
}

// Start returns when the transfer no longer depends on this program.
func (m *Manager) Start(ctx context.Context, r Request) (*Transfer, error) {
	t, err := m.message(r)
	if err != nil {
		return nil, err
	}
	if err := m.createQueue(ctx, r.Queue); err != nil {
		return nil, err
	}
	if err := m.freeID(ctx, t.GetId()); err != nil {
		return nil, translate(err)
	}
	return m.result(m.client.Create(ctx, t, true))
}

// freeID deletes the transfer with an ID if it is acknowledged.
func (m *Manager) freeID(ctx context.Context, id string) error {
	if id == "" {
		return nil
	}
	t, err := m.client.Get(ctx, id)
	if t.GetAcknowledgeTime() != nil {
		err = m.client.Delete(ctx, id)
	}
	return unlessUnknown(err)
}

// createQueue does nothing if the name is empty. A queue that exists keeps the settings that somebody has given it.
func (m *Manager) createQueue(ctx context.Context, name string) error {
	if name == "" {
		return nil
	}
	_, err := m.client.CreateGroup(ctx, &pb.Group{Name: name, Behavior: pb.Group_SERIALIZED})
	if client.CodeOf(err) == "id.conflict" {
		return nil
	}
	return translate(err)
}

// Transfers yields every transfer that is not acknowledged, oldest first, including those that have ended
// within the last year. The transfers of one StartGroup come in any order.
func (m *Manager) Transfers(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		for t, err := range m.client.List(ctx, &pb.ListTransfersRequest{Unacknowledged: true}) {
			if t.GetSync() == "" && !yield(m.result(t, err)) {
				return
			}
		}
	}
}

// Get returns the present state of a transfer.
func (m *Manager) Get(ctx context.Context, id string) (*Transfer, error) {
	return m.result(m.client.Get(ctx, id))
}

// result translates the result of a call.
func (m *Manager) result(t *pb.Transfer, err error) (*Transfer, error) {
	if err != nil {
		return nil, translate(err)
	}
	return m.snapshot(t), nil
}

// Client returns the whole API.
func (m *Manager) Client() *client.Client { return m.client }

// Close ends each Wait and Watch with an error. Transfers continue.
func (m *Manager) Close() error {
	m.endWaits()
	if m.relay != nil {
		m.relay.close()
	}
	return nil
}

// untilClosed returns a context that also ends with Close.
func (m *Manager) untilClosed(ctx context.Context) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(m.open, func() { cancel(http.ErrServerClosed) })
	return ctx, func(cause error) {
		stop()
		cancel(cause)
	}
}
