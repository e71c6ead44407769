//go:build integration

package chaos

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
	"godwit/internal/subprocess"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/s3/s3test"
)

// processFile locks its folder in a child process, waits for the file "open", and rejects bad.txt. It logs the start and the
// end of its wait with the process ID of its node.
const processFile = `cd "$WORK/$GODWIT_GROUP" || exit
echo "$PPID 1" >>../log
flock --nonblock . sh -c 'touch started; until [ -e ../open ]; do sleep 0.1; done' || echo "overlap 3" >>../log
echo "$PPID -1" >>../log
[ ! -e bad.txt ] && cat ./*.txt >>../results`

// TestEachFileExample runs docs/examples/each-file.sh on three nodes, and kills one while it processes files.
func TestEachFileExample(t *testing.T) {
	t.Parallel()
	speedtest.Program(t, "/usr/bin/jq")
	speedtest.Program(t, "/usr/bin/flock")
	const goodFiles, limit = 12, 2
	ctx := afterBuild(t, 2*waitTimeout)
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	script, err := filepath.Abs("../docs/examples/each-file.sh")
	check(err)
	folder := t.TempDir()
	drop := nodes.Files(folder) + "/drop/"
	in := nodes.Files(folder) + "/in/"
	work := nodes.Files(folder) + "/jobs/"
	for _, path := range []string{drop, in, work} {
		check(os.MkdirAll(path, 0o700))
	}
	check(os.WriteFile(drop+"bad.txt", []byte("bad\n"), 0o600))
	for i := range goodFiles {
		name := fmt.Sprintf("file %d.txt", i)
		if i == 1 {
			name = "caf\xe9.txt" // not UTF-8
		}
		check(os.WriteFile(drop+name, fmt.Appendf(nil, "<%d>\n", i), 0o600))
	}
	read := func(name string) string {
		text, _ := os.ReadFile(work + name)
		return string(text)
	}

	fake := s3test.NewFake(t)
	env := []string{"AWS_ACCESS_KEY_ID=" + s3test.AccessKey, "AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey, "AWS_ENDPOINT_URL=" + fake.Endpoint}
	c, err := nodes.New(ctx, nodes.Options{
		Binary: binary(t), Folder: folder, Nodes: 3, Token: "the-token-0123456789",
		Store: func(int) (string, []string) { return "s3://state/cluster?endpoint=" + fake.Endpoint, env },
		Commands: map[string]subprocess.Config{
			"each-file": { // the address of the service is known only after the start
				Argv: []string{"/bin/sh", "-c", `SERVER=$(cat "$WORK/server") exec "$0"`, script},
				Env:  map[string]string{"IN": in, "WORK": work, "GODWIT": binary(t), "TOKEN_FILE": folder + "/api.token"},
			},
			"process": {Argv: []string{"/bin/sh", "-c", processFile}, Env: map[string]string{"WORK": work}, Limit: limit},
		},
	})
	if c != nil {
		t.Cleanup(c.Close)
	}
	check(err)
	check(os.WriteFile(work+"server", []byte(c.Nodes()[0].URL()), 0o600))
	run := func(args ...string) string {
		t.Helper()
		res := godwit(t, environment(t, "GODWIT_SERVER="+c.Live()[0].URL(), "GODWIT_API_TOKEN_FILE="+folder+"/api.token"), args...)
		if res.code != 0 {
			t.Fatalf("godwit %v: %+v", args, res)
		}
		return res.stdout
	}
	var tasks []*pb.Task
	// await polls the tasks until n of them match.
	await := func(what string, n int, match func(*pb.Task) bool) (found []*pb.Task) {
		t.Helper()
		for len(found) < n {
			if err := nodes.Idle(ctx, nodes.Glance); err != nil {
				t.Fatalf("waiting for %s: %v\n%v\n%s", what, err, tasks, c.Tails())
			}
			tasks = listTasks(ctx, c.Live()[0])
			found = nil
			for _, task := range tasks {
				if match(task) {
					found = append(found, task)
				}
			}
		}
		return found
	}
	succeeded := func(command string) func(*pb.Task) bool {
		return func(task *pb.Task) bool { return task.GetTarget() == command && task.GetStatus() == pb.Task_SUCCEEDED }
	}

	run("sync", "create", "inbox", drop, in, "--remove-source", "--every", "1h", "--exec", "each-file")
	event := await("the event", 1, succeeded("each-file"))[0]
	// Three nodes with 13 files leave at least 7 waiting, and at least one node is at its limit.
	waiting := await("waiting tasks", goodFiles+1-3*limit, func(task *pb.Task) bool { return task.GetStatus() == pb.Task_PENDING })
	if shown := run("task", "show", waiting[0].GetId()); !strings.Contains(shown, "waiting for a free slot") {
		t.Errorf("task show does not mention the wait:\n%s", shown)
	}
	busy := await("a running task", 1, func(task *pb.Task) bool {
		_, err := os.Stat(work + task.GetCompletionGroup() + "/started")
		return err == nil && task.GetStatus() == pb.Task_RUNNING
	})[0]
	killed := c.Node(busy.GetAttemptHistory()[0].GetNode())
	killed.Kill()
	check(exec.CommandContext(ctx, "/usr/bin/flock", work+busy.GetCompletionGroup(), "/bin/true").Run()) // the child has ended
	check(os.WriteFile(work+"open", nil, 0o600))

	for _, task := range await("the good files", goodFiles, succeeded("process")) {
		if first := task.GetAttemptHistory()[0].GetNode(); task.GetAttempts() > 1 && first != killed.Name {
			t.Errorf("a task of a surviving node was repeated: %v", task)
		}
	}
	bad := await("the bad file", 1, func(task *pb.Task) bool { return task.GetAttention() != nil })[0]
	if read(bad.GetCompletionGroup()+"/bad.txt") == "" {
		t.Errorf("the task that needs attention does not have the bad file: %v", bad)
	}

	// A repeated event starts nothing, and leaves a later file to its own event.
	check(os.WriteFile(work+"server", []byte(c.Live()[0].URL()), 0o600))
	check(os.WriteFile(in+"file 0.txt", []byte("later\n"), 0o600))
	run("task", "redeliver", event.GetId())
	await("the repeated event", 1, func(task *pb.Task) bool {
		return succeeded("each-file")(task) && task.GetAttempts() > event.GetAttempts()
	})
	if _, err := os.Stat(in + "file 0.txt"); err != nil {
		t.Errorf("the later file was taken: %v", err)
	}
	for i := range goodFiles {
		if n := strings.Count(read("results"), fmt.Sprintf("<%d>", i)); n != 1 {
			t.Errorf("file %d was processed %d times, want 1", i, n)
		}
	}
	running := map[string]int{}
	peak := 0
	for line := range strings.Lines(read("log")) {
		var node string
		var change int
		_, _ = fmt.Sscan(line, &node, &change)
		running[node] += change
		peak = max(peak, running[node])
	}
	if peak != limit {
		t.Errorf("at most %d commands ran on a node, want %d:\n%s", peak, limit, read("log"))
	}
}

// listTasks returns the tasks, or nil during a takeover.
func listTasks(ctx context.Context, n *nodes.Node) (tasks []*pb.Task) {
	for task, err := range n.Tasks(ctx) {
		if err != nil {
			return nil
		}
		tasks = append(tasks, task)
	}
	return tasks
}
