package chaos

import (
	"context"
	"fmt"
	mathrand "math/rand/v2"
	"sync/atomic"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	pb "godwit/protos/godwit/v1"
)

const (
	// syncName is the name of the sync in each namespace.
	syncName = "mirror"
	// syncFolder and copyFolder are a sync's source and destination.
	syncFolder = "original/"
	copyFolder = "copy/"
	// wideTree is a file count large enough to split a run into several batches.
	wideTree   = 60
	narrowTree = 8
	// syncRest is the mean time between the end of a run and the next change.
	syncRest = 15 * time.Second
	// copyTimeout limits the wait for a short-lived source file to be copied.
	copyTimeout = 10 * time.Second
)

// mixSync is a sync with --delete that runs repeatedly while its source changes.
type mixSync struct {
	*mixTree
	syncClient
	// due is signaled to end the pause before the next source change early.
	due chan struct{}
	// last is the last observation. tasks lists the IDs of the tasks that report the observed runs.
	last  history.Sync
	tasks []string
	// ended is set once all runs finished and were reported.
	ended atomic.Bool
}

// openSyncs creates a sync for each team. The first has many files and writes to S3, and the second writes to files.
func (l *mixLoad) openSyncs(ctx context.Context) error {
	m := l.m
	for i, at := range l.dice.Perm(len(l.teams)) {
		team := l.teams[at]
		s := &mixSync{syncClient: syncClient{l: l, team: team, name: syncName}, due: make(chan struct{}, 1)}
		s.mixTree = &mixTree{
			id:   team.qualify(syncName),
			from: m.end(team, syncFolder, l.dice.IntN(2) == 0),
			to:   m.end(team, copyFolder, i != 1),
			dice: mathrand.New(mathrand.NewPCG(m.opts.Seed, 30+uint64(i))),
			rec:  m.rec,
			read: map[string]readFile{},
		}
		// In a simulation, a large file takes as much CPU time as many faults do, so include one only for some seeds.
		if m.simulation == nil || m.opts.Seed%3 == 0 {
			s.large = i == 1+int(m.opts.Seed%2)
		}
		width := narrowTree
		if i == 0 {
			width = wideTree
		}
		s.change(s.plant(width))
		settings := &pb.Sync{Delete: pb.Sync_OWN, MaxDelete: "off", Checksums: s.checksums(), Filter: &pb.SyncFilter{MinSize: 1}}
		if err := s.create(ctx, s.from.endpoint(syncFolder), s.to.endpoint(copyFolder), settings); err != nil {
			return err
		}
		l.syncs = append(l.syncs, s)
	}
	return nil
}

// hurrySyncs makes the syncs that write to S3 change their source and run again without the usual pause, so that a
// fault is likely to hit them while they are writing.
func (l *mixLoad) hurrySyncs() {
	for _, s := range l.syncs {
		if _, objects := s.to.store.(bucketResults); !objects {
			continue
		}
		select {
		case s.due <- struct{}{}:
		default:
		}
	}
}

// run repeatedly changes the source and runs the sync until the workload stops.
func (s *mixSync) run(ctx context.Context) {
	defer s.ended.Store(true)
	if err := s.rounds(ctx); err != nil {
		s.observe(&pb.Sync{Run: int32(s.last.Run + 1), Reason: err.Error()})
	}
	for _, task := range s.tasks {
		for !s.l.nudge(ctx, s.team, task) && nodes.Idle(ctx, watchEvery) == nil {
			continue
		}
	}
}

// rounds alternates sync runs and source changes. It returns an error if a run is rejected or does not finish.
func (s *mixSync) rounds(ctx context.Context) error {
	for {
		if err := s.round(ctx); err != nil {
			return err
		}
		hurried := false
		select {
		case <-time.After(syncRest/2 + time.Duration(s.dice.Int64N(int64(syncRest)))):
		case <-s.due:
			hurried = true // a fault is about to be injected into the run
		case <-s.l.stopping:
			return nil
		}
		failing := s.failing
		c := s.grow()
		switch kind := s.dice.IntN(6); {
		case kind < 2 && !failing && !hurried:
			s.addFailingFile(c)
		case kind < 3, hurried:
			var err error
			if c, err = s.interrupt(ctx, c); err != nil {
				return err
			}
		}
		s.change(c)
	}
}

