package reach

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/node/internal/peers"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// The request kinds handled by [Members.ServeEcho] and [Members.ServeAlert].
const (
	KindEcho  = "echo"
	KindAlert = "alert"
)

const (
	// echoInterval is the time between a node's routine echo requests.
	echoInterval = 5 * time.Second
	// echoSize is the size of an echo in bytes. It is larger than a jumbo frame.
	echoSize = 10_000
	// maxFailures is the number of consecutive failed echo requests after which the network path to a member is
	// considered broken.
	maxFailures = 2
	// alertInterval is the minimum time between two alerts about a member. Each alert triggers echoes, so a flaky
	// member would otherwise keep the whole cluster testing.
	alertInterval = 30 * time.Second
)

// Members sends calls to other members, and tracks the members to which calls fail although their port is open. A call
// may also fail because of its handler, so a failure only triggers an echo request, which determines whether the path
// is broken. Members is safe for concurrent use.
type Members struct {
	// Self is the name of this node.
	Self   string
	Client *peers.Client
	// Changed is called when the result of Mark changes.
	Changed func()

	mu    sync.Mutex
	paths map[string]*path
	// nextRoutine is the time of the next periodic echo request, which goes to the least recently tested member.
	nextRoutine time.Time
}

// path is the state of the direct connection between this node and a member.
type path struct {
	to placement.Member
	// tested is when the last echo started. due is set if another echo is needed, and testing is set while one is in
	// progress.
	tested       time.Time
	due, testing bool
	// alerted is when this node last sent or received an alert about the member.
	alerted  time.Time
	failures int
	// outbound is the error message if this node's calls to the member fail. inbound is the error message if the
	// member's calls to this node fail.
	outbound, inbound string
}

// failure returns why a path is broken, or "". The path may be nil.
func (p *path) failure() string {
	if p == nil {
		return ""
	}
	return cmp.Or(p.outbound, p.inbound)
}

// Mark updates the list of members, and returns a copy of t in which members with a broken path are marked as suspect.
func (ms *Members) Mark(t placement.Topology) placement.Topology {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	t.Members = slices.Clone(t.Members)
	paths := map[string]*path{}
	for i, m := range t.Members {
		if m.Name == ms.Self || !m.Reachable() {
			continue
		}
		p := ms.paths[m.Name]
		if p == nil || p.to.Incarnation != m.Incarnation {
			p = &path{to: m, due: true}
		}
		paths[m.Name] = p
		if failure := p.failure(); failure != "" {
			t.Members[i].State = placement.Suspect
			t.Members[i].Cause = failure
		}
	}
	ms.paths = paths
	return t
}

// Failure returns why one of the paths is broken, or "" if none is.
func (ms *Members) Failure() string {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(ms.paths)) {
		if failure := ms.paths[name].failure(); failure != "" {
			return failure
		}
	}
	return ""
}

// Call is like [peers.Client.Call], but fails immediately if the network path to the member is known to be broken. This
// turns a partial network failure, which lets only small or one-way calls through, into a complete one, so that the
// cluster can recognize the affected node as cut off.
func (ms *Members) Call(ctx context.Context, to placement.Member, kind string, body []byte) ([]byte, error) {
	ms.mu.Lock()
	p := ms.paths[to.Name]
	failure := p.failure()
	ms.mu.Unlock()
	if failure != "" {
		return nil, fmt.Errorf("%w: %s", peers.ErrNotCarriedOut, failure)
	}
	answer, err := ms.Client.Call(ctx, to.RemoteAddr, to.Incarnation, kind, body)
	if p != nil && peers.Unanswered(err) != nil && !errors.Is(err, context.Canceled) {
		ms.mu.Lock()
		p.due = true
		ms.mu.Unlock()
	}
	return answer, err
}

// Watch tests the paths until ctx ends.
func (ms *Members) Watch(ctx context.Context) { everySecond(ctx, ms.startEchoes) }

