//go:build integration

package deploy_test

import (
	"bufio"
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/speedtest"
)

const killNode = "./local.sh kill {}"

// drillCluster is a running cluster with one transfer and one file that the drill must not touch.
type drillCluster struct {
	local
	source    string
	faultFile string // if it exists, it names the fault of the origin: no-ranges, stall or refuse
	faultHits atomic.Int64
}

type drillCase struct {
	name, answer, kill string
	fault              string // what the origin does from the kill on
	timeout            string // DRILL_TIMEOUT
	code, alive        int
	want               string
}

// stalledWriter sends the headers, and then blocks until the request is canceled.
type stalledWriter struct {
	http.ResponseWriter
	request *http.Request
}

func (w stalledWriter) Write([]byte) (int, error) {
	_ = http.NewResponseController(w.ResponseWriter).Flush()
	<-w.request.Context().Done()
	return 0, w.request.Context().Err()
}

func newDrillCluster(t *testing.T, program string, flags ...string) *drillCluster {
	c := &drillCluster{faultFile: filepath.Join(t.TempDir(), "fault")}
	content := make([]byte, 8<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	origin := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault, _ := os.ReadFile(c.faultFile)
		switch string(fault) {
		case "no-ranges":
			c.faultHits.Add(1)
			r.Header.Del("Range")
		case "stall":
			c.faultHits.Add(1)
			w = stalledWriter{w, r}
		case "refuse":
			c.faultHits.Add(1)
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("ETag", `"1"`)
		http.ServeContent(w, r, "", time.Unix(1e9, 0), bytes.NewReader(content))
	}))
	t.Cleanup(origin.Close)
	c.source = origin.URL + "/file.bin"
	c.local = newLocal(t, program)
	c.run(t, append([]string{"up"}, flags...)...)
	c.call(t, fmt.Sprintf("get %s file://%s/files/mine --id mine -q", c.source, c.home))
	return c
}

// drill returns the command that runs drill.sh against the cluster.
func (c *drillCluster) drill(t *testing.T, kill, timeout string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "bash", "-c", `. "$1"; shift; exec ./drill.sh "$@"`, "drill",
		filepath.Join(c.home, "env"), c.source, filepath.Join(c.home, "files"), kill)
	cmd.Env = append(c.environ(), "DRILL_TIMEOUT="+timeout)
	return cmd
}

func (c *drillCluster) check(t *testing.T, tc drillCase) {
	t.Helper()
	if tc.fault != "" {
		tc.kill = fmt.Sprintf("printf %s >'%s'; %s", tc.fault, c.faultFile, tc.kill)
		defer os.Remove(c.faultFile)
	}
	cmd := c.drill(t, tc.kill, tc.timeout)
	cmd.Stdin = strings.NewReader(tc.answer)
	out, _ := cmd.CombinedOutput()
	if code := cmd.ProcessState.ExitCode(); code != tc.code || !bytes.Contains(out, []byte(tc.want)) {
		t.Errorf("exit code %d, want %d and %q:\n%s", code, tc.code, tc.want, out)
	}
	if tc.fault != "" && c.faultHits.Swap(0) == 0 {
		t.Errorf("the fault %s hit no request", tc.fault)
	}
	if nodes := c.run(t, "status"); strings.Count(nodes, " is running") != tc.alive {
		t.Errorf("want %d running nodes:\n%s", tc.alive, nodes)
	}
	c.wantOnlyMine(t)
}

func (c *drillCluster) wantOnlyMine(t *testing.T) {
	t.Helper()
	if lists := c.call(t, "transfer ls") + c.call(t, "completion ls"); strings.Contains(lists, "drill-") || !strings.Contains(lists, "\nmine ") {
		t.Errorf("want only the transfer mine, got:\n%s", lists)
	}
	if files, _ := filepath.Glob(filepath.Join(c.home, "files", "[^.]*")); len(files) != 1 || filepath.Base(files[0]) != "mine" {
		t.Errorf("want only the file mine, got %q", files)
	}
}

