package syncio

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"godwit/storage/backend"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// Mounts tracks the disks that a run needs and checks them with [backend.Disk.Check]. It also checks the disks seen by
// earlier runs, because a disk may be mounted inside a synced folder, or may already have been unmounted when the
// command was issued.
type Mounts struct {
	*pair
	// systemMounts returns all mount points.
	systemMounts func() []string
}

// Mounts returns the checker for the run's disks.
func (s *Syncer) Mounts() *Mounts { return &Mounts{pair: s.pair, systemMounts: s.systemMounts} }

// AwaitRoots blocks while the configured file root that contains a local folder is unavailable on this node. Otherwise
// the mount checks would fail a run that another node could finish.
func (m *Mounts) AwaitRoots(ctx context.Context) {
	for _, x := range []*side{m.source, m.destination} {
		if files, ok := x.Local.(backend.Guarded); ok {
			_ = files.Permits(ctx, backend.Read, x.Root) // the next call reports the error
		}
	}
}

// maxMounts limits the number of mount points that a run records.
const maxMounts = 100

// systemMounts returns the system's mount points, or nil if they are unavailable.
func systemMounts() (points []string) {
	mounts, _ := mountinfo.GetMounts(nil)
	for _, mount := range mounts {
		points = append(points, mount.Mountpoint)
	}
	return points
}

// Check detects whether a disk used by the local folders is missing. known holds the mount points from the previous
// call, and mounts holds those to pass to the next call. sample returns some index entries below a folder.
//
// A known mount point that is not mounted counts as missing unless its files are still there. If it is inside the
// source, it is reported as a folder error. Otherwise it is fatal, because the run would fill the wrong disk or delete
// the copies of the missing disk's files.
func (m *Mounts) Check(known []string, sample func(folder string) []plan.Entry) (mounts []string, folderErrs []plan.FolderError, err *errcode.Error) {
	if missing := m.CheckStillMounted(nil); missing != nil {
		return known, nil, missing
	}
	// A file root may be a mount point on one node and a plain folder on another. If that mount point were recorded,
	// the other node would consider the disk missing.
	mounts = slices.DeleteFunc(m.Points(), func(point string) bool {
		return !slices.Contains(known, point) && (m.source.holdsRoot(point) || m.destination.holdsRoot(point))
	})
	for _, point := range known {
		if slices.Contains(mounts, point) {
			continue
		}
		// A mount point recorded in a request may be valid even if it is not in the system's mount table, as with a
		// btrfs subvolume.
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

// checkPoint returns an error with the given code if no disk is mounted at point.
func checkPoint(point string, code errcode.Code) *errcode.Error {
	return backend.Disk{Disk: request.Disk{MountPoint: point}, Code: code}.Check()
}

// IsUnmounted reports whether no disk is mounted at point.
func IsUnmounted(point string) bool { return checkPoint(point, errcode.SourceUnmounted) != nil }

// holdsRoot reports whether a mount point contains one of the node's configured file roots. Such a mount point need not
// be checked here, because the backend detects the loss of a file root itself.
func (x *side) holdsRoot(point string) bool {
	files, ok := x.WholeLocal.(interface{ HoldsRoot(folder string) bool })
	return ok && files.HoldsRoot(point)
}

// hasLost reports whether at least half of the files sampled from a local folder are missing. Finding just a few does
// not prove that the disk is mounted, because programs can write to a mount point while nothing is mounted on it. A
// subfolder that does not exist at all is assumed to have been removed on purpose.
func (x *side) hasLost(folder string, sample func(folder string) []plan.Entry) bool {
	if _, exists := x.localFolderMode(folder); !exists && folder != "" {
		return false
	}
	entries := sample(folder)
	if len(entries) == 0 { // no files to check until the first run finishes
		return folder == ""
	}
	return AreMissing(x.Name(""), entries)
}

// AreMissing reports whether at least half of the entries are missing from a local folder.
func AreMissing(folder string, entries []plan.Entry) bool {
	missing := 0
	for _, e := range entries {
		if _, err := os.Lstat(filepath.Join(folder, e.Path)); err != nil {
			missing++
		}
	}
	return 2*missing >= len(entries)
}

// Points returns the mount points that contain the sync's local folders or are inside them.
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

// CheckStillMounted returns an error if one of the run's disks is missing, or if a mount point in seen that holds the
// source or destination is no longer mounted. seen lists the mount points that this process observed earlier. The
// destination is checked first.
func (m *Mounts) CheckStillMounted(seen []string) *errcode.Error {
	if len(seen) > 0 {
		// A mount hidden by a later mount is still in the system's list, although nothing is mounted at its path.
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

// checkPoints returns an error with the given code if any of the points contains x and has no disk mounted.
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

// mountIn reports whether a mount point can hold any of the selected files in x. folder is the mount point's path
// relative to x, or "" if all of x is under the mount point.
func (m *Mounts) mountIn(x *side, point string) (folder string, concerns bool) {
	if x.Local == nil || x.isBelow(point) {
		return "", x.Local != nil
	}
	folder, inside := strings.CutPrefix(point+"/", x.RealPath+"/")
	return folder, inside && !m.rules.Filter.SkipsFolder(folder)
}

// isBelow reports whether x is local and is at or below folder.
func (x *side) isBelow(folder string) bool {
	return x.Local != nil && strings.HasPrefix(x.RealPath+"/", folder+"/")
}
