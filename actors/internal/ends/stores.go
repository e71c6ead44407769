package ends

import (
	"errors"
	"strings"

	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/parts"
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
		Limits: parts.Limits{
			MinPart:       l.MinPart,
			MaxPart:       l.MaxPart,
			PreferredPart: l.Preferred,
			MaxParts:      l.MaxParts,
		},
		Derivable:  !l.Fenced,
		ReadBack:   !l.Buffered,
		MaxPut:     l.MaxPut,
		Checkpoint: l.Checkpoint,
	}
}

// SiteOf returns the S3 server of the current settings if a new transfer uses that server, else "".
func (s Stores) SiteOf(spec *request.Spec) string {
	others := *spec
	if spec.Source.Account.HasOwnServer() {
		others.Source.Place = place.Place{}
	}
	if spec.Destination.Account.HasOwnServer() {
		others.Destination.Place = place.Place{}
	}
	for _, p := range others.Places() {
		if !p.Scheme().IsStore() {
			continue
		}
		if store := s.At(p.URL()); store != nil && store.Site() != "" {
			return store.Site()
		}
	}
	return ""
}

// IsOtherServer reports whether the settings name a different server than the one where a transfer
// began. It returns false if the settings name no server.
func IsOtherServer(begun, wanted string) bool {
	endpoint, _, _ := strings.Cut(wanted, "?")
	return begun != "" && endpoint != "" && !strings.HasPrefix(begun, endpoint+"?")
}

// IsFree reports whether an error from Stat means that the object may not exist. That includes a
// lack of permission: a store that does not reveal whether the object exists will also refuse to
// replace it.
func IsFree(err error) bool {
	return storage.KindOf(err) == storage.ErrNotFound || errors.Is(err, backend.ErrNotPermitted)
}
