package systemtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

// slowParts is the size of the content, of which the servers move one part per second.
const slowParts = 40

// plannedMove moves the shards that the hash proposes for n2 to the node "to", or away from n2.
type plannedMove struct {
	name, to       string
	prepare, begin func(c *Cluster)
}

var plannedMoves = []plannedMove{
	{"drain", "n1", startSecond, drainSecond},
	{"cordon", "n1", startSecond, func(c *Cluster) { cordonSecond(c, true) }},
	{"join", "n2", func(*Cluster) {}, startSecond},
	{"uncordon", "n2", func(c *Cluster) { startSecond(c); cordonSecond(c, true) }, func(c *Cluster) { cordonSecond(c, false) }},
}

func startSecond(c *Cluster) { c.Start("n2") }

func cordonSecond(c *Cluster, cordoned bool) {
	if _, err := c.Any(0).Cordon(c.Context(), "n2", cordoned); err != nil {
		c.Fatal(err)
	}
	Settle(time.Second)
}

// drainSecond begins a drain, and stops waiting for it after a second.
func drainSecond(c *Cluster) {
	ctx, cancel := context.WithTimeout(c.Context(), time.Second)
	defer cancel()
	_, _ = c.Any(0).Drain(ctx, "n2") // the drain continues
}

// inMovingShard returns an id with a prefix. All such ids are in one shard, which the hash proposes for n2.
func inMovingShard(prefix string) string { return inShard(slices.Index(proposals(), "n2"), prefix) }

// proposals returns the node that the hash proposes for each shard while n1 and n2 run.
func proposals() []string {
	return placement.Table([]placement.Member{{Name: "n1"}, {Name: "n2"}}, record.Shards)
}

func inShard(shard int, prefix string) string {
	for i := 0; ; i++ {
		if id := fmt.Sprint(prefix, "-", i); record.ShardOf(id) == shard {
			return id
		}
	}
}

func ownerOfMovingShard(c *Cluster) string {
	return c.Create(c.Any(0), c.Spec(inMovingShard("probe")), false).Node
}

// withSlowServers starts n1. The source has no ranges for URLs with "whole", and never responds to those with "silent".
func withSlowServers(t *testing.T, protocol outgoing.Protocol, test func(c *Cluster, far *actorstest.UploadServer)) {
	InCluster(t, slowParts, 0, func(c *Cluster) {
		far := c.FarSide(protocol, slowParts)
		withUploads := c.Config
		c.Config = func(cfg *actors.Config) {
			withUploads(cfg)
			cfg.TaskActions = new(Receiver).Outlets()
		}
		far.Script = faulttest.Optional(t, func(actorstest.ServerCall) actorstest.ServerFault { return actorstest.ServerFault{Rate: Chunk} })
		c.Source.Script = faulttest.Optional(t, func(_ int, req backend.Request) actorstest.Answer {
			whole := strings.Contains(req.URL, "whole")
			a := actorstest.Answer{Rate: PartSize, Whole: whole, NoRanges: whole}
			switch {
			case strings.Contains(req.URL, "silent"):
				a.Delay = time.Hour
			case strings.Contains(req.URL, "quick"):
				a.Rate = 0
			}
			return a
		})
		c.Start("n1")
		test(c, far)
	})
}

func from(url string) func(*request.Spec) {
	return func(s *request.Spec) { s.Source.Place = place.Of("https://origin.example/" + url) }
}

func posted(s *request.Spec) { s.Method = "POST" }

func finishing(c *Cluster) (work []string) {
	nodes, err := c.Any(0).Nodes(c.Context())
	if err != nil {
		c.Fatal(err)
	}
	for _, n := range nodes {
		work = append(work, n.Finishing...)
	}
	return work
}

func TestPlannedMoveWaitsOnlyForWorkThatCannotResume(t *testing.T) {
	t.Parallel()
	id := inMovingShard("work")
	for _, work := range []struct {
		name     string
		protocol outgoing.Protocol
		change   func(*request.Spec)
		waits    bool
	}{
		{"POST", outgoing.ProtocolPost, posted, true},
		{"PUT", outgoing.ProtocolPut, func(*request.Spec) {}, true},
		{"no ranges", "", from("whole"), true},
		{"signed URL", "", from("a?Expires=1"), true},

		{"tus", outgoing.ProtocolTus, func(*request.Spec) {}, false},
		{"ranges", "", from("a"), false},
		{"a query", "", from("a?version=1"), false},
		{"no response", "", from("silent"), false},
	} {
		for _, move := range plannedMoves {
			t.Run(work.name+"/"+move.name, func(t *testing.T) {
				t.Parallel()
				withSlowServers(t, work.protocol, func(c *Cluster, _ *actorstest.UploadServer) {
					move.prepare(c)
					spec := UploadSpec(id, work.change)
					if work.protocol == "" {
						spec = c.Spec(id, OneConnection, work.change)
					}
					c.Create(c.Any(0), spec, true)
					Settle(2 * time.Second)
					move.begin(c)
					Settle(10 * time.Second)
					if moved := c.Get(c.Any(0), id).Node == move.to; moved == work.waits {
						c.Fatalf("after 10 s, moved = %v, want %v", moved, !work.waits)
					}
					if got := finishing(c); slices.Equal(got, []string{"transfer " + id}) != work.waits {
						c.Errorf("the nodes wait for %q", got)
					}
					if !work.waits {
						return
					}
					Settle(slowParts * time.Second)
					got := c.Want(c.Any(0), id, transfer.PhaseCompleted)
					if owner := ownerOfMovingShard(c); got.State.Restarts > 0 || owner != move.to || finishing(c) != nil {
						c.Errorf("%d restarts, and the shard is on %s; want 0 and %s", got.State.Restarts, owner, move.to)
					}
				})
			})
		}
	}
}

