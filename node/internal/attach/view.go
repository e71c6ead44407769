package attach

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"godwit/storage/backend"
	"godwit/storage/backend/file"
	"godwit/storage/filemove"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// View describes a process's namespaces, identity and mounts. Only Linux has namespaces.
type View struct {
	Mount, Network, User string // namespace IDs
	UID                  int
	Groups               []int             // the primary group comes first
	Mounts               map[string]string // mount point to its device and source folder
}

// OwnView returns the View of this process.
func OwnView() View {
	v := View{UID: os.Geteuid(), Mounts: map[string]string{}}
	v.Mount, _ = os.Readlink("/proc/self/ns/mnt")
	if v.Mount == "" {
		return v // on macOS, listing mounts can block on an unreachable server
	}
	v.Network, _ = os.Readlink("/proc/self/ns/net")
	v.User, _ = os.Readlink("/proc/self/ns/user")
	others, _ := os.Getgroups()
	v.Groups = append([]int{os.Getegid()}, others...)
	mounts, _ := mountinfo.GetMounts(nil)
	for _, m := range mounts {
		v.Mounts[m.Mountpoint] = fmt.Sprint(m.Major, ":", m.Minor, m.Root)
	}
	return v
}

// check returns an error unless all locations resolve identically for a command and for the process that runs the node.
// Different namespaces alone are not an error, because a sandbox shares most folders with its host.
func (v View) check(node View, places ...place.Place) error {
	const message = "data folder is in use by another godwit process, which would access %s from a different %s namespace"
	for i, p := range places {
		written := i == 0 && len(places) > 1 // a new job lists its destination first
		switch local := p.Scheme().IsLocal(); {
		case p.IsZero(), v.Mount == "", node.Mount == "":
		case !local && v.Network != node.Network:
			return errcode.Errorf(errcode.Isolated, message, p.Redacted(), "network")
		case local && v.User != node.User && v.UID != node.UID:
			return errcode.Errorf(errcode.Isolated, message, p.Redacted(), "user")
		case local && v.Mount != node.Mount && !v.sharesFiles(node, p):
			return errcode.Errorf(errcode.Isolated, message, p.Redacted(), "mount")
		case local && v.User == node.User && v.UID == node.UID && v.needsOtherGroup(node, p, written):
			return errcode.Errorf(errcode.Isolated, "data folder is in use by another godwit process, which "+
				"lacks this command's group permissions for %s", p.Redacted())
		}
	}
	return nil
}

// Group returns the group for files that the process creates, or [file.OwnGroup] if it cannot be determined.
func (v View) Group() int {
	if user, _ := os.Readlink("/proc/self/ns/user"); len(v.Groups) == 0 || v.User != user {
		return file.OwnGroup
	}
	return v.Groups[0]
}

// WithGroup returns a copy of v with the given primary group. It lets jobs that resume after a reboot create files with
// their original group rather than the user's login group. The view is unchanged if group is 0 or if the process may
// not assign files to that group.
func (v View) WithGroup(group int) View {
	if group != 0 && len(v.Groups) > 0 && (v.UID == 0 || slices.Contains(v.Groups, group)) {
		v.Groups = append([]int{group}, v.Groups...)
	}
	return v
}

// needsOtherGroup reports whether accessing p requires a Unix group that the command has but the node lacks. That is
// either a group that grants access to the path or a parent folder, or the command's primary group if the path is
// written. This can happen because a running process does not pick up its user's new groups.
func (v View) needsOtherGroup(node View, p place.Place, written bool) bool {
	lacks := func(group int) bool { return !slices.Contains(node.Groups, group) }
	if node.UID == 0 || !slices.ContainsFunc(v.Groups, lacks) {
		return false
	}
	path, _ := filemove.RealPath(context.Background(), filemove.File{At: backend.At(p.URL())}) // cannot fail for a local path
	for path = filepath.Clean(path); path != filepath.Dir(path); path = filepath.Dir(path) {
		if group := grantingGroup(path, v.UID); lacks(group) && slices.Contains(v.Groups, group) {
			return true
		}
	}
	return written && lacks(v.Groups[0])
}

// sharesFiles reports whether both views see the same files at and below a local path.
func (v View) sharesFiles(node View, p place.Place) bool {
	folder, _ := filemove.RealPath(context.Background(), filemove.File{At: backend.At(p.URL())}) // cannot fail for a local path
	points := slices.AppendSeq(slices.Collect(maps.Keys(v.Mounts)), maps.Keys(node.Mounts))
	return !slices.ContainsFunc(append(points, filepath.Clean(folder)), func(path string) bool {
		return strings.HasPrefix(path+"/", folder) && v.locate(path) != node.locate(path)
	})
}

// locate returns the device that holds a path, and the path on that device.
func (v View) locate(path string) string {
	point := path
	for v.Mounts[point] == "" && point != filepath.Dir(point) {
		point = filepath.Dir(point)
	}
	return filepath.Join(v.Mounts[point], strings.TrimPrefix(path, point))
}
