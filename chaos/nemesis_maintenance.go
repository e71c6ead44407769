package chaos

import (
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// In the maintenance scenario, an operator drains, restarts and uncordons each node, then adds a node and removes it
// again. Non-resumable jobs keep arriving meanwhile, and none may fail or be repeated.

const (
	faultMaintenance = "maintenance"
	// fragileTime is the duration of each non-resumable job. It exceeds every grace period for migrating a job.
	fragileTime = 8 * time.Second
	// fragileWorkers is the number of concurrent jobs of each kind per node.
	fragileWorkers = 2
	// slowCommand is the name of the command that takes fragileTime.
	slowCommand = "slow"
)

var maintenanceNemesis = Nemesis{
	Kind:   faultMaintenance,
	About:  "drain, restart and uncordon each node, add one and remove one",
	Needs:  needMaintenance,
	Weight: 1,
	Plan: func(m *mix, _ *mathrand.Rand) *plannedFault {
		s := &plannedFault{ordinary: true, nodes: m.c.Nodes()}
		s.begin = func(ctx context.Context) (undo, error) {
			day := &maintenanceDay{m: m}
			err := day.spend(ctx)
			s.harm = day.harm
			return nil, err
		}
		return s
	},
}

// maintenanceDay is one round of the maintenance scenario.
type maintenanceDay struct {
	m *mix
	// over is set when no more jobs should be created.
	over atomic.Bool

	mu   sync.Mutex // guards harm
	harm []string
}

// spend performs the maintenance and waits for the jobs started during it.
func (d *maintenanceDay) spend(ctx context.Context) error {
	var workers sync.WaitGroup
	for range fragileWorkers * d.m.opts.Nodes {
		for _, work := range []func(context.Context, string) error{d.post, d.download, d.script} {
			workers.Go(func() { d.repeat(ctx, work) })
		}
	}
	defer workers.Wait()
	defer d.over.Store(true)
	if err := nodes.Idle(ctx, fragileTime/4); err != nil {
		return err
	}
	for _, n := range d.m.c.Nodes()[:d.m.opts.Nodes] {
		d.step(ctx, history.FaultRestart, n, d.restart)
	}
	if d.m.guest == nil {
		var err error
		if d.m.guest, err = d.m.c.Add(); err != nil {
			return err
		}
	}
	d.step(ctx, "join", d.m.guest, d.addAndRemove)
	return nil
}

// step performs one maintenance step and records it as a graceful fault.
func (d *maintenanceDay) step(ctx context.Context, kind string, n *nodes.Node, do func(context.Context, *nodes.Node) error) {
	d.m.perform(ctx, ctx, &plannedFault{
		kind:     kind,
		nodes:    []*nodes.Node{n},
		graceful: true,
		mayEnd:   true,
		begin:    func(ctx context.Context) (undo, error) { return nil, do(ctx, n) },
	})
}

func (d *maintenanceDay) restart(ctx context.Context, n *nodes.Node) error {
	if err := d.remove(ctx, n); err != nil {
		return err
	}
	return d.add(ctx, n)
}

func (d *maintenanceDay) addAndRemove(ctx context.Context, n *nodes.Node) error {
	if err := d.add(ctx, n); err != nil {
		return err
	}
	if err := nodes.Idle(ctx, fragileTime); err != nil {
		return err
	}
	return d.remove(ctx, n)
}

func (d *maintenanceDay) remove(ctx context.Context, n *nodes.Node) error {
	if err := d.m.operate(ctx, (*client.Client).Drain, n); err != nil {
		return err
	}
	return d.m.terminate(ctx, n)
}

// add starts a node and uncordons it, since a previously drained node does not become ready otherwise.
func (d *maintenanceDay) add(ctx context.Context, n *nodes.Node) error {
	ctx, cancel := context.WithTimeout(ctx, nodes.StartTimeout)
	defer cancel()
	started := make(chan error, 1)
	go func() { started <- n.Start(ctx) }()
	return errors.Join(d.m.operate(ctx, (*client.Client).Uncordon, n), <-started)
}

// repeat runs jobs one after another until the maintenance is over.
func (d *maintenanceDay) repeat(ctx context.Context, work func(context.Context, string) error) {
	for !d.over.Load() && nodes.Idle(ctx, 5*nodes.Glance) == nil {
		id := fmt.Sprint("fragile-", d.m.fragile.Add(1))
		working, cancel := context.WithTimeout(ctx, settleTimeout)
		err := work(working, id)
		cancel()
		if err != nil {
			d.mu.Lock()
			d.harm = append(d.harm, fmt.Sprintf("%s: %v", id, err))
			d.mu.Unlock()
		}
	}
}

func (d *maintenanceDay) post(ctx context.Context, id string) error {
	far := d.m.far
	content := far.sources[len(far.sources)-1]
	err := d.transfer(ctx, content.Size, &pb.Transfer{
		Id:          id,
		Direction:   pb.Transfer_UPLOAD,
		Source:      &pb.Endpoint{Url: "file://" + far.path(content)},
		Destination: &pb.Endpoint{Url: far.URL("/" + id)},
		Upload:      &pb.Upload{Protocol: "post"},
	})
	if got := far.Received("/" + id); err == nil && got != content.Size {
		return fmt.Errorf("the server has received %d bytes for a POST of %d", got, content.Size)
	}
	return err
}

func (d *maintenanceDay) download(ctx context.Context, id string) error {
	size := d.m.opts.Size / 4
	d.m.origin.Add(id, webtest.Content{Seed: d.m.opts.Seed, Generation: 1, Size: size}, true)
	err := d.transfer(ctx, size, &pb.Transfer{
		Id:          id,
		Source:      &pb.Endpoint{Url: d.m.origin.URL(id)},
		Destination: &pb.Endpoint{Url: "file://" + d.m.c.Files() + "/" + id},
	})
	if got := d.m.origin.Responses(id); err == nil && got != 1 {
		return fmt.Errorf("a file without ranges was requested %d times", got)
	}
	return err
}

// transfer runs t with a rate limit that makes it take fragileTime.
func (d *maintenanceDay) transfer(ctx context.Context, size int64, t *pb.Transfer) error {
	t.LimitRate = size / int64(fragileTime/time.Second)
	got, err := poll(ctx, d.m, func(ctx context.Context, n *nodes.Node) (*pb.Transfer, error) {
		return n.Create(ctx, t, true) // idempotent, so it also polls the transfer
	}, func(t *pb.Transfer) bool { return t.GetFinishTime() != nil })
	if err == nil && (got.GetStatus() != pb.Transfer_COMPLETED || got.GetProgress().GetRestarts() > 0) {
		return fmt.Errorf("the transfer is %s after %d restarts: %v", got.GetStatus(), got.GetProgress().GetRestarts(), got.GetError())
	}
	return err
}

// script runs the slow command as the task of an empty completion group.
func (d *maintenanceDay) script(ctx context.Context, id string) error {
	_, err := poll(ctx, d.m, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return n.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: id, Exec: slowCommand})
	}, func(*pb.CompletionGroup) bool { return true })
	if err != nil {
		return err
	}
	group, err := poll(ctx, d.m, func(ctx context.Context, n *nodes.Node) (*pb.CompletionGroup, error) {
		return n.EnableCompletionGroup(ctx, id)
	}, func(g *pb.CompletionGroup) bool { return g.GetTask().GetId() != "" })
	if err != nil {
		return err
	}
	task, err := poll(ctx, d.m, func(ctx context.Context, n *nodes.Node) (*pb.Task, error) {
		return n.Task(ctx, group.GetTask().GetId())
	}, func(t *pb.Task) bool { return t.GetFinishTime() != nil || t.GetError() != nil })
	if err == nil && (task.GetStatus() != pb.Task_SUCCEEDED || task.GetAttempts() != 1) {
		return fmt.Errorf("the task is %s after %d attempts: %v", task.GetStatus(), task.GetAttempts(), task.GetError())
	}
	return err
}

// poll repeats a call on any available node until the final function returns true for the result, or ctx is done.
func poll[T any](ctx context.Context, m *mix, call func(context.Context, *nodes.Node) (T, error), final func(T) bool) (T, error) {
	for {
		got, err := nodes.AskAny(ctx, m.c, call)
		if err == nil && final(got) {
			return got, nil
		}
		if ended := nodes.Idle(ctx, watchEvery); ended != nil {
			return got, errors.Join(ended, err)
		}
	}
}