func TestWaitingShardDoesItsOtherWork(t *testing.T) {
	t.Parallel()
	withSlowServers(t, outgoing.ProtocolPost, func(c *Cluster, _ *actorstest.UploadServer) {
		startSecond(c)
		post := inMovingShard("post")
		c.Create(c.Any(0), UploadSpec(post, posted), true)
		Settle(time.Second)
		drainSecond(c)
		for _, url := range []string{"quick", "quick-whole"} {
			id := inMovingShard(url)
			c.Create(c.Any(0), c.Spec(id, from(url)), true)
			Settle(2 * time.Second)
			c.Want(c.Any(0), id, transfer.PhaseCompleted)
		}
		c.Want(c.Any(0), post, transfer.PhaseRunning)
	})
}

func TestDrainEndsUnderASteadyFlow(t *testing.T) {
	t.Parallel()
	withSlowServers(t, outgoing.ProtocolPost, func(c *Cluster, far *actorstest.UploadServer) {
		startSecond(c)
		var ids []string
		const every = slowParts / 4 * time.Second
		for i := range 10 {
			id := inMovingShard(fmt.Sprint("post", i))
			ids = append(ids, id)
			c.Create(c.Any(0), UploadSpec(id, posted), true)
			Settle(every)
			if i == 0 {
				drainSecond(c)
			}
		}
		if owner := ownerOfMovingShard(c); owner != "n1" {
			c.Errorf("the shard is still on %s", owner)
		}
		Settle(2 * slowParts * time.Second)
		for _, id := range ids {
			c.Want(c.Any(0), id, transfer.PhaseCompleted)
		}
		if got := len(far.Arrived(FarURL)); got != len(ids) {
			c.Errorf("%d uploads have arrived, want %d", got, len(ids))
		}
	})
}

// groupWithMovingTask creates a group whose task will be in a shard that the hash proposes for n2.
func groupWithMovingTask(c *Cluster) (group string, shard int) {
	for i := 0; ; i++ {
		group = fmt.Sprint("g", i)
		c.Completion(group)
		if shard = record.ShardOf(c.TaskOf(group)); proposals()[shard] == "n2" {
			return group, shard
		}
	}
}

// Work that a closed shard has held back must not wait for a move that will not happen.
func TestShardOpensWhenItsMoveIsCalledOff(t *testing.T) {
	t.Parallel()
	for name, move := range map[string]struct {
		owner                   string
		prepare, begin, callOff func(c *Cluster)
	}{
		"uncordon":          {"n2", startSecond, drainSecond, func(c *Cluster) { cordonSecond(c, false) }},
		"a new node's kill": {"n1", func(*Cluster) {}, startSecond, func(c *Cluster) { c.Kill("n2", true) }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withSlowServers(t, outgoing.ProtocolPost, func(c *Cluster, _ *actorstest.UploadServer) {
				move.prepare(c)
				group, shard := groupWithMovingTask(c)
				c.Create(c.Any(0), UploadSpec(inShard(shard, "first"), posted), true)
				Settle(time.Second)
				move.begin(c)
				Settle((slowParts - 8) * time.Second)
				second := inShard(shard, "second")
				c.Create(c.Any(0), UploadSpec(second, posted), true)
				Settle(12 * time.Second) // the first has ended, and the shard has closed
				held := inShard(shard, "held")
				c.Create(c.Any(0), c.Spec(held, from("quick")), true)
				c.Enable(group)
				Settle(2 * time.Second)
				c.Want(c.Any(0), held, transfer.PhaseQueued)
				c.WantCompletion(group, completion.PhaseTriggered)

				move.callOff(c)
				Settle(15 * time.Second)
				c.Want(c.Any(0), held, transfer.PhaseCompleted)
				if got := c.GetTask(c.TaskOf(group)); got.Phase != task.PhaseSucceeded {
					c.Errorf("the task is %s, want it to have succeeded", got.Phase)
				}
				c.Want(c.Any(0), second, transfer.PhaseRunning)
				if got := finishing(c); got != nil {
					c.Errorf("the nodes still wait for %q", got)
				}
				Settle(slowParts * time.Second)
				if got := c.Want(c.Any(0), second, transfer.PhaseCompleted); got.Node != move.owner {
					c.Errorf("the shard is on %s, want %s", got.Node, move.owner)
				}
			})
		})
	}
}

