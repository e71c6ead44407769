package node

import (
	"godwit/actors"
	"godwit/node/api"
)

// engine adapts the actor system to the API. The API starts listening before the system exists, so that a node responds
// while it is still loading many transfers. The API does not call the engine until the node has started.
type engine struct {
	*actors.System
	syncs actors.Syncs
}

var (
	_ api.Engine  = (*engine)(nil)
	_ api.Cluster = (*engine)(nil)
	_ api.Spooler = (*engine)(nil)
	_ api.Sets    = (*engine)(nil)
)

func (e *engine) Watch(ids []string) api.Watch { return e.System.Watch(ids) }
