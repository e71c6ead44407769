package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
	"godwit/transfer/namespace"
)

const (
	// mixPart is the default part size and the minimum that S3 accepts. mixConnections is the connection limit per
	// transfer.
	mixPart        = 5 * mib
	mixConnections = 2
	// mixWaste is the number of parts that a transfer may download again after each fault. It allows for in-flight
	// parts and buffered data.
	mixWaste = mixConnections + 0.8
	// mixDrain is the maximum number of leftover response bytes that a node reads, for at most one second, to reuse the
	// connection.
	mixDrain = 32 << 10
	// mixMemory is a node's maximum resident memory, in bytes.
	mixMemory = 512 * mib
	// submitters is how many transfers are submitted concurrently; pageSize is how many are listed
	// per request.
	submitters = 8
	pageSize   = 1000
)

// purpose is a kind of workload in a chaos run.
type purpose string

const (
	mixDownload purpose = "download"
	mixUpload   purpose = "upload"
	// mixCondemned is a download that must fail because the file does not exist on the server.
	mixCondemned purpose = "condemned"
	// mixGrouped is a download in a transfer group. mixCompletion is a completion group of several
	// transfers.
	mixGrouped    purpose = "grouped"
	mixCompletion purpose = "completion"
	// mixRetried is a completion group that fails and is retried.
	mixRetried purpose = "retried"
	// mixMoves runs only the inbox, with no other transfers.
	mixMoves purpose = "moves"
)

// oneByOne is a transfer group whose members run one at a time. Other groups have no such limit.
const oneByOne = "queue-0"

// mixJob is a transfer created by the load generator. Only the fields below mu are mutable.
type mixJob struct {
	// id is qualified by the team's namespace.
	id      string
	team    *mixTeam
	purpose purpose
	content webtest.Content
	whole   bool
	// expect is the expected error code for a transfer that must fail.
	expect string
	// file is set if the result is a file rather than an object.
	file              bool
	group, completion string
	// idle is set if the transfer is created without being started.
	idle bool
	// retried is set if the transfer belongs to a completion group that is meant to fail and then be retried. It points
	// to the driver of that group.
	retried *retriedGroup
	// expires is set if the record is left to expire instead of being deleted.
	expires bool

	mu sync.Mutex // guards the fields below
	// submitting is set while the request to create the transfer may still be repeated.
	submitting bool
	// known is set once a node has accepted the transfer.
	known bool
	// last is the last observed status. final is set once the transfer finished and was verified. gone is set if no
	// node accepted the transfer.
	last        pb.Transfer_Status
	shown       history.Transfer
	final, gone bool
	// there is set once the output has been seen at the destination.
	there bool
}

func (j *mixJob) status() pb.Transfer_Status {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.last
}

func (j *mixJob) isFinal() bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.final
}

// mixLoad is the load generator for a chaos run.
type mixLoad struct {
	m    *mix
	dice *mathrand.Rand
	ops  *mathrand.Rand
	// teams lists the namespaces, starting with the default one. Neither teams nor syncs changes once the workload
	// starts.
	teams []*mixTeam
	syncs []*mixSync
	// inbox is nil if the workload has no inbox.
	inbox *mixInbox
	// serial counts the transfers. Only the goroutine that creates them uses it.
	serial int
	// retrying tracks the goroutines that drive each retriedGroup. They keep running after stop is called.
	retrying sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	jobs     map[string]*mixJob
	sets     map[string]*mixSet
	stopped  bool
	ended    map[pb.Transfer_Status]int
	bytes    int64
	sum      int
	verified int
	working  sync.WaitGroup
	slots    chan struct{}
	// stopping is closed when stopped is set.
	stopping chan struct{}
}

// mixSet is a completion group.
type mixSet struct {
	id      string
	members []string
	// retried is set if the group is meant to fail and then be retried. A retriedGroup then enables and polls it
	// instead of the load generator's main loop.
	retried bool
	// enabled and ended record whether the group has been enabled and has finished.
	enabled, ended bool
	shown          history.Group
}

