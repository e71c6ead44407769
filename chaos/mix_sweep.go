package chaos

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/backend/placetest"
)

// removalTime is how long nodes may take to remove a temporary file after its job finishes.
const removalTime = time.Minute

// sweep records any temporary files left in the file root. It does nothing if the run included state store rollbacks,
// which can lose the records that track those files.
func (m *mix) sweep(ctx context.Context) {
	if m.replica != nil {
		return
	}
	left := m.temporaryFiles()
	for began := time.Now(); len(left) > 0 && time.Since(began) < removalTime && nodes.Idle(ctx, watchEvery) == nil; {
		now := m.temporaryFiles() // scheduled runs create new temporary files
		left = slices.DeleteFunc(left, func(path string) bool { return !slices.Contains(now, path) })
	}
	m.rec.Add(history.Event{Sweep: &history.Sweep{Leftovers: left}})
}

// temporaryFiles returns the partial files and journals in the file root, except those of failed transfers, which a
// retry would use.
func (m *mix) temporaryFiles() []string {
	paths := slices.DeleteFunc(placetest.Leftovers(m.c.Files()), func(path string) bool {
		return filepath.Ext(path) != ".godwit-part" && filepath.Ext(path) != ".godwit-journal"
	})
	for _, j := range m.load.all() {
		j.mu.Lock()
		failed := j.last == pb.Transfer_FAILED
		j.mu.Unlock()
		folder, name := filepath.Split(m.load.file(j))
		paths = slices.DeleteFunc(paths, func(path string) bool { return failed && strings.HasPrefix(path, folder+"."+name+".") })
	}
	return paths
}
