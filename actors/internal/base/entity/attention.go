package entity

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/transfer/errcode"
)

// Judge is a [Logic] whose entities may need attention. The registry tracks their health, so that those that
// need attention can be listed and counted without reading all others.
type Judge interface {
	// Attention returns why a person should look at the entity, or nil.
	Attention() *errcode.Error
}

// Verdict says whether an entity needs attention.
type Verdict uint8

// Health values.
const (
	// Unjudged means that the record has not been read, or that the entity is not a [Judge].
	Unjudged Verdict = iota
	// Calm means that the entity needs no attention.
	Calm
	// HeldBack means that the entity needs attention only because a user has not let it run.
	HeldBack
	// Troubled means that the entity needs attention for any other reason.
	Troubled
)

// reportVerdict reports a change in the health of an entity that has a record.
func (e *Shell) reportVerdict(ctx actor.Context) {
	if e.judge == nil || e.Record.Version == "" {
		e.verdict = Unjudged
		return
	}
	verdict := Troubled
	switch cause := e.judge.Attention(); {
	case cause == nil:
		verdict = Calm
	case cause.Code.IsHeldBack():
		verdict = HeldBack
	}
	if verdict != e.verdict {
		e.verdict = verdict
		ctx.Send(e.cfg.Lists, &Listed{At: e.At, Verdict: verdict})
	}
}

// withoutCalm is the key that marks the context of [WithoutCalm].
type withoutCalm struct{}

// WithoutCalm returns a context in which lists may omit the entities that need no attention.
func WithoutCalm(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutCalm{}, true)
}

// OmitsCalm reports whether a context comes from [WithoutCalm].
func OmitsCalm(ctx context.Context) bool { return ctx.Value(withoutCalm{}) != nil }
