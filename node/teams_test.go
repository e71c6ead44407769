//go:build integration || race

package node

import (
	"io"
	"net/http"
	"os"
	"testing"
	"time"

	"godwit/actors"
	"godwit/client"
	"godwit/node/nodetest"
)

func TestARevokedTokenIsRefusedByAllNodes(t *testing.T) {
	nodetest.InVirtualTime(t, func(t *testing.T) {
		p := nodetest.NewPair(t)
		nodes := []*Node{startNode(t, nodetest.WithRootToken(t, p.Config("n1")))}
		for _, name := range []string{"n2", "n3"} {
			nodes = append(nodes, startNode(t, nodetest.WithRootToken(t, p.Config(name, gossipAddr(t, nodes[0])))))
		}
		untilNodes(t, nodes[0], func(all []actors.NodeStatus) bool { return len(all) == 3 })
		token := nodetest.IssueToken(t, nodes[0], "", "viewer")
		var watches []*http.Response
		for _, n := range nodes {
			watches = append(watches, nodetest.GetAs(t, n, token, "/v1/summary?watch=1"))
		}
		began := time.Now()
		if err := nodetest.ClientAs(t, nodes[0], nodetest.RootToken, "").RevokeToken(t.Context(), "viewer"); err != nil {
			t.Fatal(err)
		}
		for i, n := range nodes {
			if _, err := io.ReadAll(watches[i].Body); watches[i].StatusCode != http.StatusOK || os.IsTimeout(err) {
				t.Errorf("the watch at %s: %s, %v", n.cfg.Name, watches[i].Status, err)
			}
			if _, err := nodetest.ClientAs(t, n, token, "").Caller(t.Context()); client.CodeOf(err) != client.CodeAuth {
				t.Errorf("a call at %s: %v", n.cfg.Name, err)
			}
		}
		t.Logf("all watches ended %s after the revocation", time.Since(began))
	})
}
