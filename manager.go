package godwit

import (
	"context"
	"iter"
	"net/http"

	"godwit/client"
	"godwit/internal/journal"
	pb "godwit/protos/godwit/v1"
)

// Manager starts transfers and looks up existing ones.
type Manager struct {
	client *client.Client
	// relay is nil unless the manager was created by Open.
	relay   *relay
	journal journal.Journal
	// open is a context that is canceled when Close is called.
	open     context.Context
	endWaits context.CancelFunc
}

// New returns a Manager that uses a service or an embedded engine. Paths are absolute, on its machine. Starting a
// transfer fails with ErrOutdated if the service is older than this package.
func New(c *client.Client) *Manager {
	m := &Manager{client: c, journal: journal.Journal{IsInterrupted: isInterruption}}
	m.open, m.endWaits = context.WithCancel(context.Background())
	return m
}

// Start submits a transfer, which then runs independently of this program.
func (m *Manager) Start(ctx context.Context, r Request) (*Transfer, error) {
	t, err := m.message(r)
	if err != nil {
		return nil, err
	}
	if err := m.createQueue(ctx, r.Queue); err != nil {
		return nil, err
	}
	var state *pb.Transfer
	start := func(id string) (err error) {
		t.Id = id
		if err = m.freeID(ctx, id); err == nil {
			state, err = m.client.Create(ctx, t, true)
		}
		return err
	}
	if t.GetId() != "" {
		err = start(t.GetId())
	} else {
		err = m.chooseID(ctx, nil, []Request{r}, start)
	}
	if err != nil {
		return nil, translate(err)
	}
	return m.snapshot(state), nil
}

// freeID deletes the transfer with the given ID if it is acknowledged, so that the ID can be reused.
func (m *Manager) freeID(ctx context.Context, id string) error {
	t, err := m.client.Get(ctx, id)
	if t.GetAcknowledgeTime() != nil {
		err = m.client.Delete(ctx, id)
	}
	return unlessUnknown(err)
}

// createQueue creates the named queue, unless the name is empty. An existing queue keeps its settings.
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

// Transfers yields every unacknowledged transfer of the last year, and all unfinished ones, oldest first. A StartGroup
// call's transfers are unordered.
func (m *Manager) Transfers(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		attention := map[string]error{}
		for t, err := range m.client.List(ctx, &pb.ListTransfersRequest{Unacknowledged: true}) {
			if err != nil {
				yield(nil, translate(err))
				return
			}
			if t.GetSync() == "" && !yield(m.withGroup(ctx, t, attention), nil) {
				return
			}
		}
	}
}

// Get returns the current state of a transfer.
func (m *Manager) Get(ctx context.Context, id string) (*Transfer, error) {
	state, err := m.client.Get(ctx, id)
	if err != nil {
		return nil, translate(err)
	}
	return m.withGroup(ctx, state, map[string]error{}), nil
}

// Client returns the underlying client, which provides the full API.
func (m *Manager) Client() *client.Client { return m.client }

// Close makes Wait and Watch fail with ErrClosed. Transfers continue.
func (m *Manager) Close() error {
	m.endWaits()
	if m.relay != nil {
		m.relay.close()
	}
	return nil
}

// untilClosed returns a copy of ctx that is also canceled by Close.
func (m *Manager) untilClosed(ctx context.Context) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(m.open, func() { cancel(http.ErrServerClosed) })
	return ctx, func(cause error) {
		stop()
		cancel(cause)
	}
}
