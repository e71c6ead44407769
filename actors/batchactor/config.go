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

// Config is the configuration shared by a node's batches and their syncs.
type Config struct {
	*entity.Config
	// RolledBack reports whether this node recently detected a state store rollback.
	RolledBack func() bool
	Cluster    entity.Requester
	// OnDemand makes syncs and batches from an earlier incarnation wait until a user resumes them.
	OnDemand bool
	// Stores provides the backends for syncs. Pages stores sync plans and results, which are split into pages.
	Stores ends.Stores
	Pages  pages.Objects
	// Admission is the actor that grants slots.
	Admission *actor.PID
	Links     *admission.Links
	Memory    *admission.Memory
	// Restriction returns the reason why a sync with this template must not copy files now, or "" if it may.
	Restriction func(template *request.Spec) string
	// HostRules returns the current per-host limits.
	HostRules func() *hostlimit.Rules
	// GateLimit describes the host limit that is delaying a job's requests, or returns "".
	GateLimit func(template *request.Spec) string
	// Transfers runs the transfers that copy large files.
	Transfers *children.Transfers
	Traffic   TrafficMeter
	// Transferred counts bytes for the transfer rates shown to users.
	Transferred func(namespace string, kind request.Kind, n int64)
}

// TrafficMeter records byte and failure metrics for small files, in the same way as for transfers.
type TrafficMeter interface {
	Received(namespace, host string, n int64)
	Sent(namespace, host string, n int64)
	HostFailed(host string, wait time.Duration)
}

// NewSyncer returns a Syncer for a run's source and destination.
func (c *Config) NewSyncer(spec *plan.Spec, rules *plan.Rules) (*syncio.Syncer, error) {
	syncer, err := syncio.New(c.Stores.BackendsOf(&spec.Template), spec, rules)
	if err != nil {
		return nil, err
	}
	syncer.Backoff = func(failures int) time.Duration { return batch.FileBackoff(failures, c.Random()) }
	syncer.ReadClock = c.Links.Read
	syncer.SetHostRules(c.HostRules())
	return syncer, nil
}

// Guard returns an error if the lease has lapsed, since other nodes may then have taken over this node's syncs and
// batches.
func (c *Config) Guard(ctx context.Context) error {
	if lease := c.Stores.Lease; lease != nil {
		return lease(ctx, "sync", "")
	}
	return nil
}

// UsePages calls the given function, which accesses a sync's stored plan or results. It retries until the call succeeds
// or fails permanently, or ctx is done.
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

// FromPages is like [Config.UsePages], for a function that has a result.
func (c *Config) FromPages[T any](ctx context.Context, use func() (T, error)) (result T, failure *errcode.Error) {
	failure = c.UsePages(ctx, func() (err error) {
		result, err = use()
		return err
	})
	return result, failure
}
