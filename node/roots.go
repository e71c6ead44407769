package node

import (
	"cmp"
	"context"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/node/health/fileroot"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// reportRoots updates the node's impairments whenever the diagnosis of its file roots changes.
func (n *Node) reportRoots(ctx context.Context, system *actors.System) {
	n.roots.Report(ctx, func(v fileroot.Diagnosis) {
		causes := map[placement.Impairment]string{v.Impairment: v.Cause}
		system.SetImpaired(placement.NoRoot, causes[placement.NoRoot])
		system.SetImpaired(placement.NoRootAnywhere, causes[placement.NoRootAnywhere])
	})
}

// askEach sends a Hello to the given members. It returns their responses in the same order, with nil for those that did
// not respond.
func (m *member) askEach(ctx context.Context, others []actors.Member, hello *clusterpb.Hello) []*clusterpb.HelloResult {
	hello.Format = record.NewestFormat
	hello.Marker = cmp.Or(hello.GetMarker(), markerPrefix)
	results := make([]*clusterpb.HelloResult, len(others))
	panics.ForEach(ctx, len(others), others, func(i int, other actors.Member) {
		if res, err := m.askMember(ctx, other, hello); err == nil {
			results[i] = res
		}
	})
	return results
}
