package record

import (
	"slices"
	"strings"

	recordpb "godwit/protos/godwit/record/v1"
)

// CloseLostRoots updates the closed folders of after. It adds the roots that a namespace had in before, and removes the
// folders that belong to a namespace in after. The default namespace could otherwise read the files that a team left.
func CloseLostRoots(before, after *recordpb.Teams) {
	for _, n := range before.GetNamespaces() {
		after.ClosedRoots = append(after.ClosedRoots, n.GetRoots()...)
	}
	slices.Sort(after.ClosedRoots)
	after.ClosedRoots = slices.Compact(after.ClosedRoots)
	for _, n := range after.GetNamespaces() {
		for _, root := range n.GetRoots() {
			ReopenRoots(after, root)
		}
	}
}

// ReopenRoots removes the closed folders at or below a clean, absolute path from m, and reports whether there were any.
func ReopenRoots(m *recordpb.Teams, folder string) bool {
	prefix := strings.TrimSuffix(folder, "/") + "/"
	count := len(m.ClosedRoots)
	m.ClosedRoots = slices.DeleteFunc(m.ClosedRoots, func(root string) bool { return strings.HasPrefix(root+"/", prefix) })
	return len(m.ClosedRoots) < count
}
