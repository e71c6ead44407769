package node

import (
	"context"
	"math/rand/v2"

	"godwit/actors"
	"godwit/actors/record"
)

// keepWarm runs the warm sets that are this node's until end is called.
func (n *Node) keepWarm(ctx context.Context, system *actors.System) (end func()) {
	if n.warm == nil {
		return func() {}
	}
	n.warm.System, n.warm.Logger = system, n.cfg.Logger
	n.warm.Records = &record.Store{Records: n.records, Sealer: n.sealer, Meter: n.metrics, Random: rand.Float64, Logger: n.cfg.Logger}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.warm.Run(ctx)
	}()
	return func() {
		cancel()
		<-ended
	}
}
