package chaos

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"godwit/chaos/nodes"
	"godwit/node/health/fileroot"
)

const (
	// keptFor is the age at which the simulated cleanup job removes a file.
	keptFor = 7 * 24 * time.Hour
	// cleanupPause is long enough for nodes to detect a change to a marker file.
	cleanupPause = 5 * time.Second
)

// cleanByAge simulates an age-based cleanup of the shared folder. It backdates the marker files, stops a node, removes
// the markers that are still old, and restarts the node. The workload's files are too recent for such a cleanup.
func cleanByAge(ctx context.Context, m *mix, n *nodes.Node, _ int) (undo, error) {
	past := time.Now().Add(-2 * keptFor)
	if err := m.eachMarker(func(path string) error { return os.Chtimes(path, past, past) }); err != nil {
		return nil, err
	}
	if err := errors.Join(nodes.Idle(ctx, cleanupPause), m.terminate(ctx, n)); err != nil {
		return nil, err
	}
	err := m.eachMarker(func(path string) error {
		info, err := os.Stat(path)
		if err != nil || time.Since(info.ModTime()) < keptFor {
			return err
		}
		return os.Remove(path)
	})
	return nil, errors.Join(err, m.revive(ctx, n, false))
}

func removeMarkers(_ context.Context, m *mix, _ *nodes.Node, _ int) (undo, error) {
	return nil, m.eachMarker(os.Remove)
}

// eachMarker calls change for each marker file in the shared folder. A node may remove such a file at any time.
func (m *mix) eachMarker(change func(path string) error) error {
	paths, err := filepath.Glob(filepath.Join(nodes.Files(m.opts.Folder), fileroot.MarkerPrefix+"*"))
	if len(paths) == 0 {
		return errors.Join(errors.New("the share has no marker"), err)
	}
	for _, path := range paths {
		if err := change(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
