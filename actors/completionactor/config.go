package completionactor

import (
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/requests/groups"
)

// Config is the configuration that the completion groups of a node share.
type Config struct {
	*entity.Config
	Cluster groups.Cluster
	Meter   Meter
	// Reached is a test hook that is called with steps such as [groups.PointGroupDecided].
	Reached func(point string)
}

// Meter counts the decisions of completion groups: "fired" or "failed". Implementations must be safe
// for concurrent use and must not block.
type Meter interface {
	GroupTrigger(result string)
}
