package statestore

import (
	"context"
	"crypto/rand"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// removeTimeout is the timeout for removing a probe lease.
const removeTimeout = 3 * time.Second

// ProbeLease is a temporary record used to test whether another node uses the same state store. It is stored as a
// revoked lease for a nonexistent node, because all supported versions can look up such a lease on request but
// otherwise ignore it.
type ProbeLease struct {
	records storage.RecordStore
	name    string
	// lock guards version during Write. It is a channel because it is held across I/O.
	lock    chan struct{}
	version storage.Version
}

// NewProbeLease returns a probe with a unique name. It writes nothing.
func NewProbeLease(records storage.RecordStore) *ProbeLease {
	return &ProbeLease{records: records, name: "probe-" + rand.Text(), lock: make(chan struct{}, 1)}
}

// Write stores the probe. Concurrent and later calls store it only once.
func (p *ProbeLease) Write(ctx context.Context) error {
	p.lock <- struct{}{}
	defer func() { <-p.lock }()
	if p.version != "" {
		return nil
	}
	body, err := proto.Marshal(&recordpb.Lease{Node: p.name, Incarnation: p.name, Released: true, RevokedBy: p.name})
	if err == nil {
		p.version, err = create(ctx, p.records, actors.LeasePrefix+p.name, body)
	}
	return err
}

// Request returns a request that asks another node whether its store contains the probe.
func (p *ProbeLease) Request() *clusterpb.RevokedCall {
	return &clusterpb.RevokedCall{Node: p.name, Incarnation: p.name}
}

// Exists reports whether the store may still have the probe.
func (p *ProbeLease) Exists(ctx context.Context) bool {
	_, err := p.records.Get(ctx, actors.LeasePrefix+p.name)
	return storage.KindOf(err) != storage.ErrNotFound
}

// Remove deletes the probe if it was written, even if ctx is done.
func (p *ProbeLease) Remove(ctx context.Context) {
	if p.version == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	_ = p.records.Delete(ctx, actors.LeasePrefix+p.name, p.version) // a leftover is harmless
}