func newMixLoad(m *mix) *mixLoad {
	return &mixLoad{
		m:        m,
		dice:     mathrand.New(mathrand.NewPCG(m.opts.Seed, 11)),
		ops:      mathrand.New(mathrand.NewPCG(m.opts.Seed, 12)),
		teams:    []*mixTeam{newMixTeam(namespace.Default)},
		jobs:     map[string]*mixJob{},
		sets:     map[string]*mixSet{},
		ended:    map[pb.Transfer_Status]int{},
		slots:    make(chan struct{}, submitters),
		stopping: make(chan struct{}),
	}
}

// stop stops the creation of new transfers.
func (l *mixLoad) stop() {
	l.mu.Lock()
	l.stopped = true
	l.mu.Unlock()
	close(l.stopping)
	l.working.Wait()
}

// all returns the transfers that are still tracked, in id order.
func (l *mixLoad) all() []*mixJob {
	l.mu.Lock()
	defer l.mu.Unlock()
	var list []*mixJob
	for _, j := range l.jobs {
		list = append(list, j)
	}
	slices.SortFunc(list, func(a, b *mixJob) int { return slices.Compare([]byte(a.id), []byte(b.id)) })
	return list
}

// open returns the IDs of the transfers that are not known to be finished.
func (l *mixLoad) open() []string {
	var ids []string
	for _, j := range l.all() {
		j.mu.Lock()
		if !j.final && !j.gone {
			ids = append(ids, j.id)
		}
		j.mu.Unlock()
	}
	return ids
}

// run runs the syncs, creates transfers, and simulates user actions on some of the transfers.
func (l *mixLoad) run(ctx context.Context) {
	var syncs sync.WaitGroup
	defer syncs.Wait()
	defer l.retrying.Wait()
	for _, s := range l.syncs {
		syncs.Go(func() { s.run(ctx) })
	}
	if l.inbox != nil {
		syncs.Go(func() { l.inbox.run(ctx) })
	}
	if l.m.opts.Scenario.Load == mixMoves {
		return
	}
	for n := 0; nodes.Idle(ctx, 5*nodes.Glance) == nil; n++ {
		if l.isStopped() {
			return
		}
		if len(l.open()) < l.m.opts.Transfers {
			l.another(ctx)
		}
		if n%10 == 0 {
			l.meddle(ctx)
		}
	}
}

// another creates one more transfer or completion group.
func (l *mixLoad) another(ctx context.Context) {
	what := l.m.opts.Scenario.Load
	at := l.dice.IntN(100)
	switch {
	case what != "":
	case at < 10:
		what = mixCompletion
	case at < 22:
		what = mixGrouped
	case at < 34:
		what = mixUpload
	case at < 40:
		what = mixCondemned
	case at < 45:
		what = mixRetried
	default:
		what = mixDownload
	}
	switch what {
	case mixCompletion:
		l.completion(ctx)
	case mixRetried:
		l.startRetriedGroup(ctx)
	case mixGrouped:
		j := l.job(l.teams[0], mixDownload)
		j.group = fmt.Sprintf("queue-%d", l.dice.IntN(3))
		l.start(ctx, j)
	case mixUpload:
		l.start(ctx, l.job(l.teams[0], what))
	default:
		l.start(ctx, l.job(oneOf(l.dice, l.teams...), what))
	}
}

