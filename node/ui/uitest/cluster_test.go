package uitest

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"testing"

	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/webtest"
)

// newCluster starts two nodes that are one service, each with half of the shards.
func newCluster(t *testing.T) [2]*server {
	t.Helper()
	dir := t.TempDir()
	files, key := filepath.Join(dir, "files"), filepath.Join(dir, "key")
	if err := os.WriteFile(key, []byte(rand.Text() + rand.Text())[:32], 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(files, 0o700); err != nil {
		t.Fatal(err)
	}
	settings := []string{"state-store: dir://" + filepath.Join(dir, "state"), "secrets-key-file: " + key, "file-root: " + files}
	first := newServer(t, "n1", settings...)
	nodes, err := first.Nodes(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	second := newServer(t, "n2", append(settings, "join: "+nodes[0].GetGossipAddr())...)
	first.files, second.files = files, files
	return [2]*server{first, second}
}

// Somebody watches a download whose node dies: another one has it, and nothing of what
// was there is gone.
func TestOwnerIsKilled(t *testing.T) {
	t.Parallel()
	origin := webtest.New(t, webtest.Options{Seed: 2, Size: 16 << 20, Behavior: webtest.Behavior{Rate: 4 << 20}})
	nodes := newCluster(t)
	p := visit(t, nodes[0], "#/nodes")
	p.until(`[...document.querySelectorAll('[data-label=shards]')].map((e) => Number(e.innerText)).every((n, i, all) => all.length === 2 && n > 0 && n < 1024)`)
	// Ids decide about the owner; one of these has the node that is to die.
	var mine *pb.Transfer
	for _, id := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		got := nodes[0].download(t, id, origin.URL("/"+id), id)
		if got.GetOwner().GetNode() == "n2" {
			mine = got
			break
		}
	}
	if mine == nil {
		t.Fatal("the second node got nothing of eight downloads")
	}
	p.do(evaluate(`location.hash = '#/transfers?search=%s'`, mine.GetId()))
	row := `[...document.querySelectorAll('tbody tr')].find((row) => row.querySelector('a')?.innerText === '` + mine.GetId() + `')`
	p.until(`%s?.querySelector('.node').innerText === 'n2' && %s.querySelector('progress')?.value > 40`, row, row)
	p.do(evaluate(`window.bars = []; setInterval(() => bars.push(%s?.querySelector('progress').value ?? bars.at(-1)), 10)`, row))
	nodes[1].kill()
	p.until(`%s.querySelector('.node').innerText.startsWith('n1')`, row)
	p.until(`%s.innerText.includes('Done')`, row)
	if bars := value[[]int](p, `bars`); !slices.IsSorted(bars) || len(bars) == 0 {
		t.Errorf("the bar fell: %v", bars)
	}
	p.press(mine.GetId())
	p.shows(".timeline", "n1 took over from n2")
}

func TestDrainFromThePage(t *testing.T) {
	t.Parallel()
	nodes := newCluster(t)
	p := visit(t, nodes[0], "#/nodes")
	p.press("Drain n2")
	p.press("Drain")
	p.shows(".outcome", "Drain n2: done")
	p.shows("tbody", "1024")
	p.press("Uncordon n2")
	p.shows(".outcome", "Uncordon n2: done")
}
