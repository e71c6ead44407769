//go:build integration

package uitest

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"

	pb "godwit/protos/godwit/v1"
)

// newCluster starts two nodes of one cluster.
func newCluster(t *testing.T) [2]*server {
	t.Helper()
	dir := t.TempDir()
	files := filepath.Join(dir, "files")
	key := filepath.Join(dir, "key")
	check(t, os.WriteFile(key, []byte(rand.Text() + rand.Text())[:32], 0o600))
	check(t, os.Mkdir(files, 0o700))
	settings := []string{"state-store: dir://" + filepath.Join(dir, "state"), "secrets-key-file: " + key, "file-root: " + files}
	first := newServer(t, "n1", settings...)
	nodes, err := first.Nodes(t.Context())
	check(t, err)
	second := newServer(t, "n2", append(settings, "join: "+nodes[0].GetGossipAddr())...)
	first.files = files
	second.files = files
	return [2]*server{first, second}
}

// nodeCard is the selector of a node on the screen of the cluster.
func nodeCard(name string) string { return fmt.Sprintf(".nodes [aria-label=%s]", name) }

// bothHaveShards is true when the screen of the cluster shows that the cluster has formed.
const bothHaveShards = `[...document.querySelectorAll('.shards')].filter((e) => e.innerText > 0 && e.innerText < 1024).length === 2`

// The node of a download shows its load. When that node dies, the list shows the new node, and the
// progress bar does not fall.
func TestOwnerIsKilled(t *testing.T) {
	t.Parallel()
	origin, release := stalling(t)
	nodes := newCluster(t)
	p := visit(t, nodes[0], "#/nodes")
	p.until(bothHaveShards)
	p.shows(nodeCard("n2"), "0 of 32 slots in use")
	var id string
	for n := 0; ; n++ { // the ID decides which node has a transfer
		if n == 20 {
			t.Fatal("the second node has none of 20 downloads")
		}
		name := fmt.Sprintf("file-%02d", n)
		if nodes[0].download(t, name, origin.URL("/"+name), name).GetOwner().GetNode() == "n2" {
			id = name
			break
		}
		_, err := nodes[0].Cancel(t.Context(), name, "") // the cluster would balance more downloads
		check(t, err)
	}
	p.shows(nodeCard("n2"), "1 of 32 slots in use")
	p.until(`document.querySelector('%s path.area')?.getBBox().height > 0`, nodeCard("n2")) // its speed has left the baseline
	p.goTo("#/transfers?search=" + id)
	p.until(`document.querySelector('td.node')?.innerText === 'n2' && document.querySelector('progress')?.value >= 25`)
	p.do(evaluate(`window.bars = []; setInterval(() => bars.push(document.querySelector('progress')?.value ?? bars.at(-1)), 10)`))
	// Progress is recorded only periodically, but a change is recorded immediately.
	_, err := nodes[0].Update(t.Context(), &pb.UpdateTransferRequest{Id: id, Priority: pb.PriorityClass_HIGH})
	check(t, err)
	nodes[1].kill()
	p.until(`/n2.*n1/s.test(document.querySelector('td.node')?.innerText)`)
	release()
	p.rowShows(id, "Completed")
	if bars := value[[]int](p, `bars`); !slices.IsSorted(bars) || len(bars) == 0 {
		t.Errorf("the bar fell: %v", bars)
	}
	p.press(id)
	p.shows(".timeline", "n1\t\nTook over from n2 and continued")
	p.shows(".timeline", "n2\t\nStopped answering")
	p.until(`document.querySelector('.ranges rect.c-run2') && document.querySelector('.ranges rect.c-run')`) // a color for each node
	p.pictures("takeover")
	p.press("Cluster")
	p.shows(nodeCard("n2"), "Down")
	p.shows(".loss", "n2 stopped answering at ")
	p.pictures("cluster")
	p.press("Show its transfers")
	p.rowShows(id, "Completed")
}

func TestDrainFromThePage(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t)
	p := visit(t, nodes[0], "#/nodes")
	p.press("Drain n2")
	p.press("Drain")
	p.shows(".outcome", "Drain n2: done")
	p.shows(nodeCard("n1"), "1024 shards")
	p.shows(".top", "1 of 2 nodes")
	p.press("Cordon n1")
	p.shows(".top", "No job can start")
	p.pictures("cordoned")
	p.do(chromedp.EmulateViewport(320, 640))
	p.fits()
	p.press("Uncordon n2")
	p.shows(".outcome", "Uncordon n2: done")
	p.shows(".top", "1 of 2 nodes")
	p.press("Uncordon n1")
	p.until(`document.querySelector('.top .tag.ok')?.innerText === '2 nodes'`)
}
