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

// currentBootTag returns a file name tag that identifies the current boot, so that partial files written before a
// reboot can be recognized. It returns "" if the system has no boot ID.
func currentBootTag() string {
	if id := bootID(); id != "" {
		return fmt.Sprintf("~%.8s", id)
	}
	return ""
}

// growingName returns the name for a partial file that grows as it is written instead of being preallocated. On FAT,
// where a power failure can damage such a file, the name includes a tag that identifies the current boot.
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

// IsFromEarlierBoot reports whether up was written to a FAT disk without preallocation before the last reboot. A power
// failure may have damaged such an upload, and even removing it could corrupt the disk, so [Backend.Abort] succeeds but
// leaves its files in place.
func IsFromEarlierBoot(up backend.Upload) bool { return hasOtherBootTag(up.ID, currentBootTag) }

// mayBeDamaged reports whether a power failure may have damaged the upload's partial file on a FAT disk. That is
// possible if the file exists and its name shows that it was created before the last reboot.
func (o *Backend) mayBeDamaged(p *objectFolder, up backend.Upload) bool {
	if !hasOtherBootTag(up.ID, o.bootTag) {
		return false
	}
	_, err := p.Lstat(up.ID)
	return err == nil
}

// trimClusters frees any clusters that a power failure left past the end of an upload's files on FAT, so that the files
// can safely grow again; see [disk.TrimClusters].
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

// reserveAgain preallocates and syncs a large partial file up to offset end, if the file is on FAT and has lost its
// preallocated clusters.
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
	return o.fail(op, up.Name, reserveErr)
}

// syncClusters makes the space allocated to a partial file on FAT durable. It syncs the allocation table first, so that
// the file's directory entry never points to clusters that are still marked as free.
func (o *Backend) syncClusters(p *objectFolder, partial *os.File) error {
	return errors.Join(o.syncs.syncFile(p.handle), o.syncs.syncFile(partial))
}
