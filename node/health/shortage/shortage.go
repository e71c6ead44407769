// Package shortage detects whether a machine has too little disk space or memory for transfers.
package shortage

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"godwit/internal/panics"
	"godwit/node/config"
	"godwit/storage/disk"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// lookForRoom is how often a node checks its free disk space and memory.
const lookForRoom = 2 * time.Second

// Watcher tracks the resources that a node is short of. Transfers wait for these resources.
type Watcher struct {
	leastDisk, leastMemory config.ByteSize
	folders                []string
	disk                   func(folder string) (float64, error)
	memory                 func() (float64, error)
	changed                func()
	now                    atomic.Pointer[shortage]
}

// shortage lists the resources that are low: memory, and the folders that are low on disk space.
type shortage struct {
	memory  bool
	folders []string
}

// New returns a Watcher for the limits and folders of a configuration. It calls changed when the
// shortages change.
func New(cfg config.Config, changed func()) *Watcher {
	disk := FreeSpace
	if cfg.Host != nil {
		disk = cfg.Host.FreeSpace
	}
	return &Watcher{
		leastDisk:   cfg.MinFreeDisk,
		leastMemory: cfg.MinFreeMemory,
		folders:     cfg.FileRoots,
		disk:        disk,
		memory:      freeMemory,
		changed:     changed,
	}
}

// Watch checks for shortages until ctx is done.
func (s *Watcher) Watch(ctx context.Context) error {
	if s.leastDisk > 0 || s.leastMemory > 0 {
		panics.Go(ctx, func() { s.keepLooking(ctx) }) // a frozen mount must not keep the node from stopping
	}
	<-ctx.Done()
	return nil
}

func (s *Watcher) keepLooking(ctx context.Context) {
	ticker := time.NewTicker(lookForRoom)
	defer ticker.Stop()
	for {
		s.look()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (s *Watcher) look() {
	before := s.now.Load()
	if before == nil {
		before = &shortage{}
	}
	next := &shortage{memory: s.leastMemory > 0 && isShort(s.memory, s.leastMemory, before.memory)}
	for _, folder := range s.folders {
		free := func() (float64, error) { return s.disk(folder) }
		if s.leastDisk > 0 && isShort(free, s.leastDisk, covers(before.folders, folder)) {
			next.folders = append(next.folders, folder)
		}
	}
	s.now.Store(next)
	if next.memory != before.memory || !slices.Equal(next.folders, before.folders) {
		s.changed()
	}
}

// isShort reports whether the amount returned by free is less than least. If there already was a shortage, as indicated
// by before, it requires 10% more so that the result does not flap. It returns false if the amount is unknown.
func isShort(free func() (float64, error), least config.ByteSize, before bool) bool {
	have, err := free()
	need := float64(least)
	if before {
		need += need / 10
	}
	return err == nil && have < need
}

// covers reports whether a path is one of the folders or is below one of them.
func covers(folders []string, path string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool {
		rel, err := filepath.Rel(folder, path)
		return err == nil && filepath.IsLocal(rel)
	})
}

// Any reports whether the node is short of anything.
func (s *Watcher) Any() bool {
	now := s.now.Load()
	return now != nil && (now.memory || len(now.folders) > 0)
}

// Why describes the shortage that blocks a transfer, or returns "".
func (s *Watcher) Why(spec *request.Spec) string {
	now := s.now.Load()
	if now == nil {
		return ""
	}
	if now.memory {
		return fmt.Sprintf("node has less than %s of free memory", s.leastMemory)
	}
	path, toFile := place.FilePath(spec.Destination.URL())
	if toFile && spec.Direction == request.Download && covers(now.folders, path) {
		return fmt.Sprintf("destination disk has less than %s free", s.leastDisk)
	}
	return ""
}

// Space calls [disk.Space].
func Space(folder string) (free, size float64, err error) { return disk.Space(folder) }

// FreeSpace is like [Space], but returns only the free space.
func FreeSpace(folder string) (float64, error) {
	free, _, err := Space(folder)
	return free, err
}
