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
	// keptFor is the age at which a cleanup removes a file.
	keptFor = 7 * 24 * time.Hour
	// cleanupPause is longer than nodes take to notice what has happened to a marker.
	cleanupPause = 5 * time.Second
)

// cleanByAge lets the marker of the share grow old. It then stops a node, removes the marker if it is still
// old, and starts the node. The results of the load are too young for such a cleanup.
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

// eachMarker changes the files that the nodes keep in the share. A node may remove such a file at any time.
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
