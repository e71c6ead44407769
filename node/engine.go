package node

import (
	"godwit/actors"
	"godwit/node/api"
)

// engine is the actors system as the API sees it. The API listens before the system exists, so that
// a node with many transfers shows signs of life while it loads them. The API does not call the
// engine until the node has started.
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
