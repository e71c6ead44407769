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
	// statePrefix begins the names of all records in the S3 server.
	statePrefix = "state/cluster/"
	// rollbackReport begins the message with which a node reports a rollback.
	rollbackReport = "state store was rolled back"
)

// mixReplica is a replica of the state store. The load acts on the end of some work only when the replica has it.
// A nil replica stands for a store that never goes back in time.
type mixReplica struct {
	store *s3test.Fake

	mu sync.Mutex // guards what follows
	// frozen is the content of the replica while it lags, and otherwise nil.
	frozen *s3test.Snapshot
	// users counts the reasons why the replica must not begin to lag.
	users int
}

// freeze makes the replica lag, unless it is in use. The caller must call promote and release.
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

// promote replaces the store with the replica.
func (r *mixReplica) promote() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.frozen.Restore()
	r.frozen = nil
}

func (r *mixReplica) release(ctx context.Context) {
	_ = nodes.Idle(ctx, history.ReplicaRest) // only the time differs
	r.unpin()
}

// pin keeps the replica current until unpin. It returns false if the replica lags.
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

// primary returns a record of the store, or nil.
func (r *mixReplica) primary(key string) []byte { return r.store.Snapshot(statePrefix + key).Body("") }

// replicated returns a record of the replica, or nil.
func (r *mixReplica) replicated(key string) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.frozen != nil {
		return r.frozen.Body(key)
	}
	return r.primary(key)
}

// hasEnd reports whether no rollback can undo the end of a transfer.
func (r *mixReplica) hasEnd(id string, status pb.Transfer_Status) bool {
	key := record.TransferKey(id)
	return r == nil || proxy.Describe(key, r.replicated(key)).Phase == status.String()
}

// hasEndOfGroup reports whether no rollback can undo the end of a completion group, and its task is not being repeated.
func (r *mixReplica) hasEndOfGroup(g *pb.CompletionGroup) bool {
	if r == nil {
		return true
	}
	stored := &recordpb.CompletionGroup{}
	envelope, err := record.OpenEnvelope(r.replicated(record.Address{Kind: record.KindCompletion, ID: g.GetId()}.Key()))
	if err != nil || proto.Unmarshal(envelope.GetBody(), stored) != nil {
		return false
	}
	// The response may predate a rollback, after which the group ended differently.
	sameEnd := stored.GetFinished() != nil && proto.Equal(stored.GetFinished(), g.GetFinishTime())
	task := g.GetTask().GetStatus()
	return sameEnd && task != pb.Task_PENDING && task != pb.Task_RUNNING
}

// lastRun returns the last run in the record of a sync, or nil, and whether it has ended and its tasks exist.
func lastRun(body []byte) (run *recordpb.SyncRun, reported bool) {
	stored := &recordpb.Sync{}
	envelope, err := record.OpenEnvelope(body)
	if err != nil || proto.Unmarshal(envelope.GetBody(), stored) != nil || len(stored.GetRuns()) == 0 {
		return nil, false
	}
	run = stored.GetRuns()[0]
	return run, run.GetFinished() != nil && !stored.GetWork().GetAnnounce()
}

// explains reports whether an error in the log of a node is the report of a rollback.
func (r *mixReplica) explains(line string) bool {
	return r != nil && strings.Contains(line, rollbackReport)
}

// resubmit creates the transfers again whose creation a rollback has undone, as their users would.
func (l *mixLoad) resubmit(ctx context.Context) {
	for l.m.replica != nil && nodes.Idle(ctx, watchEvery) == nil {
		for _, j := range l.all() {
			j.mu.Lock()
			open := j.known && !j.final
			j.mu.Unlock()
			if open && l.m.replica.primary(record.TransferKey(j.id)) == nil {
				_ = l.remove(j) // there is seldom a result
				l.submit(ctx, j)
			}
		}
	}
}
