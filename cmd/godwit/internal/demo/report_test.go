package demo

import (
	"bytes"
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// finishedDemo returns a successful demo in which n1 was killed and n3 resumed n1's download, which
// is the first. The second download ran on n2.
func finishedDemo(t *testing.T) *demoRun {
	t.Helper()
	p := &demoRun{
		command: &command{nodes: 3, transfers: 2, size: 64 * mebibyte},
		folder:  t.TempDir(), killed: "n1", killedAt: time.Now(), percent: 43,
		group:  &pb.CompletionGroup{Status: pb.CompletionGroup_DONE, Task: &pb.TaskSummary{Id: "t1"}},
		server: &origin{},
		synced: folderResult{Status: "COMPLETED", Files: folderFiles, EqualFiles: folderFiles},
	}
	p.server.runs.Store("t1", true)
	made := func(id, name string) *download {
		f := newServedFile(name, p.size, defaultPace)
		f.sent.Store(f.size)
		return &download{servedFile: f, last: &pb.Transfer{Id: id, Status: pb.Transfer_COMPLETED}}
	}
	first := made("demo-1", "file-1.bin")
	second := made("demo-2", "file-2.bin")
	first.orphaned = true
	first.owners = []string{"n1", "n3"}
	first.resumed = p.killedAt.Add(1235 * time.Millisecond)
	first.sent.Store(66 * mebibyte)
	second.owners = []string{"n2"}
	p.downloads = []*download{first, second}
	return p
}

func TestDemoPromises(t *testing.T) {
	for want, change := range map[string]func(p *demoRun, killed, other *download){
		"": func(_ *demoRun, _, d *download) {
			d.owners = []string{"n2", "n3"}
			d.last.AttemptHistory = []*pb.Attempt{{Node: "n2", EndReason: new("balanced")}, {Node: "n3"}}
		},
		"sync finished with status COMPLETED and 99 of 100 matching files": func(p *demoRun, _, _ *download) { p.synced.EqualFiles-- },
		"file-1.bin: download finished with status FAILED":                 func(_ *demoRun, d, _ *download) { d.last.Status = pb.Transfer_FAILED },
		"file-1.bin: download restarted from the beginning":                func(_ *demoRun, d, _ *download) { d.last.Progress = &pb.Progress{Restarts: 1} },
		"file-1.bin: 19.0 MiB fetched twice; the limit is 18.0 MiB":        func(_ *demoRun, d, _ *download) { d.sent.Add(17 * mebibyte) },
		"file-1.bin: download had 1 owner":                                 func(_ *demoRun, d, _ *download) { d.owners = d.owners[:1] },
		"did not interrupt any transfer":                                   func(_ *demoRun, d, _ *download) { d.orphaned = false },
		"file-2.bin: 3.0 MiB fetched twice; the limit is 2.0 MiB":          func(_ *demoRun, _, d *download) { d.sent.Add(3 * mebibyte) },
		"file-2.bin: download had 2 owners":                                func(_ *demoRun, _, d *download) { d.owners = []string{"n2", "n3"} },
		"completion group task ran 0 times":                                func(p *demoRun, _, _ *download) { p.server.runs.Clear() },
		"completion group task ran 2 times":                                func(p *demoRun, _, _ *download) { p.server.runs.Store("t2", true) },
		"completion group finished with status FAILED":                     func(p *demoRun, _, _ *download) { p.group.Status = pb.CompletionGroup_FAILED },
	} {
		p := finishedDemo(t)
		change(p, p.downloads[0], p.downloads[1])
		// There are no files, so each completed download also has a wrong checksum.
		r := p.report()
		problems := slices.DeleteFunc(r.Problems, func(s string) bool { return strings.HasSuffix(s, "SHA-256 does not match the source") })
		if (want == "" && len(problems) > 0) || !strings.Contains(strings.Join(problems, "\n"), want) || r.OK {
			t.Errorf("want %q, got %q", want, problems)
		}
	}
}

func TestDemoReport(t *testing.T) {
	p := finishedDemo(t)
	r := p.report()
	for i := range r.Transfers {
		r.Transfers[i].SHA256Match = true
	}
	var failed, text bytes.Buffer
	p.write(&failed, r, true)
	if !strings.Contains(failed.String(), cli.Red("Wrong: file-1.bin: SHA-256 does not match the source")) || strings.Contains(failed.String(), "resumed") {
		t.Errorf("got %s", failed.String())
	}
	r.OK = true
	r.Problems = nil
	doc, err := json.Marshal(r)
	want := `{"ok":true,"nodes":3,"killedNode":"n1","transfers":[` +
		`{"id":"demo-1","status":"COMPLETED","sha256Match":true,"restarts":0,"epochs":2,"refetchedBytes":2097152},` +
		`{"id":"demo-2","status":"COMPLETED","sha256Match":true,"restarts":0,"epochs":1,"refetchedBytes":0}],` +
		`"sync":{"status":"COMPLETED","files":100,"equalFiles":100},"takeoverSeconds":1.235,"taskRuns":1}`
	if err != nil || string(doc) != want {
		t.Errorf("got  %s, %v\nwant %s", doc, err, want)
	}
	p.write(&text, r, false)
	want = `
FILE        STATUS     SIZE      SHA-256  NODES        FETCHED TWICE
file-1.bin  completed  64.0 MiB  equal    n1, then n3  2.0 MiB
file-2.bin  completed  64.0 MiB  equal    n2           0 B

n1 was killed with kill -9 at 43% overall progress.
Its 1 download resumed 1.2 s later from the data already saved:
2.0 MiB of 128.0 MiB had to be fetched twice (1.6%).
When all downloads finished, the completion group called a signed webhook once.
A folder of 100 files was synced at the same time.
All files are identical to their sources.
`
	if text.String() != want {
		t.Errorf("got %s", text.String())
	}
}

// TestReadmeShowsTheReport compares the README's sample with a report, apart from names and numbers.
func TestReadmeShowsTheReport(t *testing.T) {
	readme, err := os.ReadFile("../../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	_, sample, _ := strings.Cut(string(readme), "```text\n")
	sample, _, _ = strings.Cut(sample, "```")

	p := finishedDemo(t)
	r := p.report()
	r.OK = true
	for i := range r.Transfers {
		r.Transfers[i].SHA256Match = true
	}
	var report bytes.Buffer
	p.write(&report, r, false)

	variable := regexp.MustCompile(`[\d.]+( [KM]?i?B| downloads?)?| +`)
	lines := strings.Split(variable.ReplaceAllString(report.String(), "#"), "\n")
	for line := range strings.SplitSeq(sample, "\n") {
		if !slices.Contains(lines, variable.ReplaceAllString(line, "#")) {
			t.Errorf("the README has the line %q, but the demo prints:%s", line, &report)
		}
	}
	if !strings.HasPrefix(sample, "FILE") {
		t.Errorf("the README's first sample is not the demo's table:\n%s", sample)
	}
}

// Only a node that has claimed a download counts as its owner.
func TestDownloadUpdate(t *testing.T) {
	d := &download{}
	for i, step := range []struct {
		node   string
		epoch  int64
		again  bool
		owners string
	}{
		{"", 0, false, ""}, {"n1", 1, false, "n1"}, {"n2", 1, false, "n1"}, {"n2", 2, true, "n1 n2"}, {"n1", 1, false, "n1 n2"}, {"n2", 3, true, "n1 n2 n2"},
	} {
		again := d.update(&pb.Transfer{Owner: &pb.Owner{Node: step.node, Epoch: step.epoch}})
		if again != step.again || strings.Join(d.owners, " ") != step.owners {
			t.Errorf("step %d: again %t, owners %v", i, again, d.owners)
		}
	}
}

// The distribution is complete if all nodes are there, each has shards, and no shard is missing.
func TestShardDistribution(t *testing.T) {
	for shared, shards := range map[string][]int32{"n1 524 n2 500 ": {524, 500}, "": {1024}, " ": {1024, 0}, "  ": {524, 499}} {
		var nodes []*pb.Node
		for i, n := range shards {
			nodes = append(nodes, &pb.Node{Name: []string{"n1", "n2"}[i], State: pb.Node_ALIVE, Shards: n})
		}
		if got := shardDistribution(nodes, 2); strings.TrimSpace(got) != strings.TrimSpace(shared) {
			t.Errorf("shardDistribution(%v) = %q, want %q", shards, got, strings.TrimSpace(shared))
		}
	}
}
