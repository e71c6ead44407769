package taskactor

import "godwit/actors/internal/base/entity"

// Config is the configuration that the tasks of a node share.
type Config struct {
	*entity.Config
	Cluster entity.Requester
	// Delivery makes the attempts.
	Delivery *Deliverer
	Meter    Meter
	// Reached is a test hook that is called with steps such as [groups.PointAttemptBegun].
	Reached func(point string)
}

// Meter counts the attempts of tasks: "ok" or "failed". Implementations must be safe for concurrent
// use and must not block.
type Meter interface {
	TaskDelivery(result string)
}
