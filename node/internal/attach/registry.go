package attach

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"sync"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/storage/backend"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncid"
)

// Opener creates the backends for the settings of a command.
type Opener func(Settings, Secrets) (*backend.Resolver, error)

// Registry tracks the commands attached to a node and the transfers assigned to each. It implements [ends.Callers] and
// is safe for concurrent use.
type Registry struct {
	// HostedByBackgroundWorker is set if a background worker hosts the node. Abandoned, if not nil, is called with the
	// jobs that must stop because their command exited. Both must be set before the first command attaches.
	HostedByBackgroundWorker bool
	Abandoned                func(ids []string)

	open Opener
	// nobody is a resolver without any command's credentials. It is used for jobs whose command is not attached.
	nobody *backend.Resolver

	mu       sync.Mutex // guards the fields below
	attached map[string]*caller
	// backgroundWorkers has the attached workers by name.
	backgroundWorkers map[string]*caller
	// workers maps a transfer ID to the commands assigned to it, in order of precedence.
	workers map[string][]*caller
	// byDefault runs the jobs that no command claims. It may be nil.
	byDefault *caller
}

type caller struct {
	id       string
	settings Settings
	backends *backend.Resolver
	node     View // this process's view when the command attached
}

// reaches checks that the node and the command see the same file at each location, which may not be true if one of them
// runs in a sandbox. It returns an error if they do not.
func (c *caller) reaches(places ...place.Place) error {
	return c.settings.View.check(c.node, places...)
}

// NewRegistry returns an empty Registry. nobody is the fallback resolver for jobs whose command is not attached.
func NewRegistry(open Opener, nobody *backend.Resolver) *Registry {
	return &Registry{
		open:              open,
		nobody:            nobody,
		attached:          map[string]*caller{},
		backgroundWorkers: map[string]*caller{},
		workers:           map[string][]*caller{},
	}
}

// Attach adds a command. It returns the value of [Header] for the command's requests, and a function to call when the
// command exits.
func (r *Registry) Attach(settings Settings, secrets Secrets) (id string, detach func(), err error) {
	backends, err := r.open(settings, secrets)
	if err != nil {
		return "", nil, err
	}
	settings.local = settings.localHash()
	c := &caller{id: rand.Text(), settings: settings, backends: backends, node: OwnView()}
	backends.Reaches = func(p place.Place) error { return c.reaches(p) }
	r.mu.Lock()
	defer r.mu.Unlock()
	if settings.HandsOverTo != "" && r.backgroundWorkers[settings.HandsOverTo] == nil {
		backends.Close()
		return "", nil, errNoBackgroundWorker
	}
	r.attached[c.id] = c
	if settings.Keeper != "" {
		r.backgroundWorkers[settings.Keeper] = c
	}
	return c.id, func() { r.detach(c) }, nil
}

func (r *Registry) detach(c *caller) {
	r.mu.Lock()
	delete(r.attached, c.id)
	if r.backgroundWorkers[c.settings.Keeper] == c {
		delete(r.backgroundWorkers, c.settings.Keeper)
	}
	abandoned := r.abandonedBy(c)
	r.mu.Unlock()
	if len(abandoned) > 0 {
		r.Abandoned(abandoned)
	}
	c.backends.Close()
}

// SetDefault makes the attached command with the given ID run all jobs that no other command claims, even if its
// settings have changed since they were created. Jobs for a server other than the command's are excluded.
func (r *Registry) SetDefault(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byDefault = r.attached[id]
}

type callerKey struct{}

// withCaller returns the context for a command's request. If the command hands its jobs to a background worker, the
// request is attributed to that worker.
func (r *Registry) withCaller(ctx context.Context, id string) context.Context {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.attached[id]
	if c != nil {
		c = cmp.Or(r.backgroundWorkers[c.settings.HandsOverTo], c)
	}
	return context.WithValue(ctx, callerKey{}, c)
}

