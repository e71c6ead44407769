package demo

import (
	"fmt"
	"io"
	"os"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
)

// outcome is the machine-readable result of a demo.
type outcome struct {
	// OK reports whether all checks passed.
	OK         bool     `json:"ok"`
	Nodes      int      `json:"nodes"`
	KilledNode string   `json:"killedNode"`
	Transfers  []result `json:"transfers"`
	// Sync is the result of the concurrent folder sync.
	Sync folderResult `json:"sync"`
	// TakeoverSeconds is the time from the kill until every interrupted transfer had a new owner.
	TakeoverSeconds float64 `json:"takeoverSeconds"`
	// TaskRuns is the number of tasks that the completion group triggered.
	TaskRuns int `json:"taskRuns"`
	// Problems describes the failed checks.
	Problems []string `json:"problems,omitempty"`
}

// result is the outcome of one transfer.
type result struct {
	ID          string `json:"id"`
	Status      string `json:"status"`
	SHA256Match bool   `json:"sha256Match"`
	// Restarts is the number of times the transfer restarted from byte 0.
	Restarts int32 `json:"restarts"`
	// Epochs is the number of owners the transfer had.
	Epochs int `json:"epochs"`
	// RefetchedBytes is the number of bytes sent more than once.
	RefetchedBytes int64 `json:"refetchedBytes"`

	*download `json:"-"`
}

// report checks the demo's results against godwit's guarantees.
func (p *demoRun) report() outcome {
	r := outcome{Nodes: p.nodes, KilledNode: p.killed, Sync: p.synced}
	p.server.runs.Range(func(any, any) bool { r.TaskRuns++; return true })
	expect := func(held bool, format string, args ...any) {
		if !held {
			r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
		}
	}
	interrupted := false
	for _, d := range p.downloads {
		t := result{
			ID:             d.last.GetId(),
			Status:         d.last.GetStatus().String(),
			SHA256Match:    d.isSame(p.path("files/" + d.name)),
			Restarts:       d.last.GetProgress().GetRestarts(),
			Epochs:         len(d.owners),
			RefetchedBytes: max(d.sent.Load()-d.size, 0),
			download:       d,
		}
		r.Transfers = append(r.Transfers, t)
		maxRefetch := int64(maxWaste)
		epochs := 1 + balancedMoves(d.last)
		if d.orphaned {
			// The parts that were in flight when the node was killed must be fetched again by the new owner.
			interrupted = true
			maxRefetch += maxConnections * p.partSize()
			epochs = max(2, t.Epochs)
			r.TakeoverSeconds = max(r.TakeoverSeconds, float64(d.resumed.Sub(p.killedAt).Milliseconds())/1000)
		}
		expect(t.Status == "COMPLETED", "%s: download finished with status %s %s", d.name, t.Status, progress.Reason(d.last))
		expect(t.SHA256Match, "%s: SHA-256 does not match the source", d.name)
		expect(t.Restarts == 0, "%s: download restarted from the beginning", d.name)
		expect(t.RefetchedBytes <= maxRefetch, "%s: %s fetched twice; the limit is %s", d.name, cli.HumanBytes(t.RefetchedBytes), cli.HumanBytes(maxRefetch))
		expect(t.Epochs == epochs, "%s: download had %s", d.name, cli.Counted(t.Epochs, "owner", "owners"))
	}
	expect(interrupted, "killing the node did not interrupt any transfer")
	expect(p.group.GetStatus() == pb.CompletionGroup_DONE, "completion group finished with status %s", p.group.GetStatus())
	expect(r.TaskRuns == 1, "completion group task ran %s", cli.Counted(r.TaskRuns, "time", "times"))
	expect(r.Sync.Status == "COMPLETED" && r.Sync.EqualFiles == folderFiles, "sync finished with status %s and %d of %d matching files", r.Sync.Status, r.Sync.EqualFiles, folderFiles)
	r.OK = len(r.Problems) == 0
	return r
}

// balancedMoves counts how often a download was moved off a healthy node by rebalancing. After a node dies, the cluster
// may also move a few shards between the survivors.
func balancedMoves(t *pb.Transfer) (moves int) {
	for _, attempt := range t.GetAttemptHistory() {
		if attempt.GetEndReason() == string(transfer.NodeBalanced) {
			moves++
		}
	}
	return moves
}

// isSame reports whether the file at path matches the served content and the transfer reported the correct checksum.
func (d *download) isSame(path string) bool {
	result, err := os.Open(path)
	if err != nil {
		return false
	}
	defer result.Close()
	got, err := hexSHA256(result)
	want, _ := hexSHA256(d.content()) // reads from memory; cannot fail
	return err == nil && got == want && d.last.GetChecksums().GetSha256() == want
}

func (p *demoRun) write(w io.Writer, r outcome, colored bool) {
	paint := func(color func(string) string, text string) string {
		if colored {
			return color(text)
		}
		return text
	}
	t := &cli.TextTable{}
	t.Add("FILE", "STATUS", "SIZE", "SHA-256", "NODES", "FETCHED TWICE")
	orphans := 0
	refetched := int64(0)
	all := p.totalSize()
	for _, d := range r.Transfers {
		sum := "different"
		if d.SHA256Match {
			sum = "equal"
		}
		t.Add(d.name, strings.ToLower(d.Status), cli.HumanBytes(p.size), sum, strings.Join(d.owners, ", then "), cli.HumanBytes(d.RefetchedBytes))
		refetched += d.RefetchedBytes
		if d.orphaned {
			orphans++
		}
	}
	fmt.Fprintln(w)
	t.Print(w)
	fmt.Fprintln(w)
	for _, problem := range r.Problems {
		fmt.Fprintln(w, paint(cli.Red, "Wrong: "+cli.Printable(problem)))
	}
	if !r.OK {
		return
	}
	fmt.Fprintf(w, `%s was killed with kill -9 at %d%% overall progress.
Its %s resumed %.1f s later from the data already saved:
%s of %s had to be fetched twice (%.1f%%).
When all downloads finished, the completion group called a signed webhook once.
A folder of %d files was synced at the same time.
`, p.killed, p.percent, cli.Counted(orphans, "download", "downloads"), r.TakeoverSeconds,
		cli.HumanBytes(refetched), cli.HumanBytes(all), 100*float64(refetched)/float64(all), r.Sync.Files)
	fmt.Fprintln(w, paint(cli.Green, "All files are identical to their sources."))
}