func (ms *Members) startEchoes(ctx context.Context) {
	anyBroken := ms.Failure() != ""
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if len(ms.paths) > 0 && !time.Now().Before(ms.nextRoutine) {
		ms.nextRoutine = time.Now().Add(echoInterval)
		oldest := slices.MinFunc(slices.Collect(maps.Values(ms.paths)), func(a, b *path) int { return a.tested.Compare(b.tested) })
		ms.startEcho(ctx, oldest)
	}
	for _, p := range ms.paths {
		// If any path is broken, test all of them to find out whether this node is at fault.
		if p.due || p.failures > 0 || anyBroken {
			ms.startEcho(ctx, p)
		}
	}
}

// startEcho starts testing a path, unless an echo is in progress. The caller holds mu.
func (ms *Members) startEcho(ctx context.Context, p *path) {
	if p.testing {
		return
	}
	p.testing = true
	p.due = false
	p.tested = time.Now()
	panics.Go(ctx, func() { ms.echo(ctx, p) })
}

// echo tests a path. Any response from the member counts as success, even an error. A response from another process at
// its address does not.
func (ms *Members) echo(ctx context.Context, p *path) {
	soon, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	answer, err := ms.Client.Call(soon, p.to.RemoteAddr, p.to.Incarnation, KindEcho, encodeEcho(""))
	var res clusterpb.Echo
	_ = proto.Unmarshal(answer, &res)
	if ctx.Err() == nil && ms.record(ctx, p, peers.Unanswered(err), res.GetFailure()) {
		ms.Changed()
	}
}

// record stores the result of an echo request and reports whether the network path's status changed.
func (ms *Members) record(ctx context.Context, p *path, err error, inbound string) (changed bool) {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	before := p.failure()
	p.testing = false
	if err == nil {
		p.failures = 0
		p.outbound = ""
		p.inbound = inbound
		return p.failure() != before
	}
	p.failures++
	if p.failures == 1 && time.Since(p.alerted) >= alertInterval {
		p.alerted = time.Now()
		ms.alertOthers(ctx, p)
	}
	if p.failures == maxFailures {
		why := err.Error()
		if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
			why = "timed out; check whether the network drops large packets (MTU)"
		}
		p.outbound = fmt.Sprintf("requests from %s to %s failed: %s", ms.Self, p.to.Name, why)
	}
	return p.failure() != before
}

// alertOthers tells the other members that an echo request failed, so that they test their own connections right away.
// A node counts as cut off only when no member relays calls to it, which periodic echoes alone would be slow to detect
// in a large cluster. The caller must hold mu.
func (ms *Members) alertOthers(ctx context.Context, failed *path) {
	for _, p := range ms.paths {
		if p == failed || p.failures > 0 {
			continue
		}
		panics.Go(ctx, func() {
			ctx, cancel := context.WithTimeout(ctx, testTimeout)
			defer cancel()
			_, _ = ms.Call(ctx, p.to, KindAlert, []byte(failed.to.Name)) // routine echoes compensate for a lost alert
		})
	}
}

// ServeAlert handles a member's report of a failed echo request by testing the connections to both nodes involved,
// since either may be at fault. The tests run in the background, so ctx must outlive the request.
func (ms *Members) ServeAlert(ctx context.Context, from string, body []byte) {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if sender := ms.paths[from]; sender != nil {
		ms.startEcho(ctx, sender)
	}
	if named := ms.paths[string(body)]; named != nil {
		named.alerted = time.Now()
		ms.startEcho(ctx, named)
	}
}

// ServeEcho responds to a member's echo request. If calls to that member are failing, the response says why. This is
// the only way for a node to learn that its certificate has the wrong address, since its own outgoing calls still work.
func (ms *Members) ServeEcho(from string) []byte {
	ms.mu.Lock()
	defer ms.mu.Unlock()
	if p := ms.paths[from]; p != nil {
		return encodeEcho(p.outbound)
	}
	return encodeEcho("")
}

func encodeEcho(failure string) []byte {
	body, _ := proto.Marshal(&clusterpb.Echo{Padding: make([]byte, echoSize), Failure: strings.ToValidUTF8(failure, "")})
	return body
}
