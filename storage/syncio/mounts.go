package syncio

import (
	"os"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// maxMounts bounds the mount points that a run records.
const maxMounts = 100

// systemMounts returns the mount points of the system, or none if the system does not tell.
func systemMounts() (points []string) {
	mounts, _ := mountinfo.GetMounts(nil)
	for _, mount := range mounts {
		points = append(points, mount.Mountpoint)
	}
	return points
}

// CheckMounts finds out whether a disk of the local folders is missing. The argument known has the
// mount points from the last call, and mounts has those to pass to the next. The function sample returns
// some entries of the index below a folder.
//
// A known mount point that is not mounted counts as missing unless its files are still there. If it is
// inside the source, it is a folder error. Otherwise it is an error, because a run would fill the wrong disk or
// delete what is on the missing one.
func (s *Syncer) CheckMounts(known []string, sample func(folder string) []syncs.Entry) (mounts []string, folderErrs []syncs.FolderError, err *errcode.Error) {
	const forget = "remove the sync with 'godwit sync rm'"
	mounts = s.Mounts()
	for _, point := range known {
		if slices.Contains(mounts, point) {
			continue
		}
		// The index of a move has no earlier files to look for.
		if folder, concerns := s.mountIn(s.destination, point); concerns && (s.rules.RemoveSource || s.destination.hasLost(folder, sample)) {
			return known, nil, errUnmounted(errcode.DestUnmounted, point, forget)
		}
		switch folder, concerns := s.mountIn(s.source, point); {
		case !concerns || !s.source.hasLost(folder, sample):
		case folder == "":
			return known, nil, errUnmounted(errcode.SourceMissing, point, forget)
		default:
			folderErrs = append(folderErrs, syncs.FolderError{
				Folder: folder,
				Err:    errUnmounted(errcode.ListFailed, point, "remove or exclude that folder"),
			})
			mounts = append(mounts, point)
		}
	}
	return mounts, folderErrs, nil
}

// hasLost reports whether a local folder lacks at least half of a sample of the files that it had. A
// few files prove nothing, because programs also write into a mount point that is not mounted. A
// subfolder that does not exist was removed on purpose.
func (x *end) hasLost(folder string, sample func(folder string) []syncs.Entry) bool {
	if _, exists := x.folderMode(folder); !exists && folder != "" {
		return false
	}
	entries := sample(folder)
	missing := 0
	for _, e := range entries {
		if _, err := os.Lstat(x.name(e.Path)); err != nil {
			missing++
		}
	}
	return missing > 0 && 2*missing >= len(entries)
}

func errUnmounted(code errcode.Code, point, otherwise string) *errcode.Error {
	return errcode.Errorf(code, "the disk that was mounted at %s is not mounted; mount it, or %s if the disk is gone for good", point, otherwise)
}

// Mounts returns the mount points that hold the local folders of the sync, or are inside them.
func (s *Syncer) Mounts() (mounts []string) {
	if s.source.local == nil && s.destination.local == nil {
		return nil
	}
	for _, x := range []*end{s.source, s.destination} {
		if x.local != nil {
			_, _ = os.Stat(x.name("") + ".") // makes an automounter mount the folder
		}
	}
	for _, point := range slices.Compact(slices.Sorted(slices.Values(s.systemMounts()))) {
		_, inSource := s.mountIn(s.source, point)
		_, inDestination := s.mountIn(s.destination, point)
		if point != "/" && (inSource || inDestination) && len(mounts) < maxMounts {
			mounts = append(mounts, point)
		}
	}
	return mounts
}

// CheckStillMounted fails if one of the mount points, which this process has seen, held the source or
// the destination and has been unmounted since.
func (s *Syncer) CheckStillMounted(seen []string) *errcode.Error {
	if len(seen) == 0 {
		return nil
	}
	mounts := s.Mounts()
	for _, point := range seen {
		switch {
		case slices.Contains(mounts, point):
		case s.destination.isBelow(point):
			return errcode.Errorf(errcode.DestUnmounted, "the disk at %s was unmounted during the run", point)
		case s.source.isBelow(point):
			return errcode.Errorf(errcode.SourceMissing, "the disk at %s was unmounted during the run", point)
		}
	}
	return nil
}

// mountIn reports whether a mount point concerns the selected files of an end. The result folder is its
// path within the end, or "" if it holds the whole end.
func (s *Syncer) mountIn(x *end, point string) (folder string, concerns bool) {
	if x.local == nil || x.isBelow(point) {
		return "", x.local != nil
	}
	folder, inside := strings.CutPrefix(point+"/", x.realPath+"/")
	return folder, inside && !s.rules.Filter.SkipsFolder(folder)
}

// isBelow reports whether the end is local, and is in or below a folder.
func (x *end) isBelow(folder string) bool {
	return x.local != nil && strings.HasPrefix(x.realPath+"/", folder+"/")
}