func (s *mixSync) change(c *history.Change) {
	if err := s.apply(c); err != nil {
		s.l.m.fail(fmt.Errorf("change the source of %s: %w", s.id, err))
	}
}

// interrupt sets up a source change in the middle of a sync run. It applies first with a short-lived file added, starts
// a run, and waits for that file to be copied. It returns a second change, which removes that file and rewrites other
// new files, for the caller to apply while the run is still in progress.
func (s *mixSync) interrupt(ctx context.Context, first *history.Change) (*history.Change, error) {
	fleeting := fmt.Sprint(fleetingFile, first.Version)
	first.Written = append(first.Written, fleeting)
	s.change(first)
	if _, err := s.request(ctx); err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, copyTimeout)
	defer cancel()
	for nodes.Idle(waiting, 5*nodes.Glance) == nil {
		if version, _ := s.versionOf(fleeting); version != 0 { // the next observation reports any error
			break
		}
	}
	second := s.next()
	second.Removed = []string{fleeting}
	second.Written = append(second.Written, s.newFiles()...)
	return second, nil
}

// round requests a run, waits for it to finish and records the result.
func (s *mixSync) round(ctx context.Context) error {
	requested, err := s.request(ctx)
	if err != nil {
		return err
	}
	s.trespass(ctx)
	shown, err := s.await(ctx, requested)
	if shown.GetStatus() == pb.Sync_NEEDS_APPROVAL { // a rollback lost the index, so keep the foreign files
		_, _ = s.team.on(s.l.m.c.Nodes()[0]).AcknowledgeSync(ctx, s.name, 0) // on error, the next run asks again
		return s.round(ctx)
	}
	if err == nil {
		s.observe(shown)
	}
	return err
}

// trespass occasionally uses this team's token to request a random team's sync, to test namespace isolation.
func (s *mixSync) trespass(ctx context.Context) {
	if s.dice.IntN(3) != 0 {
		return
	}
	other := s.l.teams[s.dice.IntN(len(s.l.teams))]
	if shown, err := s.get(ctx, other.name); err == nil {
		s.rec.Add(history.Event{Access: new(s.team.access(syncName, shown.GetTemplate().GetDestination()))})
	}
}

// observe records a run along with the destination's contents.
func (s *mixSync) observe(shown *pb.Sync) {
	c := shown.GetCounts()
	s.last = history.Sync{
		ID:     s.id,
		Run:    int(shown.GetRun()),
		Status: shown.GetStatus().String(),
		Reason: reasonOf(shown),
		Task:   shown.GetTask(),
		Counts: history.Counts{
			New:       int(c.GetNew()),
			Changed:   int(c.GetChanged()),
			Repaired:  int(c.GetRepaired()),
			Adopted:   int(c.GetAdopted()),
			Unchanged: int(c.GetUnchanged()),
			Deleted:   int(c.GetDeleted()),
			Skipped:   int(c.GetSkipped()),
			Vanished:  int(c.GetVanished()),
			Failed:    int(c.GetFailed()),
			Extra:     int(c.GetExtra()),
		},
	}
	if s.last.Task != "" {
		s.tasks = append(s.tasks, s.last.Task)
	}
	s.lookAgain()
}

// lookAgain reads the destination once more and records it with the last run, so that the checks can detect files that
// changed after the run ended.
func (s *mixSync) lookAgain() {
	seen := s.last
	e := history.Event{At: s.rec.Now(), Sync: &seen}
	var err error
	if seen.Files, err = s.destination(); err != nil {
		s.l.m.fail(fmt.Errorf("read the destination of %s: %w", s.id, err))
	}
	e.End = s.rec.Now()
	s.rec.Add(e)
}
