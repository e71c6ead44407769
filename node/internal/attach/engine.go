package attach

import (
	"context"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/node/api"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Engine returns an engine that assigns each transfer to the commands that create or change it.
func (r *Registry) Engine(next api.Engine) api.Engine { return engine{Engine: next, registry: r} }

type engine struct {
	api.Engine
	registry *Registry
}

// Create implements [api.Engine].
func (e engine) Create(ctx context.Context, spec request.Spec, start bool) (snap *record.View, created bool, err error) {
	err = e.create(ctx, &spec, false, func() (err error) {
		snap, created, err = e.Engine.Create(ctx, spec, start)
		return err
	})
	return snap, created, err
}

// Replace implements [api.Engine].
func (e engine) Replace(ctx context.Context, spec request.Spec, start bool) (snap *record.View, err error) {
	err = e.create(ctx, &spec, true, func() (err error) {
		snap, err = e.Engine.Replace(ctx, spec, start)
		return err
	})
	return snap, err
}

// create calls do to create a transfer, and assigns the transfer to the calling command so that it runs with that
// command's settings. It normally assigns first, so that the transfer cannot start without a command. If another
// command already has a transfer with this ID, it assigns only after do succeeds, which proves that both requests
// describe the same transfer.
func (e engine) create(ctx context.Context, spec *request.Spec, replace bool, do func() error) error {
	c := callerOf(ctx)
	if c == nil {
		if actors.Uses(spec, place.Scheme.HasBuckets) || usesSSH(spec) {
			return errcode.Errorf(errcode.State, "%s", otherVersion)
		}
		return do()
	}
	if err := c.reaches(spec.Places()...); err != nil {
		return err
	}
	spec.Settings = c.settings.fingerprint(spec)
	first := !e.registry.hasOtherWorker(c, spec.ID)
	if !first {
		there, err := e.Get(ctx, spec.ID)
		first = err != nil || (((replace && !isActive(there)) || hasLapsed(there.State.Err)) && !c.namesOtherServer(&there.State.Spec))
	}
	added := first && e.registry.assign(c, spec.ID, true)
	err := do()
	switch {
	case err != nil && added && ctx.Err() == nil:
		e.registry.unassign(c, spec.ID)
	case err == nil && !first:
		e.registry.assign(c, spec.ID, false)
	}
	return err
}

// otherVersion is the error message for a request from a command whose settings the node did not receive.
const otherVersion = "cannot apply this command's AWS and SSH settings: data folder is in use by another version of godwit; wait " +
	"for the other command to finish, or choose another folder with --data-dir"

// Command implements [api.Engine].
func (e engine) Command(ctx context.Context, id string, ev transfer.Event, etag string) (*record.View, error) {
	c := callerOf(ctx)
	runs := false
	deletes := false
	switch ev.(type) {
	case transfer.Start, transfer.Resume, transfer.Retry:
		runs = true
	case transfer.Purge:
		deletes = true
	case transfer.Pause, transfer.Acknowledge:
		c = nil // these events need no settings
	}
	if c == nil {
		return e.Engine.Command(ctx, id, ev, etag)
	}
	there, err := e.Get(ctx, id)
	switch {
	case err != nil: // Engine.Command reports the error
	case runs && !isActive(there) && c.reaches(there.State.Spec.Places()...) != nil:
		return nil, c.reaches(there.State.Spec.Places()...)
	case !c.credentialsMismatch(&there.State.Spec):
		_, start := ev.(transfer.Start) // Start does not resume a paused transfer
		wakes := !isActive(there) && (!start || there.State.Phase == transfer.PhaseIdle)
		e.registry.assign(c, id, runs && (wakes || hasLapsed(there.State.Err)))
	case runs || (deletes && there.State.HasLeftovers()):
		return nil, &errcode.Error{
			Code:    errcode.State,
			Subject: id,
			Message: "transfer was created for a different server or account; use the settings it was created with",
		}
	}
	return e.Engine.Command(ctx, id, ev, etag)
}

// credentialsMismatch reports whether a command's credentials are for a different server than the transfer's.
func (c *caller) credentialsMismatch(spec *request.Spec) bool {
	identity := spec.Settings.Identity
	return identity != "" && c.namesOtherServer(spec) && identity != c.settings.fingerprint(spec).Identity
}

// isActive reports whether a transfer will make progress without another request.
func isActive(snap *record.View) bool {
	phase := snap.State.Phase
	return phase != transfer.PhaseIdle && phase != transfer.PhasePaused && !phase.Terminal()
}

// hasLapsed reports whether err means that a job is waiting for new credentials. A later command takes over such a job,
// because the keys in the original command's environment cannot be renewed.
func hasLapsed(err *errcode.Error) bool { return err != nil && err.Reason.ConcernsLogin() }
