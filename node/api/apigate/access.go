package apigate

import (
	"context"
	"slices"
	"strings"

	"godwit/node/api/auth"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Access holds the identity and permissions of an authorized caller.
type Access struct {
	auth.Identity
	// Namespace is the call's namespace. Explicit reports whether the request specified it.
	Namespace string
	Explicit  bool
	// OIDC reports whether the caller's token is from an OIDC issuer and can be renewed when it expires.
	OIDC bool
	// Role is the caller's highest role in the namespace. rights combines the rights of all the
	// caller's roles there.
	Role   auth.Role
	rights rights
}

// AccessOf returns the Access stored in a request's context. If there is none, the result has no rights.
func AccessOf(ctx context.Context) Access { return infoOf(ctx).access }

// MaySelect reports whether the caller has a role in a namespace.
func (access Access) MaySelect(ns string) bool {
	return slices.ContainsFunc(access.Grants, func(g auth.Grant) bool { return holdsIn(g, ns) })
}

func holdsIn(g auth.Grant, ns string) bool { return g.Role.OfCluster() || g.Namespace == ns }

// CheckAllNamespaces returns an error with the code auth.denied unless the caller may see the records of
// all namespaces.
func (access Access) CheckAllNamespaces() error {
	for _, r := range roles {
		holds := func(g auth.Grant) bool { return g.Role == r.role }
		if r.role.OfCluster() && r.rights&view != 0 && slices.ContainsFunc(access.Grants, holds) {
			return nil
		}
	}
	return errcode.Errorf(errcode.Denied, "%s has role %s, but listing all namespaces requires one of: %s, %s",
		access.Name, access.Role, auth.Operator, auth.Root)
}

// Methods returns the methods that the caller may call, as SERVICE/METHOD.
func (access Access) Methods() []string { return access.rights.methods() }

// check returns an auth.denied error if the caller is not allowed to access the given API route.
func (access Access) check(route string) error {
	rule, found := routeRules[route]
	if !found {
		return errcode.Errorf(errcode.Denied, "access denied: route has no access rule")
	}
	if access.rights&rule.needs != 0 {
		return nil
	}
	var allowed []string
	for _, r := range roles {
		if r.rights&rule.needs != 0 {
			allowed = append(allowed, string(r.role))
		}
	}
	return errcode.Errorf(errcode.Denied, "%s has role %s, but %s requires one of: %s",
		access.Name, access.Role, route[strings.IndexByte(route, '/')+1:], strings.Join(allowed, ", "))
}

// decide determines the call's namespace and checks the route's access rule. named holds the values of the namespace
// header. On error, the returned Access is only partially filled in.
func (g Guard) decide(ctx context.Context, who auth.Identity, named []string, route string) (access Access, err error) {
	access = Access{Identity: who, Explicit: len(named) > 0 && named[0] != ""}
	switch {
	case len(named) > 1:
		err = errcode.Invalid(errcode.NamespaceInvalid, "namespace", "duplicate %s header", NamespaceHeader)
	case access.Explicit:
		err = g.selectNamed(ctx, &access, named[0])
	default:
		err = access.selectImplied(route)
	}
	if err != nil {
		return access, err
	}
	for _, r := range roles {
		if slices.ContainsFunc(who.Grants, func(g auth.Grant) bool { return g.Role == r.role && holdsIn(g, access.Namespace) }) {
			access.Role = r.role
			access.rights = access.rights | r.rights
		}
	}
	return access, access.check(route)
}

// selectNamed selects the requested namespace. It returns the same error whether the namespace is inaccessible or does
// not exist.
func (g Guard) selectNamed(ctx context.Context, access *Access, ns string) (err error) {
	if e := namespace.CheckName(ns); e != nil {
		return e
	}
	access.Namespace = ns
	found := ns == namespace.Default
	if !found && g.Teams != nil && access.MaySelect(ns) {
		found, err = g.find(ctx, func(snapshot *auth.Snapshot) bool {
			_, found := snapshot.Lookup(ns)
			return found
		})
	}
	if err == nil && (!found || !access.MaySelect(ns)) {
		return auth.NamespaceNotFound(ns)
	}
	return err
}

// selectImplied selects the only namespace in which the caller has a role, or the default namespace if the caller has
// only cluster roles.
func (access *Access) selectImplied(route string) error {
	var own []string
	for _, g := range access.Grants {
		if !g.Role.OfCluster() {
			own = append(own, g.Namespace)
		}
	}
	own = slices.Compact(slices.Sorted(slices.Values(own)))
	switch {
	case len(own) == 0:
		access.Namespace = namespace.Default
	case len(own) == 1 || routeRules[route].needs&(identify|monitor|operate) != 0: // these routes ignore the namespace
		access.Namespace = own[0]
	default:
		return errcode.Invalid(errcode.NamespaceInvalid, "namespace", "%s has roles in multiple namespaces; select one of %s with --namespace or the %s header",
			access.Name, strings.Join(own, ", "), NamespaceHeader)
	}
	return nil
}