func TestUncordonEndsTheWaitForADrain(t *testing.T) {
	t.Parallel()
	withSlowServers(t, outgoing.ProtocolPost, func(c *Cluster, _ *actorstest.UploadServer) {
		startSecond(c)
		c.Create(c.Any(0), UploadSpec(inMovingShard("post"), posted), true)
		Settle(time.Second)
		ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
		defer cancel()
		result := make(chan error, 1)
		go func() {
			_, err := c.Any(0).Drain(ctx, "n2")
			result <- err
		}()
		Settle(5 * time.Second)
		cordonSecond(c, false)
		if err := <-result; !errcode.Has(err, errcode.State) {
			c.Errorf("Drain() = %v, want %s", err, errcode.State)
		}
	})
}

func TestEmergencyEndsTheWaitOfAMove(t *testing.T) {
	t.Parallel()
	for name, emergency := range map[string]func(c *Cluster){
		"kill": func(c *Cluster) { c.Kill("n2", true) },
		"stop": func(c *Cluster) { stopNode(c, "n2") },
		"impairment": func(c *Cluster) {
			c.Mu.Lock()
			c.members["n2"].Impairment = placement.NoRoot
			c.Mu.Unlock()
			c.announceTopology()
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withSlowServers(t, "", func(c *Cluster, _ *actorstest.UploadServer) {
				startSecond(c)
				id := inMovingShard("work")
				c.Create(c.Any(0), c.Spec(id, from("whole")), true)
				drainSecond(c)
				began := time.Now()
				emergency(c)
				Settle(time.Second)
				if got := c.Get(c.Any(0), id).Node; got != "n1" || time.Since(began) > 2*time.Second {
					c.Errorf("the transfer is on %s after %v", got, time.Since(began))
				}
			})
		})
	}
}

// stopNode stops a node as SIGTERM does.
func stopNode(c *Cluster, name string) {
	c.Mu.Lock()
	sys := c.Systems[name]
	c.Mu.Unlock()
	if err := sys.Stop(c.Context()); err != nil {
		c.Fatal(err)
	}
	c.Kill(name, true)
}

// slowScripts are commands that take a minute, and 4 s to clean up when they are stopped.
type slowScripts struct{ begun, cleaned, ended atomic.Int32 }

func (s *slowScripts) install(cfg *actors.Config) {
	cfg.TaskActions.Run = func(ctx context.Context, _ actors.Command) actors.CommandResult {
		s.begun.Add(1)
		select {
		case <-time.After(time.Minute):
			s.ended.Add(1)
			return actors.CommandResult{HasExit: true}
		case <-ctx.Done():
			Pass(4 * time.Second)
			s.cleaned.Add(1)
			return actors.CommandResult{Err: errcode.Errorf(errcode.ExecFailed, "killed")}
		}
	}
}

// startScripts starts enough scripts for each node to get some, and returns their tasks.
func startScripts(c *Cluster) (tasks []string) {
	for i := range 16 {
		id := fmt.Sprint("g", i)
		c.Fired(id, 1, func(s *completion.Spec) { s.Task = &task.Spec{Kind: task.Exec, Command: "index"} })
		tasks = append(tasks, c.TaskOf(id))
	}
	Settle(5 * time.Second)
	return tasks
}

func TestPlannedMoveWaitsForScripts(t *testing.T) {
	t.Parallel()
	for _, move := range plannedMoves {
		t.Run(move.name, func(t *testing.T) {
			t.Parallel()
			var scripts slowScripts
			InNodes(t, 1, 1, func(c *Cluster, _ *Receiver) {
				move.prepare(c)
				tasks := startScripts(c)
				move.begin(c)
				Settle(time.Minute)
				begun := int(scripts.begun.Load())
				if ended := int(scripts.ended.Load()); begun != len(tasks) || ended != len(tasks) {
					c.Errorf("%d scripts have begun and %d have ended, want %d", begun, ended, len(tasks))
				}
				if got := finishing(c); got != nil {
					c.Errorf("the nodes still wait for %q", got)
				}
			}, scripts.install)
		})
	}
}

func TestOrderlyStopCostsNoAttempt(t *testing.T) {
	t.Parallel()
	var scripts slowScripts
	InNodes(t, 1, 1, func(c *Cluster, _ *Receiver) {
		tasks := startScripts(c)
		for i := 1; i <= 6; i++ { // more than the attempts of a command
			stopNode(c, "n1")
			if got := int(scripts.cleaned.Load()); got != i*len(tasks) {
				c.Fatalf("after stop %d, %d scripts have cleaned up, want %d", i, got, i*len(tasks))
			}
			c.Start("n1")
			Settle(time.Second)
		}
		Settle(time.Minute)
		for _, id := range tasks {
			if got := c.GetTask(id); got.Phase != task.PhaseSucceeded || got.Planned != 1 {
				c.Errorf("%s is %s, and has used %d attempts; want it to succeed with 1", id, got.Phase, got.Planned)
			}
		}
	}, scripts.install)
}
