package chaos

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	mathrand "math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/sftp/sftptest"
)

const (
	inboxName = "inbox"
	// inboxFolder and arrivalFolder are the inbox's source and destination.
	inboxFolder   = "partner/"
	arrivalFolder = "arrived/"
	inboxStable   = time.Second
	// backupMark separates a backup's original name from its timestamp.
	backupMark = "@"
	// markerPrefix is the name prefix of the probe file that a move uses to check that its source and destination
	// differ. A killed node can leave one behind.
	markerPrefix = ".godwit-probe-"
	// floodFiles is the number of files to move when the inbox's source is an OpenSSH server.
	floodFiles = 2000
)

// mixInbox is a sync that moves files while a simulated sender keeps writing them.
type mixInbox struct {
	syncClient
	partner *mixPartner
	to      mixEnd
	// burst is the number of new files that the sender starts in each period. limit is the total number of files; if it
	// is 0, the sender continues until the workload stops.
	burst, limit int
	period       time.Duration
	// last is the most recent run. ended is set once the final run finished and all events were delivered.
	last  *pb.Sync
	ended atomic.Bool
}

// openInbox creates an inbox for the last team. If the inbox is the only workload and the nodes are real processes, its
// source is an OpenSSH server.
func (l *mixLoad) openInbox(ctx context.Context) error {
	m := l.m
	team := l.teams[len(l.teams)-1]
	alone := m.opts.Scenario.Load == mixMoves
	flood := alone && m.simulation == nil
	in := &mixInbox{
		syncClient: syncClient{l: l, team: team, name: inboxName},
		partner:    &mixPartner{mixEnd: m.end(team, inboxFolder, !flood && m.opts.Seed%2 == 0), rec: m.rec, names: 2},
		to:         m.end(team, arrivalFolder, flood || m.opts.Seed%3 != 0),
		burst:      4,
		period:     25 * time.Second,
	}
	l.inbox = in
	if folder := in.partner.local(""); folder != "" {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			return err
		}
	}
	source := in.partner.endpoint(inboxFolder)
	switch {
	case flood:
		in.limit = floodFiles
		in.period = m.opts.Duration / time.Duration(in.limit/in.burst)
		in.partner.names = 50
		var err error
		if source, err = in.serve(ctx); err != nil {
			return fmt.Errorf("serve the inbox with OpenSSH: %w", err)
		}
	case alone:
		in.period = 2 * time.Second
	}
	return in.create(ctx, source, in.to.endpoint(arrivalFolder), &pb.Sync{
		RemoveSource: true,
		StableFor:    durationpb.New(inboxStable),
		BackupSuffix: backupMark + "{time}",
		Filter:       &pb.SyncFilter{Exclude: []string{"*" + partialSuffix}},
		Every:        durationpb.New(time.Minute),
	})
}

// serve starts an OpenSSH server and returns the endpoint of the sender's folder on it.
func (in *mixInbox) serve(ctx context.Context) (*pb.Endpoint, error) {
	m := in.l.m
	keys, err := os.MkdirTemp(m.opts.Folder, "sshd-")
	if err != nil {
		return nil, err
	}
	server, err := sftptest.StartOpenSSH(keys)
	if err != nil {
		return nil, err
	}
	m.closers = append(m.closers, server.Close)
	_, err = in.team.on(m.c.Nodes()[0]).CreateRemote(ctx, &pb.Remote{
		Name:    "partner",
		Url:     "sftp://" + server.Addr + in.partner.local("") + "/",
		User:    server.User,
		HostKey: server.HostKey,
		Secret:  &pb.RemoteSecret{PrivateKey: server.Key},
	})
	return &pb.Endpoint{Url: "partner:"}, err
}

