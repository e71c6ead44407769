package completionactor

import (
	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/requests/groups"
)

// Config is the configuration shared by a node's completion groups.
type Config struct {
	*entity.Config
	Cluster groups.Cluster
	Meter   Meter
	// Reached is a test hook that is called at points such as [groups.PointGroupDecided].
	Reached func(point string)
}

// Meter counts completion group outcomes: "fired" or "failed". Implementations must be safe for concurrent use and must
// not block.
type Meter interface {
	GroupTrigger(result string)
}