// job returns a new transfer with randomly chosen properties.
func (l *mixLoad) job(team *mixTeam, p purpose) *mixJob {
	l.serial++
	team.serial++
	id := team.qualify(fmt.Sprintf("m%06d", team.serial))
	size := l.m.opts.Size/4 + l.dice.Int64N(l.m.opts.Size*3/4) + 1
	j := &mixJob{id: id, team: team, purpose: p, file: l.m.proxy == nil || l.dice.IntN(100) >= l.m.opts.Objects}
	switch p {
	case mixCondemned:
		j.expect = "http.status"
	case mixUpload:
		j.content = l.m.far.sources[l.dice.IntN(len(l.m.far.sources))]
	case mixDownload:
		j.whole = l.dice.IntN(10) == 0
		if j.whole {
			size = min(size, 2*mib) // every interruption restarts the download
		}
		j.content = webtest.Content{Seed: l.m.opts.Seed<<20 + uint64(l.serial), Generation: 1, Size: size}
		l.m.origin.Add(id, j.content, j.whole)
	}
	return j
}

// download starts resumable downloads to files and waits for them to finish. It is used after the main workload stops.
func (l *mixLoad) download(ctx context.Context, count int, size int64) (jobs []*mixJob) {
	for range count {
		j := l.job(l.teams[0], mixDownload)
		j.file = true
		j.whole = false
		j.content.Size = size
		l.m.origin.Add(j.id, j.content, false)
		l.start(ctx, j)
		jobs = append(jobs, j)
	}
	l.await(ctx)
	return jobs
}

// start submits a transfer concurrently with others.
func (l *mixLoad) start(ctx context.Context, j *mixJob) {
	l.mu.Lock()
	l.jobs[j.id] = j
	l.sum++
	l.mu.Unlock()
	l.working.Go(func() {
		l.slots <- struct{}{}
		defer func() { <-l.slots }()
		l.submit(ctx, j)
	})
}

// submit creates a transfer, trying each node in turn until one of them responds.
func (l *mixLoad) submit(ctx context.Context, j *mixJob) {
	size := j.content.Size
	if j.purpose == mixCondemned {
		size = -1
	}
	t := l.request(j)
	var retention time.Duration
	if j.expires {
		retention = l.m.retention()
	} else {
		t.Labels = l.m.keepLabels()
	}
	send := say[*pb.Transfer]
	if j.retried != nil {
		send = insist // S25 must know exactly which transfers are members
	}
	j.mu.Lock()
	j.submitting = true
	j.mu.Unlock()
	_, err := send(ctx, l, history.Call{
		Op:        "create",
		ID:        j.id,
		Group:     j.group,
		Size:      size,
		PartSize:  t.GetPartSize(),
		Expect:    j.expect,
		Whole:     j.whole,
		ToFile:    j.file && j.purpose != mixUpload,
		Retention: retention,
	}, func(ctx context.Context, n *nodes.Node) (*pb.Transfer, error) {
		return j.team.on(n).Create(ctx, t, !j.idle)
	})
	if _, code := outcomeOfCall("create", err); strings.HasSuffix(code, ".invalid") {
		l.m.fail(fmt.Errorf("create %s: %w", j.id, err)) // an invalid transfer would never be checked
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.submitting = false
	j.known = err == nil
	j.gone = err != nil
}

// request returns the API message that creates a transfer.
func (l *mixLoad) request(j *mixJob) *pb.Transfer {
	retries := int32(1000) // never give up because of injected faults
	t := &pb.Transfer{
		Id:              j.plain(),
		PartSize:        l.m.opts.PartSize,
		Connections:     mixConnections,
		Group:           j.group,
		CompletionGroup: j.completion,
		Retries:         &retries,
	}
	if j.purpose == mixUpload {
		l.m.far.describe(j, t)
		return t
	}
	t.Source = &pb.Endpoint{Url: l.m.origin.URL(j.id)}
	t.Destination = &pb.Endpoint{Url: "s3://results/" + j.result()}
	if j.team != l.teams[0] {
		t.Destination.Url = teamRemote + ":" + j.id
	}
	if j.file {
		t.Destination.Url = "file://" + l.file(j)
	} else {
		t.PartSize = max(t.PartSize, mixPart)
	}
	return t
}

// file returns the destination path of a download to a file.
func (l *mixLoad) file(j *mixJob) string {
	return filepath.Join(nodes.Files(l.m.opts.Folder), j.result())
}

// plain returns the ID without its namespace.
func (j *mixJob) plain() string { return namespace.Plain(j.id) }

// result returns the name of a download's destination file or object.
func (j *mixJob) result() string { return j.team.folder() + j.id }

// completion creates a completion group with a few transfers and enables it.
func (l *mixLoad) completion(ctx context.Context) {
	if !l.m.replica.pin() {
		return
	}
	first := l.job(l.teams[0], mixDownload)
	s := &mixSet{id: "g" + first.id[1:]}
	jobs := []*mixJob{first}
	for range 1 + l.dice.IntN(3) {
		jobs = append(jobs, l.job(l.teams[0], oneOf(l.dice, mixDownload, mixDownload, mixDownload, mixCondemned)))
	}
	for _, j := range jobs {
		j.completion = s.id
		j.idle = l.dice.IntN(3) == 0
		s.members = append(s.members, j.id)
	}
	l.mu.Lock()
	l.sum += len(jobs)
	for _, j := range jobs {
		l.jobs[j.id] = j
	}
	l.mu.Unlock()
	hook := l.m.hooks.Add(s.id)
	l.working.Go(func() {
		l.slots <- struct{}{}
		defer func() { <-l.slots }()
		defer l.m.replica.unpin()
		// Retry until the create call definitely succeeds or fails. Otherwise the group might exist without our
		// knowledge, and we would never enable it, leaving its members waiting.
		creating, cancel := context.WithTimeout(ctx, settleTimeout)
		defer cancel()
		_, err := insist(creating, l, history.Call{Op: "completion.create", ID: s.id}, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
			return n.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: s.id, Webhook: hook})
		})
		if err == nil {
			l.mu.Lock()
			l.sets[s.id] = s
			l.mu.Unlock()
		}
		for _, j := range jobs {
			l.submit(ctx, j)
		}
		if err == nil {
			l.enable(ctx, s)
		}
	})
}

