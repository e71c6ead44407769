package taskactor

import "godwit/actors/internal/base/entity"

// Config is the configuration shared by a node's tasks.
type Config struct {
	*entity.Config
	Cluster entity.Requester
	// Delivery executes the attempts.
	Delivery *Deliverer
	Meter    Meter
	// Reached is a test hook that is called at points such as [groups.PointAttemptBegun].
	Reached func(point string)
}

// Meter counts task attempts by result: "ok" or "failed". Implementations must be safe for concurrent use and must not
// block.
type Meter interface {
	TaskDelivery(result string)
}
