package batchactor

import (
	"context"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/copying/children"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/scheduling/admission"
	"godwit/internal/retry"
	"godwit/storage/backend"
	"godwit/syncs/batch"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/request"
)

// Config is the configuration that the batches of a node share, also with their syncs.
type Config struct {
	*entity.Config
	// RolledBack reports whether this node has recently found a rollback of the state store.
	RolledBack func() bool
	Cluster    entity.Requester
	// OnDemand means that syncs and batches of an earlier incarnation wait until a user resumes
	// them.
	OnDemand bool
	// Stores has the backends of syncs, and Pages their pages.
	Stores ends.Stores
	Pages  pages.Objects
	// Admission is the actor that grants slots.
	Admission *actor.PID
	Links     *admission.Links
	Memory    *admission.Memory
	// Restriction returns why files of a sync with this template must not be copied now, "" if they may.
	Restriction func(template *request.Spec) string
	// HostRules returns the current limits of hosts. It may be nil.
	HostRules func() *hostlimit.Rules
	// GateLimit names the limit of a host for which the requests of some work wait, or returns "". It may be nil.
	GateLimit func(template *request.Spec) string
	// Transfers runs the transfers of large files.
	Transfers *children.Transfers
	Traffic   TrafficMeter
	// Transferred counts bytes for the rates that users see. It may be nil.
	Transferred func(namespace string, kind request.Kind, n int64)
}

// TrafficMeter counts the bytes and failures of small files, as for transfers.
type TrafficMeter interface {
	Received(namespace, host string, n int64)
	Sent(namespace, host string, n int64)
	HostFailed(host string, wait time.Duration)
}

// NewSyncer connects the ends of a run.
func (c *Config) NewSyncer(spec *plan.Spec, rules *plan.Rules) (*syncio.Syncer, error) {
	syncer, err := syncio.New(c.Stores.BackendsOf(&spec.Template), spec, rules)
	if err != nil {
		return nil, err
	}
	syncer.Backoff = func(failures int) time.Duration { return batch.FileBackoff(failures, c.Random()) }
	if c.HostRules != nil {
		syncer.SetHostRules(c.HostRules())
	}
	return syncer, nil
}

// Guard returns an error while other nodes may have taken over the syncs and batches of this node.
func (c *Config) Guard(ctx context.Context) error {
	if lease := c.Stores.Lease; lease != nil {
		return lease(ctx, "sync", "")
	}
	return nil
}

// UsePages calls use until it succeeds, fails permanently, or ctx ends.
func (c *Config) UsePages(ctx context.Context, use func() error) *errcode.Error {
	transient := func(err error) bool {
		return !pages.IsLost(err) && backend.StoreError(err).Code.Class() == errcode.Transient
	}
	err := retry.Do(ctx, retry.Soon(retry.Forever, transient, c.Random), use)
	if err == nil {
		return nil
	}
	if pages.IsLost(err) {
		return &errcode.Error{
			Code:    errcode.StoreCorrupt,
			Message: "part of the sync plan is missing or corrupt in the state store; run the sync again",
			Err:     err,
		}
	}
	return backend.StoreError(err)
}