// TestDrill runs its cases on one cluster, which loses its nodes one by one.
func TestDrill(t *testing.T) {
	c := newDrillCluster(t, buildForLocal(t))
	t.Run("interrupted", func(t *testing.T) {
		cmd := c.drill(t, killNode, "")
		cmd.StdinPipe() // keeps the question unanswered
		out, _ := cmd.StdoutPipe()
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		for lines := bufio.NewScanner(out); lines.Scan(); {
			if strings.Contains(lines.Text(), "runs a copy") {
				cmd.Process.Signal(os.Interrupt)
			}
		}
		err := cmd.Wait()
		if cmd.ProcessState.ExitCode() != 130 {
			t.Errorf("drill.sh: %v, want exit code 130", err)
		}
		c.wantOnlyMine(t)
	})
	for _, tc := range []drillCase{
		{name: "no answer", kill: killNode, code: 1, alive: 3, want: "no node was killed"},
		{name: "node survives", answer: "y\n", kill: "true {}", timeout: "15", code: 1, alive: 3, want: "did not die"},
		{name: "copies resume", answer: "y\n", kill: killNode, code: 0, alive: 2, want: "All files are identical"},
		{name: "copies start over", answer: "y\n", kill: killNode, fault: "no-ranges", code: 1, alive: 1, want: "was not resumed"},
		{name: "other nodes are dead", answer: "y\n", kill: killNode, code: 1, alive: 1, want: "no other node could take over"},
	} {
		t.Run(tc.name, func(t *testing.T) { c.check(t, tc) })
	}
}

// TestDrillNeedsFailover_Long runs each case on a new cluster.
func TestDrillNeedsFailover_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildForLocal(t)
	const (
		passed  = "All files are identical"
		restart = "; ./local.sh up"
		pid     = `$(cat "$GODWIT_LOCAL"/{}/pid)`
		// With the fault refuse, the other node cannot resume the copies before it returns them.
		comeBack = killNode + restart + `; for n in n1 n2; do [ $n = {} ] || "$GODWIT" node drain $n; done`
	)
	for _, tc := range []struct {
		nodes  string
		cordon []string
		drillCase
	}{
		{"2", nil, drillCase{name: "two nodes", kill: killNode, alive: 1, want: passed}},
		{"3", []string{"n3"}, drillCase{name: "one node is cordoned", kill: killNode, alive: 2, want: passed}},
		{"3", nil, drillCase{name: "node restarts later", kill: killNode + "; sleep 20" + restart, alive: 3, want: passed}},
		{"3", nil, drillCase{name: "node aborts", kill: "kill -ABRT " + pid, alive: 2, want: passed}},
		{"3", nil, drillCase{name: "node hangs and is killed", kill: "kill -STOP " + pid + "; " + killNode, alive: 2, want: passed}},

		{"1", nil, drillCase{name: "one node", kill: killNode + restart, code: 1, alive: 1, want: "--state-store"}},
		{"3", []string{"n2", "n3"}, drillCase{name: "other nodes are cordoned", kill: killNode, code: 1, alive: 3, want: "no other node could"}},
		{"3", nil, drillCase{name: "graceful stop", kill: "./local.sh stop {}", code: 1, alive: 2, want: "graceful stop"}},
		{"2", nil, drillCase{name: "node comes back first", kill: comeBack, fault: "refuse", code: 1, alive: 2, want: "came back"}},
		{"3", nil, drillCase{name: "copies stall", kill: killNode, fault: "stall", timeout: "15", code: 1, alive: 2, want: "made no progress"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newDrillCluster(t, program, "--nodes", tc.nodes)
			for _, node := range tc.cordon {
				c.call(t, "node cordon "+node)
			}
			tc.answer = "y\n"
			c.check(t, tc.drillCase)
		})
	}
}

// TestDrillWhileCopiesMove_Long moves copies to and from the node just before it is killed, as load balancing does.
func TestDrillWhileCopiesMove_Long(t *testing.T) {
	speedtest.Long(t)
	program := buildForLocal(t)
	const uncordonOther = `for n in n1 n2; do [ $n = {} ] || "$GODWIT" node uncordon $n; done`
	for name, kill := range map[string]string{
		"copies arrive":           killNode + "; " + uncordonOther,
		"copies arrive and leave": uncordonOther + "; " + killNode,
	} {
		t.Run(name, func(t *testing.T) {
			c := newDrillCluster(t, program, "--nodes", "2")
			cmd := c.drill(t, kill, "")
			var problems bytes.Buffer
			cmd.Stderr = &problems
			answer, _ := cmd.StdinPipe()
			out, _ := cmd.StdoutPipe()
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			other := map[string]string{"n1": "n2", "n2": "n1"}
			for lines := bufio.NewScanner(out); lines.Scan(); {
				if victim, _, found := strings.Cut(lines.Text(), " runs a copy"); found {
					c.call(t, "node drain "+other[victim])
					fmt.Fprintln(answer, "y")
				}
			}
			// The copies have random IDs, so all of them may belong to the other node, and return there before the kill.
			if err := cmd.Wait(); err != nil && !strings.Contains(problems.String(), "all copies left") {
				t.Errorf("drill.sh: %v\n%s", err, &problems)
			}
		})
	}
}
