package syncio_test

import (
	"path/filepath"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage/disk"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

func TestDiskThatTheSystemDoesNotListIsMounted(t *testing.T) {
	folder := speedtest.MemoryDir(t)
	point := filepath.Dir(folder)
	if _, mounted, _ := disk.MountAt(point); !mounted {
		t.Skip("this machine has no file system in memory")
	}
	p := newPair(t, "file", "file")
	p.spec.Template.Destination.Place = place.Of("file://" + folder + "/")
	p.plan()
	p.SetMounts("/")
	noFiles := func(string) []plan.Entry { return nil }
	if _, _, failure := p.Mounts().Check([]string{point}, noFiles); failure != nil {
		t.Error(failure)
	}
}
