package file

import (
	"fmt"
	"os"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/storage/disk"
)

// FAT has no journal. If the power fails while a file grows, the file may own clusters that are still marked as free.
// Reading, continuing or removing it then makes Linux remount the disk read-only, or destroys the file that received
// those clusters next. This cannot be detected safely, so partial files are treated in two ways:
//
//   - A large file of known size has all its clusters allocated and synced before it is written, and can always resume.
//   - Any other file has a tag in its name that identifies the current boot. After a reboot, it is never touched again.

// bootTagPattern matches the end of a partial file's name that has a boot tag.
var bootTagPattern = lazyregexp.New(`~[0-9a-f]{8}\` + partSuffix + `$`)

// currentBootTag returns the tag of this boot, or "" if the system does not identify boots.
func currentBootTag() string {
	if id := bootID(); id != "" {
		return fmt.Sprintf("~%.8s", id)
	}
	return ""
}

// growingName returns the name of a partial file whose space is not reserved.
func (o *Backend) growingName(p *objectFolder, token string) string {
	p.findBootTag.Do(func() {
		if o.syncs.isFAT(p.handle) {
			p.bootTag = o.bootTag()
		}
	})
	return taggedPartialName(p.base, token, p.bootTag)
}

// mayBeDamaged reports whether the partial file of an upload exists and has the tag of an earlier boot.
func (o *Backend) mayBeDamaged(p *objectFolder, up backend.Upload) bool {
	if !strings.Contains(up.ID, "~") || !bootTagPattern().MatchString(up.ID) || strings.HasSuffix(up.ID, o.bootTag()+partSuffix) {
		return false
	}
	_, err := p.Lstat(up.ID)
	return err == nil
}

// trimClusters prepares the files of an upload on FAT for more writes; see [disk.TrimClusters].
func (o *Backend) trimClusters(p *objectFolder, id string) {
	if !o.syncs.isFAT(p.handle) {
		return
	}
	for _, name := range []string{id, journalName(id)} {
		if f, err := p.openFile(name, os.O_WRONLY, 0); err == nil { // the next write reports any problem
			_ = disk.TrimClusters(f)
			_ = f.Close()
		}
	}
}
