package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"godwit/actors/record"
	"godwit/client"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/state/postgres/postgrestest"
)

const (
	// weekTransfers is one week's volume at ten million transfers per month.
	weekTransfers = 2_300_000
	// weekMemory is the memory limit per node.
	weekMemory = gib
	// weekBacklog is the number of unfinished transfers at which the benchmark stops creating more.
	weekBacklog = 3 * transfersPerCall
	// weekFiles is the number of recent files kept on disk while transfers run.
	weekFiles = 20 * transfersPerCall
	// weekNoteInterval is the time between progress messages.
	weekNoteInterval = 30 * time.Second
)

// week is a memory-limited cluster that accumulates a long transfer history.
type week struct {
	*cluster
	work      workload
	transfers int
	apis      [manyNodes]*client.Client
	// created is the number of transfers that the cluster has accepted. It falls short of the requested number if the
	// benchmark failed while creating them.
	created int
	// killed is the node that was killed on purpose, or nil.
	killed *server
}

// measureWeek runs many tiny downloads on three nodes and then times the operations that depend on the history size.
// Later steps still run if a step fails or misses its target.
func measureWeek(ctx context.Context, o options, s *stage, out io.Writer) error {
	w, limit, err := newWeek(ctx, o, s)
	if err != nil {
		return err
	}
	defer w.stopTogether()
	if err := w.restart(ctx); err != nil {
		return err
	}
	t := table{head: []string{
		fmt.Sprintf("%d transfers on %d nodes, %s", o.transfers, manyNodes, limit), "target, s", "s", "CPU s of the nodes", "memory (peak), MiB",
	}}
	var failures error
	for i, step := range []struct {
		name string
		most float64
		do   func(context.Context) error
	}{
		{"all transfers run", 0, w.fill},
		{"first status", 1, w.status},
		{"second status", 1, w.status},
		{"takeover after kill -9", 10, w.takeOver},
		{"status on two nodes", 1, w.status},
		{"restart of all nodes", 60, w.restart},
		{"first status after the restart", 1, w.status},
	} {
		timeout := o.timeout
		if i == 0 {
			timeout += time.Duration(o.transfers) * tick
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		began := time.Now()
		nodes := w.nodes
		before := w.cpu()
		err := step.do(limited)
		cancel()
		took := figure{value: time.Since(began).Seconds(), most: step.most}
		cell := fmt.Sprintf("%.2f", took.value)
		if err != nil {
			cell += " (failed)"
			failures = errors.Join(failures, fmt.Errorf("%s: %w", step.name, err))
		} else if took.misses(1) {
			cell += " (missed)"
		}
		t.add(step.name, took.target(), cell, fmt.Sprintf("%.1f", w.cpuSince(nodes, before)), w.describeMemory())
		s.note("%q, error: %v", t.rows[len(t.rows)-1], err)
	}
	_, err = fmt.Fprintf(out, "\n%s", t.String())
	return errors.Join(failures, err)
}

// newWeek starts the database and origin, which stop when the stage is closed. limit describes how the nodes' memory is
// limited.
func newWeek(ctx context.Context, o options, s *stage) (w *week, limit string, err error) {
	if o.database == "" {
		db, err := startDatabase()
		if err != nil {
			return nil, "", err
		}
		s.closers = append(s.closers, db.Close)
		o.database = postgrestest.URL(db.Addr)
	}
	w = &week{transfers: o.transfers}
	if w.cluster, err = newCluster(s, o.database); err != nil {
		return nil, "", err
	}
	source := s.path("source")
	if err := errors.Join(makeEmpty(source), makeFile(filepath.Join(source, fileName), generated(1, tinySize))); err != nil {
		return nil, "", err
	}
	if w.work.from, err = webAnyName(ctx, s, source); err != nil {
		return nil, "", err
	}
	limit = "each in a cgroup of 1 GiB"
	for i, a := range w.addresses {
		if w.apis[i], err = client.New(client.Config{Servers: []string{"http://" + a[0]}}); err != nil {
			return nil, "", err
		}
		if cgroup, err := makeCgroup(weekMemory); err == nil {
			s.closers = append(s.closers, func() { _ = os.Remove(cgroup) })
			w.prefixes[i] = append(inCgroup(cgroup), "env", "GOGC=", "GOMEMLIMIT=")
		} else {
			limit = "with GOMEMLIMIT instead of a cgroup"
			w.prefixes[i] = []string{"env", "GOGC=", fmt.Sprint("GOMEMLIMIT=", weekMemory-weekMemory/10)}
		}
	}
	return w, limit, nil
}

// fill runs downloads until the cluster has completed w.transfers of them. It verifies and removes each file.
func (w *week) fill(ctx context.Context) error {
	var next int
	err := w.awaitSummary(ctx, func(total, _ int) bool {
		next = total
		return true
	})
	if err != nil {
		return err
	}
	w.created = next
	checked := next
	noted := next
	lastNote := time.Now()
	for call := 0; next < w.transfers; call++ {
		req := &pb.CreateTransfersRequest{Brief: true}
		for ; next < w.transfers && len(req.GetTransfers()) < transfersPerCall; next++ {
			req.Transfers = append(req.Transfers, w.work.tinyTransfer(next, w.files))
		}
		if err := createMany(ctx, w.apis[call%manyNodes], req); err != nil {
			return err
		}
		w.created = next
		if next-checked > weekFiles {
			if err := w.removeFiles(ctx, checked, checked+transfersPerCall); err != nil {
				return err
			}
			checked += transfersPerCall
		}
		if err := w.awaitSummary(ctx, func(_, completed int) bool { return next-completed < weekBacklog }); err != nil {
			return err
		}
		if elapsed := time.Since(lastNote); elapsed >= weekNoteInterval {
			w.note("%d of %d transfers, %.0f per second; memory (peak) in MiB: %s",
				next, w.transfers, float64(next-noted)/elapsed.Seconds(), w.describeMemory())
			noted = next
			lastNote = time.Now()
		}
	}
	if err := w.awaitIdle(ctx); err != nil {
		return err
	}
	return w.removeFiles(ctx, checked, next)
}

// awaitIdle waits until all transfers have completed.
func (w *week) awaitIdle(ctx context.Context) error {
	return w.awaitSummary(ctx, func(total, completed int) bool { return completed == total && total >= w.created })
}

// removeFiles verifies and removes the downloaded files numbered in [first, end).
func (w *week) removeFiles(ctx context.Context, first, end int) error {
	err := w.work.checkTinyRange(w.files, first, end)
	if err != nil { // a transfer that is retried can finish long after its neighbors
		err = errors.Join(w.awaitIdle(ctx), w.work.checkTinyRange(w.files, first, end))
	}
	for i := first; i < end && err == nil; i++ {
		_, path := w.work.tinyFile(i)
		err = os.Remove(filepath.Join(w.files, path))
	}
	return err
}

func (w *week) status(ctx context.Context) error {
	_, err := measure(ctx, command{argv: []string{w.programs["godwit"], "status", "--server", "http://" + w.addresses[0][0]}})
	return err
}

// takeOver kills a node and waits until the other nodes have loaded all its transfers.
func (w *week) takeOver(ctx context.Context) error {
	w.killed = w.nodes[manyNodes-1]
	if err := w.kill(manyNodes - 1); err != nil {
		return err
	}
	return w.awaitSummary(ctx, func(total, _ int) bool { return total >= w.created })
}

// restart stops and starts all nodes, and waits until the shards are balanced and all transfers are loaded.
func (w *week) restart(ctx context.Context) error {
	w.stopTogether()
	if err := w.start(context.WithoutCancel(ctx)); err != nil { // the nodes outlive the step
		return err
	}
	return w.awaitSummary(ctx, func(int, int) bool { return w.isBalanced(ctx) })
}

// isBalanced reports whether each node has at least a quarter of the shards.
func (w *week) isBalanced(ctx context.Context) bool {
	nodes, err := w.apis[0].Nodes(ctx)
	hasFew := func(n *pb.Node) bool { return n.GetShards() < record.Shards/4 }
	return err == nil && len(nodes) == manyNodes && !slices.ContainsFunc(nodes, hasFew)
}

// stopTogether stops all nodes at once. Otherwise the last node would take over the whole history.
func (w *week) stopTogether() {
	var stops sync.WaitGroup
	for _, node := range w.nodes {
		if node != nil {
			stops.Go(node.stop)
		}
	}
	stops.Wait()
}

// awaitSummary waits until the cluster has loaded all transfers and done returns true. It fails if a node exits
// unexpectedly.
func (w *week) awaitSummary(ctx context.Context, done func(total, completed int) bool) error {
	for {
		for i, node := range w.nodes {
			if node != w.killed && node.hasEnded() {
				return fmt.Errorf("node n%d exited: %v (see %s with -keep)", i+1, node.cmd.ProcessState, node.log.Name())
			}
		}
		if summary, err := w.apis[0].Summary(ctx); err == nil && !summary.GetIncomplete() {
			if summary.GetNeedsAttention() > 0 {
				return fmt.Errorf("transfers failed: %v", summary.GetAttentionCodes())
			}
			total := 0
			for _, count := range summary.GetTransfers() {
				total += int(count)
			}
			if done(total, int(summary.GetTransfers()[pb.Transfer_COMPLETED.String()])) {
				return nil
			}
		}
		if err := sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// describeMemory lists the current and the peak memory of each node in MiB.
func (w *week) describeMemory() string {
	var sizes []string
	for _, node := range w.nodes {
		sizes = append(sizes, fmt.Sprintf("%d (%d)", node.memory("VmRSS")/mib, node.memory("VmHWM")/mib))
	}
	return strings.Join(sizes, ", ")
}
