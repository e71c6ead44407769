package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"godwit/actors"
	"godwit/internal/retry"
	"godwit/node/internal/peers"
	"godwit/storage/state/recordlog"
)

// silentFor is how long requests to a process fail at once after it has not answered in time. Otherwise a list would
// wait for each job of a suspended command.
const silentFor = 3 * time.Second

// mountsPoll is how often a request looks whether a process with other mounts has finished a job.
const mountsPoll = 200 * time.Millisecond

// siblings connects an embedded node with the other processes on its data folder. It implements [actors.Siblings].
type siblings struct {
	*sharedLocks
	*recordlog.Log
	own    *folderLock
	client *peers.Client
	server *peers.Server
	// waiting is [EmbedConfig.Waiting], or nil. told ensures that it is called once.
	waiting func(why string)
	told    sync.Once
	// silent maps an incarnation to the time at which it last failed to answer.
	silent sync.Map
}

// joinSiblings lets the node of a command or program reach its siblings, and serves their requests.
func (n *Node) joinSiblings(log *recordlog.Log) (*siblings, error) {
	own := n.role.own
	locks, err := openSharedLocks(n.cfg.DataDir)
	if err != nil {
		return nil, err
	}
	listener, err := listenPrivate(own.holder.Socket + siblingSuffix)
	if err != nil {
		return nil, errors.Join(err, locks.file.Close())
	}
	log.TrackChanges()
	n.gates.ShareWith(locks)
	s := &siblings{sharedLocks: locks, Log: log, own: own, waiting: n.role.embed.Waiting}
	s.client = peers.NewClient(own.name, nil, func(ctx context.Context, addr string) (net.Conn, error) {
		name, _, _ := net.SplitHostPort(addr)
		return s.holderOf(name).dial(ctx, siblingSuffix)
	})
	serve := func(ctx context.Context, from, kind string, body []byte) ([]byte, error) {
		if err := n.readiness.started(); err != nil {
			return nil, err
		}
		return n.engine.Serve(ctx, from, kind, body)
	}
	s.server = peers.Serve(listener, nil, nil, own.holder.Incarnation, serve, n.cfg.Logger)
	return s, nil
}

// became announces a new incarnation, which the node has if a service or an older version has revoked its lease.
func (s *siblings) became(self actors.Self) {
	if self.Incarnation != s.own.holder.Incarnation {
		s.own.holder.Incarnation = self.Incarnation
		s.own.announce()
		s.server.SetIncarnation(self.Incarnation)
	}
}

// Runs implements [actors.Siblings].
func (s *siblings) Runs(name, incarnation string) (runs, known bool) {
	folder := folderOfNode(s.own.dataDir, name)
	if folder == "" || !isTaken(folder) {
		return false, folder != ""
	}
	current := readHolder(folder).Incarnation
	return current == incarnation, current != "" || name != EmbeddedName
}

// Call implements [actors.Siblings].
func (s *siblings) Call(ctx context.Context, to actors.Member, kind string, body []byte) ([]byte, error) {
	if since, ok := s.silent.Load(to.Incarnation); ok && time.Since(since.(time.Time)) < silentFor {
		return nil, actors.ErrNotCarriedOut
	}
	began := time.Now()
	answer, err := s.client.Call(ctx, to.Name, to.Incarnation, kind, body)
	if !errors.Is(err, peers.ErrNotCarriedOut) {
		return answer, err
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.silent.Store(to.Incarnation, time.Now())
	}
	if time.Since(began) > silentFor/2 { // reads give up sooner, and use the record
		s.tell(to.Name, "waiting for unresponsive process %d on %s, which is running this job; if it was "+
			"suspended with Ctrl-Z, resume it with 'kill -CONT %[1]d'")
	}
	return nil, fmt.Errorf("%w: %w", actors.ErrNotCarriedOut, err)
}

// HasOtherMounts implements [actors.Siblings].
func (s *siblings) HasOtherMounts(name string) bool {
	if name == s.own.name || !IsEmbedded(name) {
		return false
	}
	theirs := s.holderOf(name).Mounts
	return theirs != "" && theirs != s.own.holder.Mounts
}

// WaitFor implements [actors.Siblings].
func (s *siblings) WaitFor(ctx context.Context, name string) error {
	s.tell(name, "waiting for process %d on %s, which uses the same path in another container or sandbox")
	return retry.Sleep(ctx, mountsPoll)
}

func (s *siblings) holderOf(name string) holder { return readHolder(folderOfNode(s.own.dataDir, name)) }

// tell shows the user why a request waits. The format gets the process ID and machine of the named node.
func (s *siblings) tell(name, format string) {
	if s.waiting != nil {
		s.told.Do(func() {
			h := s.holderOf(name)
			s.waiting(fmt.Sprintf(format, h.PID, h.Machine))
		})
	}
}

// leave stops serving the siblings. s may be nil.
func (s *siblings) leave() {
	if s != nil {
		s.server.Close()
		s.client.Close()
		_ = s.file.Close() // nothing was written
	}
}
