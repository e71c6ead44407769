package progress

import (
	"cmp"
	"maps"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
)

// AllDrained is the warning that a node reports when all nodes in its cluster are drained.
const AllDrained = "all-drained"

// NodeWarnings returns descriptions of a node's warnings, including how to fix them. For an unresponsive node, only the
// warning names are available.
func NodeWarnings(a *cli.App, n *pb.Node) (texts []string) {
	details := n.GetWarningDetails()
	names := slices.AppendSeq(slices.Clone(n.GetWarnings()), maps.Keys(details))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		text := cmp.Or(details[name], "see the node log for details on warning "+name)
		if note := a.TargetNote(text); note != "" {
			text += ". " + note
		}
		texts = append(texts, text)
	}
	return texts
}

// nodeName returns a node's display name, or "" for the embedded node, which is an implementation detail.
func nodeName(name string) string {
	if node.IsEmbedded(name) {
		return ""
	}
	return cli.Printable(name)
}

// OnNode returns a phrase such as "on n1", or "" if name is empty or the embedded node.
func OnNode(name string) string {
	if nodeName(name) == "" {
		return ""
	}
	return "on " + nodeName(name)
}
