package progress

import (
	"cmp"
	"maps"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/node"
	pb "godwit/protos/godwit/v1"
)

// AllDrained is the warning of a node whose cluster takes no work.
const AllDrained = "all-drained"

// NodeWarnings returns the descriptions of a node's warnings, which include the remedies. For a node that
// does not respond, only their names are known.
func NodeWarnings(a *cli.App, n *pb.Node) (texts []string) {
	details := n.GetWarningDetails()
	names := slices.AppendSeq(slices.Clone(n.GetWarnings()), maps.Keys(details))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		texts = append(texts, a.WithTarget(cmp.Or(details[name], "see the node log for details on warning "+name)))
	}
	return texts
}

// nodeName returns the name of a node for display, or "" for the node inside a command, which users do not know of.
func nodeName(name string) string {
	if name == node.EmbeddedName {
		return ""
	}
	return cli.Printable(name)
}

// OnNode returns a text like "on n1", or "" if no node of a service is named.
func OnNode(name string) string {
	if nodeName(name) == "" {
		return ""
	}
	return "on " + nodeName(name)
}