// enable closes a completion group to further members.
func (l *mixLoad) enable(ctx context.Context, s *mixSet) {
	l.m.hooks.Expect(s.id)
	_, err := say(ctx, l, history.Call{Op: "completion.enable", ID: s.id}, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return n.EnableCompletionGroup(ctx, s.id)
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	s.enabled = err == nil
}

// meddle picks an unfinished transfer at random and may cancel it, or pause and resume it.
func (l *mixLoad) meddle(ctx context.Context) {
	ids := l.open()
	if len(ids) == 0 {
		return
	}
	l.mu.Lock()
	j := l.jobs[oneOf(l.ops, ids...)]
	l.mu.Unlock()
	if j == nil {
		return // no longer tracked
	}
	at := l.ops.IntN(100)
	wait := time.Duration(l.ops.IntN(4000)) * time.Millisecond
	l.working.Go(func() {
		switch {
		case at < 8:
			l.cancel(ctx, j)
		case at < 25:
			_, _ = l.command(ctx, "pause", j, (*client.Client).Pause)
			_ = nodes.Idle(ctx, wait)
			_, _ = l.command(ctx, "resume", j, (*client.Client).Resume)
		}
	})
}

// cancel tries to cancel a transfer and records the outcome in the history.
func (l *mixLoad) cancel(ctx context.Context, j *mixJob) {
	_, _ = l.command(ctx, "cancel", j, func(c *client.Client, ctx context.Context, id string) (*pb.Transfer, error) {
		return c.Cancel(ctx, id, "the mix does")
	})
}

// command makes an API call for a transfer using its team's token, and records the outcome in the history.
func (l *mixLoad) command(
	ctx context.Context, op string, j *mixJob, do func(*client.Client, context.Context, string) (*pb.Transfer, error),
) (*pb.Transfer, error) {
	return say(ctx, l, history.Call{Op: op, ID: j.id}, func(ctx context.Context, n *nodes.Node) (*pb.Transfer, error) {
		return do(j.team.on(n), ctx, j.plain())
	})
}
