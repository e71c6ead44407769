package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// groupID is the ID of the completion group that contains all downloads.
const groupID = "dataset"

// demoRun is the state of a running demo.
type demoRun struct {
	*command
	display progress.Display
	// fail aborts the demo.
	fail    context.CancelCauseFunc
	folder  string
	server  *origin
	cluster []*process
	// api is a client that uses the first node that responds.
	api *client.Client
	// downloads holds one download per file, in order.
	downloads []*download
	// killed is the name of the killed node, or "" before the kill. percent is the overall progress at that time.
	killed   string
	killedAt time.Time
	percent  int64
	group    *pb.CompletionGroup
	synced   folderResult
	// page is the node that serves the web UI, or nil.
	page *process
}

// download is a served file and the latest state of its transfer.
type download struct {
	*servedFile
	last *pb.Transfer
	// owners lists the nodes that have owned the download, in order.
	owners []string
	epoch  int64
	// orphaned reports whether the download was owned by the node that was killed. resumed is the time at which another
	// node took it over.
	orphaned bool
	resumed  time.Time
}

// execute starts the downloads, kills a node, and waits until the other nodes have finished.
func (p *demoRun) execute(ctx context.Context) error {
	if err := p.open(); err != nil {
		return err
	}
	if err := p.start(ctx); err != nil {
		return err
	}
	p.notef("Nodes: %s.\nDownloading %s of %s and syncing a folder of %d files.",
		p.nodeTitles(), cli.Counted(p.transfers, "file", "files"), cli.HumanBytes(p.size), folderFiles)
	if err := p.startSync(ctx); err != nil {
		return err
	}
	if err := p.submit(ctx); err != nil {
		return err
	}
	p.openPage(ctx)
	if err := p.follow(ctx, p.halfway); err != nil {
		return err
	}
	p.kill()
	if p.nodes == 1 {
		if err := p.start(ctx); err != nil {
			return err
		}
		p.notef("Restarted %s with the same data folder.", p.nodeTitles())
	}
	if err := p.follow(ctx, func() bool { return false }); err != nil {
		return err
	}
	err := p.awaitSync(ctx)
	if err != nil {
		return err
	}
	p.group, err = p.api.WaitCompletionGroup(ctx, groupID, nil)
	return err
}

func (p *demoRun) notef(format string, args ...any) { p.display.Note(fmt.Sprintf(format, args...)) }

func (p *demoRun) nodeTitles() string {
	var titles []string
	for _, n := range p.cluster {
		titles = append(titles, fmt.Sprintf("%s (pid %d)", n.name, n.cmd.Process.Pid))
	}
	return strings.Join(titles, ", ")
}

// submit creates the downloads, as godwit get --server --completion-group would.
func (p *demoRun) submit(ctx context.Context) (err error) {
	hook := &pb.Webhook{Url: p.server.url + "/finished", Secret: p.server.secret}
	if _, err := p.api.CreateCompletionGroup(ctx, &pb.CompletionGroup{Id: groupID, Webhook: hook}); err != nil {
		return err
	}
	for n, d := range p.downloads {
		d.last, err = p.api.Create(ctx, &pb.Transfer{
			Id:              fmt.Sprintf("demo-%d", n+1),
			Direction:       pb.Transfer_DOWNLOAD,
			CompletionGroup: groupID,
			Source:          &pb.Endpoint{Url: p.server.url + "/" + d.name},
			Destination:     &pb.Endpoint{Url: place.FileURL(p.path("files/" + d.name))},
			Digest:          "sha256",
			PartSize:        p.partSize(),
			Connections:     p.connections(),
		}, true)
		if err != nil {
			return err
		}
	}
	_, err = p.api.EnableCompletionGroup(ctx, groupID)
	return err
}

// follow displays the downloads' progress until enough returns true or all of them finish.
func (p *demoRun) follow(ctx context.Context, enough func() bool) error {
	var ids []string
	for _, d := range p.downloads {
		ids = append(ids, d.last.GetId())
	}
	for t, err := range p.api.Watch(ctx, ids...) {
		if err != nil {
			return err
		}
		if d := p.downloads[slices.Index(ids, t.GetId())]; d.update(t) {
			p.notef("%s: download resumed on %s.", d.name, t.GetOwner().GetNode())
		}
		p.display.Show(t)
		if enough() {
			return nil
		}
	}
	return nil
}

// update stores the latest state and reports whether the download changed owners. A new owner is recorded only when the
// epoch increases, because the state keeps the old epoch until the new node has claimed the download.
func (d *download) update(t *pb.Transfer) (again bool) {
	d.last = t
	owner := t.GetOwner()
	if owner.GetNode() == "" || owner.GetEpoch() <= d.epoch {
		return false
	}
	d.epoch = owner.GetEpoch()
	d.owners = append(d.owners, owner.GetNode())
	if d.orphaned && d.resumed.IsZero() {
		d.resumed = time.Now()
	}
	return len(d.owners) > 1
}

// halfway reports whether it is time to kill a node.
func (p *demoRun) halfway() bool {
	var all int64
	for _, d := range p.downloads {
		done := d.last.GetProgress().GetBytesDone()
		if done == 0 {
			return false
		}
		all += done
	}
	p.percent = all * 100 / p.totalSize()
	return p.percent >= killAtPercent
}

// kill kills the node with the most downloads.
func (p *demoRun) kill() {
	busiest, has := p.busiest()
	p.killed = busiest.name
	p.killedAt = time.Now()
	busiest.kill()
	for _, d := range has[p.killed] {
		d.orphaned = true
	}
	p.notef("kill -9 %d: killed %s with %s running, at %d%% overall progress.",
		busiest.cmd.Process.Pid, p.killed, cli.Counted(len(has[p.killed]), "download", "downloads"), p.percent)
}

// busiest returns the node with the most unfinished downloads, and the unfinished downloads by node. The node that
// serves the web UI is never chosen.
func (p *demoRun) busiest() (*process, map[string][]*download) {
	has := map[string][]*download{}
	for _, d := range p.downloads {
		node := d.last.GetOwner().GetNode()
		if !client.Terminal(d.last.GetStatus()) {
			has[node] = append(has[node], d)
		}
	}
	candidates := slices.DeleteFunc(slices.Clone(p.cluster), func(n *process) bool { return n == p.page })
	return slices.MaxFunc(candidates, func(a, b *process) int { return len(has[a.name]) - len(has[b.name]) }), has
}