// run drives the inbox workload. While the simulated sender writes files, it requests sync runs in addition to the
// scheduled ones. After the last write and the last temporary fault, it requests a final run and waits for all events
// to be delivered.
func (in *mixInbox) run(ctx context.Context) {
	defer in.ended.Store(true)
	written := make(chan struct{}, 1)
	go func() {
		defer close(written)
		in.write(ctx, written)
	}()
	for range written {
		in.round(ctx)
	}
	<-in.l.stopping
	in.round(ctx)
	for !in.delivered(ctx) && nodes.Idle(ctx, watchEvery) == nil {
		continue
	}
}

// write has the simulated sender write all of its files. It signals on the written channel after starting each burst.
func (in *mixInbox) write(ctx context.Context, written chan<- struct{}) {
	m := in.l.m
	var writers sync.WaitGroup
	defer writers.Wait()
	stopping := in.l.stopping
	if in.limit > 0 {
		stopping = nil
	}
	tick := time.Tick(in.period)
	for begun := 0; in.limit == 0 || begun < in.limit; begun += in.burst {
		for number := begun + 1; number <= begun+in.burst; number++ {
			writers.Go(func() {
				dice := mathrand.New(mathrand.NewPCG(m.opts.Seed, 100+uint64(number)))
				if err := in.partner.deliver(ctx, dice, number); err != nil && !errors.Is(err, fs.ErrNotExist) {
					m.fail(fmt.Errorf("write file %d of the inbox: %w", number, err))
				}
			})
		}
		select {
		case written <- struct{}{}:
		default:
		}
		select {
		case <-tick:
		case <-stopping:
			return
		case <-ctx.Done():
			return
		}
	}
}

// round requests a run and waits for it to finish.
func (in *mixInbox) round(ctx context.Context) {
	shown, err := in.request(ctx)
	if err == nil {
		shown, err = in.await(ctx, shown)
	}
	if err != nil {
		shown = &pb.Sync{Reason: err.Error()}
	}
	in.last = shown
	in.l.m.opts.Logf("run %d of the inbox is %s: %v %.300s", shown.GetRun(), shown.GetStatus(), shown.GetCounts(), reasonOf(shown))
}

// delivered triggers redelivery of the team's pending tasks and reports whether they have all finished.
func (in *mixInbox) delivered(ctx context.Context) bool {
	asking, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	open, err := nodes.AskAny(asking, in.l.m.c, func(ctx context.Context, n *nodes.Node) (open []string, _ error) {
		for task, err := range in.team.on(n).Tasks(ctx) {
			if err != nil {
				return nil, err
			}
			if !taskEnded(task) {
				open = append(open, task.GetId())
			}
		}
		return open, nil
	})
	for _, id := range open {
		in.l.nudge(ctx, in.team, id)
	}
	return err == nil && len(open) == 0
}

// look records the last run along with the files at the source and destination.
func (in *mixInbox) look() {
	m := in.l.m
	left, leftErr := in.partner.partnerFiles()
	arrived, arrivedErr := in.to.partnerFiles()
	if err := errors.Join(leftErr, arrivedErr); err != nil {
		m.fail(fmt.Errorf("read the inbox: %w", err))
	}
	m.rec.Add(history.Event{Inbox: &history.Inbox{
		ID:        in.team.qualify(inboxName),
		StableFor: inboxStable,
		Status:    in.last.GetStatus().String(),
		Reason:    reasonOf(in.last),
		Left:      left,
		Arrived:   arrived,
	}})
}

// partnerFiles reads all files at the inbox's source or destination.
func (e mixEnd) partnerFiles() ([]history.File, error) {
	stamps, err := e.store.list(e.prefix)
	if err != nil {
		return nil, err
	}
	var files []history.File
	for _, path := range slices.Sorted(maps.Keys(stamps)) {
		if strings.HasPrefix(path, markerPrefix) {
			continue
		}
		f, err := e.identify(path)
		if err != nil {
			return nil, err
		}
		f.Path, _, _ = strings.Cut(path, backupMark)
		files = append(files, f)
	}
	return files, nil
}
