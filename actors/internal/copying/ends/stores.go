package ends

import (
	"cmp"
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Stores finds the backends of transfers.
type Stores struct {
	Backends *backend.Resolver
	// Callers replace Backends on a node that commands share; nil on a service.
	Callers Callers
	// Scoped, if not nil, returns the backends that the transfers of a namespace use instead of
	// Backends. Spool is the URL of the spool folder, which transfers always reach through
	// Backends, even if Scoped is set.
	Scoped func(ns string) *backend.Resolver
	Spool  string
	// unscoped are the Backends that Scoped has replaced.
	unscoped *backend.Resolver
	// Lease fences the changes that the backends make. It may be nil.
	Lease backend.Lease
}

// Traits returns the properties of a store that the state of a download needs.
func Traits(store backend.PartWriter) transfer.Traits {
	l := store.Limits()
	return transfer.Traits{
		Limits:     l.ForPlan(),
		Derivable:  !l.Fenced,
		ReadBack:   !l.Buffered,
		InOrder:    l.InOrder,
		MaxPut:     l.MaxPut,
		Checkpoint: l.Checkpoint,
	}
}

// SiteOf returns the servers of the current settings that a new transfer uses, or "".
func (s Stores) SiteOf(spec *request.Spec) string {
	lines := s.Backends.SiteLines(spec)
	for _, p := range spec.DefaultPlaces() {
		if !p.Scheme().IsStore() {
			continue
		}
		if store := s.At(p.URL()); store != nil && store.Site() != "" {
			return store.Site() + lines
		}
	}
	return lines
}

// RecordMounts gives new work the mount points of its local ends. A large file of a sync keeps those of its sync.
// The argument folder is the path into which the work writes.
func (s Stores) RecordMounts(spec *request.Spec, folder string) {
	spec.SourceMount = cmp.Or(spec.SourceMount, s.mountPoint(spec.Source.Place, spec.Source.Path()))
	spec.DestinationMount = cmp.Or(spec.DestinationMount, s.mountPoint(spec.Destination.Place, folder))
}

// mountPoint returns the mount point of a path in the store of a place, or "" if that store is not local.
func (s Stores) mountPoint(p place.Place, name string) string {
	if !p.Scheme().IsLocal() {
		return ""
	}
	if files, ok := s.At(p.URL()).(interface{ MountPoint(path string) string }); ok {
		return files.MountPoint(name)
	}
	return ""
}

// IsFree reports whether an error from Stat means that the object may not exist. That includes a
// lack of permission: a store that does not reveal whether the object exists will also refuse to
// replace it.
func IsFree(err error) bool {
	return storage.KindOf(err) == storage.ErrNotFound || errors.Is(err, backend.ErrNotPermitted)
}
