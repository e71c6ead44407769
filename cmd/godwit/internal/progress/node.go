package progress

import (
	"cmp"
	"maps"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

// AllDrained is the warning of a node whose cluster takes no work.
const AllDrained = "all-drained"

// NodeWarnings returns the descriptions of a node's warnings, which include the remedies. A node of
// an earlier version reports only their names.
func NodeWarnings(a *cli.App, n *pb.Node) (texts []string) {
	details := n.GetWarningDetails()
	names := slices.AppendSeq(slices.Clone(n.GetWarnings()), maps.Keys(details))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		texts = append(texts, a.WithTarget(cmp.Or(details[name], "the node's log explains the warning "+name)))
	}
	return texts
}
