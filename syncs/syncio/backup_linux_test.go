package syncio_test

import (
	"path/filepath"
	"strings"
	"testing"

	"godwit/storage/storagetest"
	"godwit/transfer/place"
)

func TestBackupsWithoutHardLinks(t *testing.T) {
	disk := storagetest.ExFAT(t)
	p := newPair(t, "file", "file")
	p.to.folder = filepath.Join(disk, "to")
	p.to.Place = place.Of(place.FileURL(p.to.folder + "/"))
	p.spec.Template.Destination = p.to.End
	backup := p.to.beside("backup")
	p.spec.BackupDir = backup.URL()
	old := map[string]string{"changed": "old", "empty": "", "sub/large": strings.Repeat("x", 5<<20)}
	for name, text := range old {
		p.from.put(name, text)
	}
	p.run("changed=new", "empty=new", "sub/large=new")
	p.from.put("changed", "newer")
	p.from.put("empty", "filled")
	p.from.remove("sub/large")
	p.run("changed=changed", "empty=changed", "sub/large=deleted")
	p.to.expect(map[string]string{"changed": "newer", "empty": "filled"})
	backup.expect(old)
	p.run()
}