// callerOf returns the command that made a request, or nil.
func callerOf(ctx context.Context) *caller {
	c, _ := ctx.Value(callerKey{}).(*caller)
	return c
}

// OfRequest implements [ends.Callers].
func (r *Registry) OfRequest(ctx context.Context) *backend.Resolver {
	if c := callerOf(ctx); c != nil {
		return c.backends
	}
	return r.nobody
}

// OfTransfer implements [ends.Callers]. It returns the backends of the command that should run the transfer. It prefers
// a running command assigned to the transfer, then a running command with the transfer's original settings, and finally
// an assigned command that has exited.
func (r *Registry) OfTransfer(spec *request.Spec) (backends *backend.Resolver, found bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Skip commands whose credentials are for a different server. Such a command is briefly assigned while its request
	// for the same ID is being rejected.
	workers := r.workers[spec.ID]
	if credentialsMismatch := func(c *caller) bool { return c.credentialsMismatch(spec) }; slices.ContainsFunc(workers, credentialsMismatch) {
		workers = slices.DeleteFunc(slices.Clone(workers), credentialsMismatch)
	}
	if i := slices.IndexFunc(workers, r.isAttached); i >= 0 {
		return workers[i].backends, true
	}
	var fallback *caller
	for _, c := range r.attached {
		switch f := c.settings.fingerprint(spec); {
		case c.settings.HandsOverTo != "": // its backends close when it exits, and its worker has the same settings
		case f == spec.Settings:
			return c.backends, true
		case f.Identity != "" && f.Identity == spec.Settings.Identity:
			fallback = c
		case spec.Settings == request.Fingerprint{} && !c.namesOtherServer(spec): // no command created the transfer
			fallback = c
		}
	}
	switch {
	case len(workers) > 0:
		return workers[0].backends, true
	case fallback != nil:
		return fallback.backends, true
	case r.byDefault != nil && !r.byDefault.namesOtherServer(spec):
		return r.byDefault.backends, true
	}
	return r.nobody, false
}

// SlotsOf returns the ID of the command assigned to a transfer and that command's concurrency limit. If the transfer is
// a sync batch, group identifies its sync.
func (r *Registry) SlotsOf(id, group string) (command string, slots int) {
	if name, ok := syncid.SyncOf(id); ok {
		id = record.SyncWorkID(name)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range slices.Concat(r.workers[id], r.workers[group]) {
		if r.isAttached(c) {
			return c.id, c.settings.Slots
		}
	}
	return "", 0
}

// isAttached must be called with mu held.
func (r *Registry) isAttached(c *caller) bool { return r.attached[c.id] == c }

func (c *caller) namesOtherServer(spec *request.Spec) bool {
	return place.IsOtherSite(spec.Site, actors.Stores{Backends: c.backends}.SiteOf(spec))
}

// assign assigns a transfer to a command. Unless first is set, commands that are already assigned keep their
// precedence. Commands that exited are removed. It reports whether the command was newly added.
func (r *Registry) assign(c *caller, id string, first bool) (added bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	added = !slices.Contains(r.workers[id], c)
	workers := slices.DeleteFunc(r.workers[id], func(w *caller) bool { return !r.isAttached(w) || (first && w == c) })
	switch {
	case first:
		workers = slices.Insert(workers, 0, c)
	case !slices.Contains(workers, c):
		workers = append(workers, c)
	}
	r.workers[id] = workers
	return added
}

func (r *Registry) unassign(c *caller, id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.workers[id] = slices.DeleteFunc(r.workers[id], func(w *caller) bool { return w == c })
	if len(r.workers[id]) == 0 {
		delete(r.workers, id)
	}
}

// Release implements [ends.Callers].
func (r *Registry) Release(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.workers, id)
}

func (r *Registry) hasOtherWorker(c *caller, id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.workers[id], func(w *caller) bool { return w != c })
}
