package entity

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/transfer/errcode"
)

// HealthReporter is a [Logic] whose entities may need attention. The registry tracks their health, so that those that
// need attention can be listed and counted without reading all others.
type HealthReporter interface {
	// Attention returns why a person should look at the entity, or nil.
	Attention() *errcode.Error
}

// Health says whether an entity needs attention.
type Health uint8

// Health values.
const (
	// HealthUnknown means that the record has not been read, or that the entity is not a [HealthReporter].
	HealthUnknown Health = iota
	// Healthy means that the entity needs no attention.
	Healthy
	// HeldBack means that the entity needs attention only because a user has not let it run.
	HeldBack
	// Unhealthy means that the entity needs attention for any other reason.
	Unhealthy
)

// reportHealth reports a change in the health of an entity that has a record.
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

// withoutHealthy is the key that marks the context of [WithoutHealthy].
type withoutHealthy struct{}

// WithoutHealthy returns a context in which lists may omit the entities that need no attention.
func WithoutHealthy(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutHealthy{}, true)
}

// WithHealthy undoes [WithoutHealthy].
func WithHealthy(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutHealthy{}, nil)
}

// OmitsHealthy reports whether a context comes from [WithoutHealthy].
func OmitsHealthy(ctx context.Context) bool { return ctx.Value(withoutHealthy{}) != nil }
