package syncio

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Mounts knows which disks a run needs, and lets [backend.Disk.Check] judge them. Besides those of the run, these are
// the disks of earlier runs: some are inside the folders, and a command may have found no disk.
type Mounts struct {
	*pair
	// systemMounts returns all mount points.
	systemMounts func() []string
}

// Mounts returns the check of the run's disks.
func (s *Syncer) Mounts() *Mounts { return &Mounts{pair: s.pair, systemMounts: s.systemMounts} }

// AwaitRoots waits while the file root of a local folder is lost on this node. Without it, the other checks would
// fail a run that another node can finish.
func (m *Mounts) AwaitRoots(ctx context.Context) {
	for _, x := range []*side{m.source, m.destination} {
		if files, ok := x.Local.(backend.Guarded); ok {
			_ = files.Permits(ctx, backend.Read, x.Root) // the next call reports the error
		}
	}
}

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

// Check finds out whether a disk of the local folders is missing. The argument known has the
// mount points from the last call, and mounts has those to pass to the next. The function sample returns
// some entries of the index below a folder.
//
// A known mount point that is not mounted counts as missing unless its files are still there. If it is
// inside the source, it is a folder error. Otherwise it is an error, because a run would fill the wrong disk or
// delete what is on the missing one.
func (m *Mounts) Check(known []string, sample func(folder string) []plan.Entry) (mounts []string, folderErrs []plan.FolderError, err *errcode.Error) {
	if missing := m.CheckStillMounted(nil); missing != nil {
		return known, nil, missing
	}
	// A file root may be a mount point on one node and a plain folder on another. If that point were recorded,
	// the other node would take the disk for missing.
	mounts = slices.DeleteFunc(m.Points(), func(point string) bool {
		return !slices.Contains(known, point) && (m.source.holdsRoot(point) || m.destination.holdsRoot(point))
	})
	for _, point := range known {
		if slices.Contains(mounts, point) {
			continue
		}
		// The mount point of a request may be missing from the system's list, as a subvolume of btrfs is.
		missing := checkPoint(point, errcode.DestUnmounted)
		if missing == nil {
			continue
		}
		if folder, concerns := m.mountIn(m.destination, point); concerns && m.policy.hasLostCopies(m.destination, folder, sample) {
			return known, nil, missing
		}
		switch folder, concerns := m.mountIn(m.source, point); {
		case !concerns || !m.source.hasLost(folder, sample):
		case folder == "":
			missing.Code = errcode.SourceUnmounted
			return known, nil, missing
		default:
			e := errcode.Errorf(errcode.ListFailed, "disk is no longer mounted at %s; "+
				"mount it, or remove or exclude that folder if the disk is permanently gone", point)
			folderErrs = append(folderErrs, plan.FolderError{Folder: folder, Err: e})
			mounts = append(mounts, point)
		}
	}
	return mounts, folderErrs, nil
}

// checkPoint fails with a code if no disk is mounted at a point.
func checkPoint(point string, code errcode.Code) *errcode.Error {
	return backend.Disk{Disk: request.Disk{MountPoint: point}, Code: code}.Check()
}

// holdsRoot reports whether a mount point holds a file root, whose loss the backend notices.
func (x *side) holdsRoot(point string) bool {
	files, ok := x.WholeLocal.(interface{ HoldsRoot(folder string) bool })
	return ok && files.HoldsRoot(point)
}

// hasLost reports whether a local folder lacks at least half of a sample of the files that it had. Finding
// only a few of them does not show that the disk is there, because programs also write into a mount point
// while nothing is mounted on it. A subfolder that does not exist at all counts as removed on purpose.
func (x *side) hasLost(folder string, sample func(folder string) []plan.Entry) bool {
	if _, exists := x.localFolderMode(folder); !exists && folder != "" {
		return false
	}
	entries := sample(folder)
	if len(entries) == 0 { // before the first run has ended, nothing can show that the disk is there
		return folder == ""
	}
	missing := 0
	for _, e := range entries {
		if _, err := os.Lstat(x.Name(e.Path)); err != nil {
			missing++
		}
	}
	return 2*missing >= len(entries)
}

// Points returns the mount points that hold the local folders of the sync, or are inside them.
func (m *Mounts) Points() (mounts []string) {
	if m.source.Local == nil && m.destination.Local == nil {
		return nil
	}
	for _, x := range []*side{m.source, m.destination} {
		if x.Local != nil {
			_, _ = os.Stat(x.Name("") + ".") // makes an automounter mount the folder
		}
	}
	for _, point := range slices.Compact(slices.Sorted(slices.Values(m.systemMounts()))) {
		_, inSource := m.mountIn(m.source, point)
		_, inDestination := m.mountIn(m.destination, point)
		if point != "/" && (inSource || inDestination) && len(mounts) < maxMounts {
			mounts = append(mounts, point)
		}
	}
	return mounts
}

// CheckStillMounted fails if a disk of the run is missing, or if one of the mount points, which this process has
// seen, held the source or the destination and has been unmounted since. It reports the destination first.
func (m *Mounts) CheckStillMounted(seen []string) *errcode.Error {
	if len(seen) > 0 {
		// A mount that a later one covers is still in the system's list, although nothing is mounted at its path.
		listed := m.Points()
		seen = slices.DeleteFunc(slices.Clone(seen), func(point string) bool { return slices.Contains(listed, point) })
	}
	t := &m.spec.Template
	return cmp.Or(
		backend.LocationOf(t, t.Destination).Disk.Check(),
		m.destination.checkPoints(seen, errcode.DestUnmounted),
		backend.LocationOf(t, t.Source).Disk.Check(),
		m.source.checkPoints(seen, errcode.SourceUnmounted),
	)
}

// checkPoints fails with a code if no disk is mounted at one of the points that hold the side.
func (x *side) checkPoints(points []string, code errcode.Code) *errcode.Error {
	for _, point := range points {
		if !x.isBelow(point) {
			continue
		}
		if missing := checkPoint(point, code); missing != nil {
			return missing
		}
	}
	return nil
}

// mountIn reports whether a mount point concerns the selected files of a side. The result folder is its
// path within the side, or "" if it holds the whole side.
func (m *Mounts) mountIn(x *side, point string) (folder string, concerns bool) {
	if x.Local == nil || x.isBelow(point) {
		return "", x.Local != nil
	}
	folder, inside := strings.CutPrefix(point+"/", x.RealPath+"/")
	return folder, inside && !m.rules.Filter.SkipsFolder(folder)
}

// isBelow reports whether the side is local, and is in or below a folder.
func (x *side) isBelow(folder string) bool {
	return x.Local != nil && strings.HasPrefix(x.RealPath+"/", folder+"/")
}
