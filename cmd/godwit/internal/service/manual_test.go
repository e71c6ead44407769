package service

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"godwit/cluster/clustertest"
	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	"godwit/node/secret"
)

// TestClusterOfTheManual starts three nodes with the command of the manual, on a simulated network.
func TestClusterOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	recipe := regexp.MustCompile(`--name n1 .*`).FindString(strings.ReplaceAll(string(page), "\\\n", ""))
	if n := strings.Count(recipe, "--"); n == 0 || n > 8 {
		t.Fatalf("the node of the manual has %d settings, want 1 to 8: %s", n, recipe)
	}
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		ca, err := secret.InitAuthority(t.TempDir())
		must(err)
		network := clustertest.NewNetwork(t, 1)
		store := "dir://" + t.TempDir()
		var logs [3]bytes.Buffer
		var running sync.WaitGroup
		ctx, stop := context.WithTimeout(t.Context(), 20*time.Second)
		defer stop()
		for i, number := range []string{"1", "2", "3"} {
			ip := "10.0.0." + number
			keys, err := secret.IssueNode(ca.Folder, "n"+number, []string{ip})
			must(err)
			local := strings.NewReplacer("n1", keys.Name, "--advertise 10.0.0.1", "--advertise "+ip, "/etc/godwit/keys", keys.Folder)
			a := &cli.App{Stderr: &logs[i]}
			var flags nodeFlags
			cmd := NewServe(a)
			cmd.ResetFlags()
			flags.add(cmd)
			must(cmd.ParseFlags(append(strings.Fields(local.Replace(recipe)), "--data-dir", t.TempDir(), "--state-store", store)))
			cfg, err := flags.config(a, cmd.Flags())
			must(err)
			host := network.Host(ip)
			cfg.Host = host
			n, err := node.New(cfg)
			must(err)
			running.Go(func() {
				defer host.Kill()
				err := n.Run(ctx)
				if ctx.Err() == nil {
					t.Errorf("%s has ended early: %v", keys.Name, err)
				}
			})
			time.Sleep(5 * time.Second)
		}
		running.Wait()
		time.Sleep(time.Minute) // for the timers of libraries
		start, _, ready := strings.Cut(logs[2].String(), "node is ready")
		if !ready || !strings.Contains(start, `"node":"n1"`) || strings.Contains(start, "WARN") {
			t.Errorf("n3 should join n1 and become ready without a warning, but logs:\n%s", start)
		}
	})
}
