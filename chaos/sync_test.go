//go:build integration

package chaos

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/chaos/nodes"
	"godwit/internal/speedtest"
)

// TestSyncCommandOutlivesItsServers_Long kills two of three nodes while a command follows its run. The mix
// judges syncs themselves, but only through the API.
func TestSyncCommandOutlivesItsServers_Long(t *testing.T) {
	speedtest.Long(t)
	t.Parallel()
	ctx := afterBuild(t, 3*waitTimeout)
	c, _ := threeNodes(ctx, t)
	var servers []string
	for _, n := range c.Nodes() {
		servers = append(servers, n.URL())
	}
	source := filepath.Join(c.Files(), "source")
	destination := filepath.Join(c.Files(), "destination")
	if err := os.Mkdir(source, 0o700); err != nil {
		t.Fatal(err)
	}
	var names []string
	for i := range 2000 {
		names = append(names, fmt.Sprintf("%04d", i))
		if err := os.WriteFile(filepath.Join(source, names[i]), []byte(names[i]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	isCopied := func(name string) bool {
		content, _ := os.ReadFile(filepath.Join(destination, name))
		return bytes.Equal(content, []byte(name))
	}
	command := start(t, environment(t), "sync", source, destination, "--server", strings.Join(servers, ","))
	for !isCopied(names[0]) && !command.Ended() {
		if err := nodes.Idle(ctx, time.Millisecond); err != nil {
			t.Fatal(err)
		}
	}
	for _, n := range c.Nodes()[:2] {
		n.Kill()
	}
	if result := wait(t, command); result.code != 0 {
		t.Fatalf("after two servers were killed sync ended with %+v, want exit code 0\n%s", result, c.Tails())
	}
	for _, name := range names {
		if !isCopied(name) {
			t.Fatalf("%s was not copied", name)
		}
	}
	if all, err := os.ReadDir(destination); len(all) != len(names) {
		t.Errorf("the destination has %d files instead of %d: %v", len(all), len(names), err)
	}
}
