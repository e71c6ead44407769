package file

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"godwit/internal/lazyregexp"
	"godwit/storage/backend"
	"godwit/storage/disk"
)

// FAT has no journal. If the power fails while a file is growing, the file may own clusters that are still marked as
// free. Reading, extending or removing it then makes Linux remount the disk read-only, or corrupts the next file that
// was given those clusters. This cannot be detected safely, so partial files are handled in one of two ways:
//
//   - A large file of known size has its clusters allocated and synced before they are written, so it can be resumed.
//     Begin reserves all of them. The reservation is lost on unmount, so a resumed file reserves them part by part.
//     Only a power failure while the allocation table is being synced can damage the file.
//   - Any other file has a tag in its name that identifies the current boot. After a reboot, it is never touched again.

// bootTagPattern matches the boot tag and suffix at the end of a partial file's name.
var bootTagPattern = lazyregexp.New(`~[0-9a-f]{8}\` + partSuffix + `$`)

// currentBootTag returns the tag for the current boot, or "" if the system has no boot ID.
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

func hasBootTag(id string) bool {
	return strings.Contains(id, "~") && bootTagPattern().MatchString(id)
}

func hasOtherBootTag(id string, currentTag func() string) bool {
	return hasBootTag(id) && !strings.HasSuffix(id, currentTag()+partSuffix)
}

// IsFromEarlierBoot reports whether up was written to FAT without preallocation before the last reboot. [Backend.Abort]
// succeeds for such an upload, but leaves its files in place.
func IsFromEarlierBoot(up backend.Upload) bool { return hasOtherBootTag(up.ID, currentBootTag) }

// mayBeDamaged reports whether the upload's partial file exists and is tagged with an earlier boot.
func (o *Backend) mayBeDamaged(p *objectFolder, up backend.Upload) bool {
	if !hasOtherBootTag(up.ID, o.bootTag) {
		return false
	}
	_, err := p.Lstat(up.ID)
	return err == nil
}

// trimClusters prepares an upload's files on FAT for further writes; see [disk.TrimClusters].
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

// reserveAgain reserves and syncs the clusters up to offset end, if a large partial file on FAT has lost its
// reservation.
func (o *Backend) reserveAgain(p *objectFolder, op string, up backend.Upload, partial *os.File, end int64) error {
	if hasBootTag(up.ID) || !o.syncs.isFAT(p.handle) {
		return nil
	}
	o.syncs.reserving.Lock()
	defer o.syncs.reserving.Unlock()
	if isReserved(partial, end) {
		return nil
	}
	reserveErr := reserve(partial, end) // may add some clusters even if it fails
	if err := o.syncClusters(p, partial); err != nil {
		return o.discardParts(p, op, up, err)
	}
	if reserveErr != nil {
		return o.fail(op, up.Name, reserveErr)
	}
	return nil
}

// syncClusters syncs the allocation table first, then the directory entry that points into it.
func (o *Backend) syncClusters(p *objectFolder, partial *os.File) error {
	return errors.Join(o.syncs.syncFile(p.handle), o.syncs.syncFile(partial))
}
