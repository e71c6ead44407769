package ends

import (
	"errors"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Stores resolves the backends that transfers use.
type Stores struct {
	Backends *backend.Resolver
	// Identity chooses the backends of a job. It is nil on a service.
	Identity Identity
	// Scoped, if not nil, returns the backends that the transfers of a namespace use instead of
	// Backends. Spool is the URL of the spool folder, which transfers always reach through
	// Backends, even if Scoped is set.
	Scoped func(ns string) *backend.Resolver
	Spool  string
	// unscoped holds the node's own backends after Backends has been replaced with those of a namespace. They are still
	// needed to reach the spool folder.
	unscoped *backend.Resolver
	// Lease fences writes by the backends. It may be nil.
	Lease backend.Lease
}

// Traits returns the store properties that the download state machine needs.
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

// SiteOf returns the currently configured servers that a new transfer would use, or "" if there are none.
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

// FindDisks returns the disks that currently hold a job's local source and destination. folder is the path that the job
// writes to.
func (s Stores) FindDisks(spec *request.Spec, folder string) request.Disks {
	return request.Disks{Source: s.diskOf(spec.Source.Place, spec.Source.Path()), Destination: s.diskOf(spec.Destination.Place, folder)}
}

// diskFinder is implemented by the local file store.
type diskFinder interface {
	DiskOf(path string) request.Disk
}

// diskOf returns the disk that holds the path name in p's store, or the zero value if that store is not local.
func (s Stores) diskOf(p place.Place, name string) request.Disk {
	if !p.Scheme().IsLocal() {
		return request.Disk{}
	}
	if files, ok := s.At(p.URL()).(diskFinder); ok {
		return files.DiskOf(name)
	}
	return request.Disk{}
}

// IsFree reports whether err, returned by Stat, allows treating the name as unused. That includes permission errors as
// well as "not found". This is safe because a store that hides whether an object exists will also refuse to replace it.
func IsFree(err error) bool {
	return storage.KindOf(err) == storage.ErrNotFound || errors.Is(err, backend.ErrNotPermitted)
}
