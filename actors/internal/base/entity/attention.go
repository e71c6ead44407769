package entity

import (
	"github.com/asynkron/protoactor-go/actor"

	"godwit/transfer/errcode"
)

// HealthReporter is a [Logic] whose entities may need attention. The registry tracks their health, so that unhealthy
// entities can be listed and counted without reading every record.
type HealthReporter interface {
	// Attention returns the reason why the entity needs attention, or nil.
	Attention() *errcode.Error
}

// Health indicates whether an entity needs attention.
type Health uint8

// Health values.
const (
	// HealthUnknown means that the record has not been read, or that the entity is not a [HealthReporter].
	HealthUnknown Health = iota
	// Healthy means that the entity needs no attention.
	Healthy
	// HeldBack means that the entity needs attention only because it is waiting for a user to let it run.
	HeldBack
	// Unhealthy means that the entity needs attention for any other reason.
	Unhealthy
)

// reportHealth notifies the registry when a persisted entity's health changes.
func (e *Shell) reportHealth(ctx actor.Context) {
	if e.reporter == nil || e.Record.Version == "" {
		e.health = HealthUnknown
		return
	}
	health := Unhealthy
	switch cause := e.reporter.Attention(); {
	case cause == nil:
		health = Healthy
	case cause.Code.IsHeldBack():
		health = HeldBack
	}
	if health != e.health {
		e.health = health
		ctx.Send(e.cfg.Lists, &Listed{At: e.At, Health: health})
	}
}
