package groupactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/base/entity"
	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	"godwit/transfer/errcode"
)

// Config is the configuration that the groups and tasks of a node share.
type Config struct {
	*entity.Config
	Cluster Cluster
	// Delivery makes the attempts of tasks.
	Delivery *Deliverer
	Meter    Meter
	// Reached is a test hook that is called at each step between the end of a group's last member
	// and the delivery of its task.
	Reached func(point string)
}

// Cluster sends requests to transfers, groups and tasks on all nodes.
type Cluster interface {
	entity.Requester
	// Members returns all transfers of a group, including ended ones.
	Members(ctx context.Context, of record.Address) ([]message.Member, *errcode.Error)
}

// Meter counts decisions of completion groups ("fired", "failed"), and attempts of tasks ("ok",
// "failed"). Implementations must be safe for concurrent use and must not block.
type Meter interface {
	GroupTrigger(result string)
	TaskDelivery(result string)
}

// NewGroup returns the actor of a transfer group.
func NewGroup(cfg *Config, start entity.Start) actor.Actor {
	l := &groupLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// NewCompletion returns the actor of a completion group.
func NewCompletion(cfg *Config, start entity.Start) actor.Actor {
	l := &completionLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}

// NewTask returns the actor of a task.
func NewTask(cfg *Config, start entity.Start) actor.Actor {
	l := &taskLogic{cfg: cfg}
	l.Shell = entity.New(cfg.Config, start, l)
	return l
}
