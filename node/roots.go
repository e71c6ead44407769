package node

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	"godwit/node/fileroot"
	clusterpb "godwit/protos/godwit/cluster/v1"
)

// reportRoots keeps the impairments of the node in line with its file roots.
func (n *Node) reportRoots(ctx context.Context, system *actors.System) {
	n.roots.Report(ctx, func(v fileroot.Verdict) {
		causes := map[placement.Impairment]string{v.Impairment: v.Cause}
		system.SetImpaired(placement.NoRoot, causes[placement.NoRoot])
		system.SetImpaired(placement.NoRootAnywhere, causes[placement.NoRootAnywhere])
	})
}

// askAboutRoots sends a hello to all other members, and returns the responses that arrive. m may be nil.
func (m *member) askAboutRoots(ctx context.Context, hello *clusterpb.Hello) []*clusterpb.HelloResult {
	return slices.DeleteFunc(m.askEach(ctx, m.others(), hello), func(res *clusterpb.HelloResult) bool { return res == nil })
}

// askEach sends a hello to some members. It returns their responses in the same order, with nil for each that is missing.
func (m *member) askEach(ctx context.Context, others []actors.Member, hello *clusterpb.Hello) []*clusterpb.HelloResult {
	hello.Format = record.NewestFormat
	hello.Marker = cmp.Or(hello.GetMarker(), markerPrefix)
	body, err := proto.Marshal(hello)
	if err != nil || len(others) == 0 {
		return nil
	}
	results := make([]*clusterpb.HelloResult, len(others))
	panics.ForEach(ctx, len(others), others, func(i int, other actors.Member) {
		res := &clusterpb.HelloResult{}
		if m.askMember(ctx, other, body, res) == nil {
			results[i] = res
		}
	})
	return results
}
