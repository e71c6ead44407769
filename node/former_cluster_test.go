//go:build integration || race

package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"godwit/node/config"
	"godwit/node/nodetest"
)

// restart runs the first node on a data folder and on the state store with a prefix.
func (s *simulation) restart(folder, prefix string, change ...func(*config.Config)) {
	if kill := s.Kills[nodetest.IP1]; kill != nil {
		kill()
	}
	s.Start(nodetest.IP1, append(change, onStore(prefix), func(c *config.Config) { c.DataDir = folder })...)
}

func onStore(prefix string) func(*config.Config) {
	return func(c *config.Config) {
		c.StateStore = strings.Replace(c.StateStore, "/cluster", "/"+prefix, 1)
		c.Join = nil
		c.FileRoots = nil
	}
}

func TestNodeThatHasLeftItsClusterWarns(t *testing.T) {
	simulate(t, func(s *simulation) {
		folder := s.TempDir()
		s.restart(folder, "first")
		s.wantWarnings("at the first start", "")
		s.restart(folder, "first", func(c *config.Config) { c.Name = "renamed" })
		s.wantWarnings("under another name", "")
		for _, prefix := range []string{"empty", "empty", "third"} {
			s.restart(folder, prefix)
			s.wantWarnings("on the store "+prefix, warnNewCluster)
		}
		s.restart(folder, "first")
		s.wantWarnings("back in the first cluster", "")

		s.Start(nodetest.IP2, onStore("founded"))
		s.restart(folder, "founded")
		s.wantWarnings("in a cluster that another node has just founded", warnNewCluster, "")
		s.Check(os.Remove(filepath.Join(folder, formerFile)))
		time.Sleep(warningInterval)
		s.wantWarnings("without the file", "")
		s.restart(folder, "founded")
		s.wantWarnings("after another restart", "")

		api := s.Client(s.Start(nodetest.IP3, onStore("busy")))
		s.Must(api.Create(s.Context(), nodetest.Between("a", "http://"+nodetest.ServersIP+"/a", "s3://results/a"), false))
		s.restart(folder, "busy")
		s.wantWarnings("in a cluster that has work", "")
	})
}
