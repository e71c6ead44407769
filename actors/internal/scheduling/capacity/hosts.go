package capacity

import (
	"context"
	"slices"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/router"
	"godwit/cluster/placement"
	"godwit/internal/panics"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage/backend"
	"godwit/transfer/hostlimit"
)

// Hosts reports the hosts that are in use. It is safe for concurrent use.
type Hosts struct {
	// Node is the name of this node. Slots is the actor that grants its transfer slots.
	Node   string
	Slots  message.Asker
	Router *router.Router
}

// Here returns this node's connection allowance and usage for each host.
func (h *Hosts) Here(ctx context.Context) ([]hostlimit.Status, error) {
	list, err := message.Ask[*admission.HostList](ctx, h.Slots, &admission.ListHosts{})
	if err != nil {
		return nil, backend.AsError(err)
	}
	return list.Hosts, nil
}

// List returns the hosts in use on all nodes that respond.
func (h *Hosts) List(ctx context.Context) ([]hostlimit.Status, error) {
	here, err := h.Here(ctx)
	if err != nil {
		return nil, err
	}
	var others []placement.Member
	if topology := h.Router.Topology(); topology != nil {
		others = topology.Others(h.Node)
	}
	there := make([][]hostlimit.Status, len(others))
	panics.ForEach(ctx, entity.ParallelRequests, others, func(i int, m placement.Member) {
		var result clusterpb.HostsResult
		if h.Router.Call(ctx, m, router.KindHosts, &clusterpb.HostsCall{}, &result) == nil {
			there[i] = admission.DecodeHosts(m.Name, &result)
		}
	})
	return hostlimit.Merge(append(here, slices.Concat(there...)...)), ctx.Err()
}

// Serve handles another node's request for this node's hosts.
func (h *Hosts) Serve(ctx context.Context, _ *clusterpb.HostsCall) (*clusterpb.HostsResult, error) {
	here, err := h.Here(ctx)
	return admission.EncodeHosts(here), err
}
