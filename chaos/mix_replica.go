package chaos

import (
	"context"
	"strings"
	"sync"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

const (
	// statePrefix is the key prefix of all state records on the S3 server.
	statePrefix = "state/cluster/"
	// rollbackReport is the start of the message that a node logs when it detects a rollback.
	rollbackReport = "state store was rolled back"
)

// mixReplica simulates a lagging replica of the state store. The load generator treats a job as finished only once the
// replica has its final state. A nil mixReplica represents a store that is never rolled back.
type mixReplica struct {
	store *s3test.Fake

	mu sync.Mutex // guards the fields below
	// frozen is a snapshot of the store taken when the replica began to lag, or nil if the replica is up to date.
	frozen *s3test.Snapshot
	// users counts the operations that must not be undone by a rollback. The replica cannot start lagging while it is
	// nonzero.
	users int
}

// freeze makes the replica start lagging, or returns false if it is in use. On success, the caller must call promote
// and release.
func (r *mixReplica) freeze() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.users > 0 {
		return false
	}
	r.users++
	r.frozen = r.store.Snapshot(statePrefix)
	return true
}

// promote simulates a failover by replacing the store's contents with the lagging replica's.
func (r *mixReplica) promote() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.frozen.Restore()
	r.frozen = nil
}

func (r *mixReplica) release(ctx context.Context) {
	_ = nodes.Idle(ctx, history.ReplicaRest) // cancellation only shortens the pause
	r.unpin()
}

// pin keeps the replica up to date until unpin is called. It returns false if the replica is already lagging.
func (r *mixReplica) pin() bool {
	if r == nil {
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.frozen != nil {
		return false
	}
	r.users++
	return true
}

func (r *mixReplica) unpin() {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.users--
}

// primary returns a record from the primary store, or nil.
func (r *mixReplica) primary(key string) []byte { return r.store.Snapshot(statePrefix + key).Body("") }

// replicated returns a record from the replica, or nil.
func (r *mixReplica) replicated(key string) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.frozen != nil {
		return r.frozen.Body(key)
	}
	return r.primary(key)
}

// hasEnd reports whether a transfer's final status is replicated, so that no rollback can undo it.
func (r *mixReplica) hasEnd(id string, status pb.Transfer_Status) bool {
	key := record.TransferKey(id)
	return r == nil || proxy.Describe(key, r.replicated(key)).Phase == status.String()
}

// hasEndOfGroup reports whether a completion group's final state is replicated and its task is not being rerun.
func (r *mixReplica) hasEndOfGroup(g *pb.CompletionGroup) bool {
	if r == nil {
		return true
	}
	stored := &recordpb.CompletionGroup{}
	envelope, err := record.OpenEnvelope(r.replicated(record.Address{Kind: record.KindCompletion, ID: g.GetId()}.Key()))
	if err != nil || proto.Unmarshal(envelope.GetBody(), stored) != nil {
		return false
	}
	// Compare the finish times, because g may be from before a rollback, and the group may have finished differently
	// since.
	sameEnd := stored.GetFinished() != nil && proto.Equal(stored.GetFinished(), g.GetFinishTime())
	task := g.GetTask().GetStatus()
	return sameEnd && task != pb.Task_PENDING && task != pb.Task_RUNNING
}

// lastRun returns the latest run in a sync's record, or nil if there is none. It also reports whether that run has
// finished and created its tasks.
func lastRun(body []byte) (run *recordpb.SyncRun, reported bool) {
	stored := &recordpb.Sync{}
	envelope, err := record.OpenEnvelope(body)
	if err != nil || proto.Unmarshal(envelope.GetBody(), stored) != nil || len(stored.GetRuns()) == 0 {
		return nil, false
	}
	run = stored.GetRuns()[0]
	return run, run.GetFinished() != nil && !stored.GetWork().GetAnnounce()
}

// explains reports whether an error in a node's log is the expected report of a state store rollback, and so is not a
// violation.
func (r *mixReplica) explains(line string) bool {
	return r != nil && strings.Contains(line, rollbackReport)
}

// resubmit recreates the transfers whose creation was undone by a rollback, as a user would.
func (l *mixLoad) resubmit(ctx context.Context) {
	for l.m.replica != nil && nodes.Idle(ctx, watchEvery) == nil {
		for _, j := range l.all() {
			j.mu.Lock()
			open := j.known && !j.final
			j.mu.Unlock()
			if open && l.m.replica.primary(record.TransferKey(j.id)) == nil {
				_ = l.remove(j) // usually there is nothing to remove
				l.submit(ctx, j)
			}
		}
	}
}
