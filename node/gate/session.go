package gate

import (
	"context"
	"slices"
	"strings"

	"godwit/node/auth"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Session is an authorized call.
type Session struct {
	auth.Identity
	// Namespace is where the call works. Explicit reports whether the request has named it.
	Namespace string
	Explicit  bool
	// Role is the caller's highest role in the namespace. rights combines the rights of all the
	// caller's roles there.
	Role   auth.Role
	rights rights
}

type sessionKey struct{}

// SessionOf returns the session of a request's context. Without one, the result has no rights.
func SessionOf(ctx context.Context) Session {
	s, _ := ctx.Value(sessionKey{}).(Session)
	return s
}

// MaySelect reports whether the caller has a role in a namespace.
func (s Session) MaySelect(ns string) bool {
	return slices.ContainsFunc(s.Grants, func(g auth.Grant) bool { return holdsIn(g, ns) })
}

func holdsIn(g auth.Grant, ns string) bool { return g.Role.OfCluster() || g.Namespace == ns }

// CheckAllNamespaces returns an error with the code auth.denied unless the caller may see the records of
// all namespaces.
func (s Session) CheckAllNamespaces() error {
	for _, r := range roles {
		holds := func(g auth.Grant) bool { return g.Role == r.role }
		if r.role.OfCluster() && r.rights&view != 0 && slices.ContainsFunc(s.Grants, holds) {
			return nil
		}
	}
	return errcode.Errorf(errcode.Denied, "%s has the role %s, but a list of all namespaces is allowed only for: %s, %s",
		s.Name, s.Role, auth.Operator, auth.Root)
}

// Methods returns the methods that the caller may call, as SERVICE/METHOD.
func (s Session) Methods() []string { return s.rights.methods() }

// check returns an error with the code auth.denied unless the session may use a route.
func (s Session) check(route string) error {
	rule, found := routeRules[route]
	if !found {
		return errcode.Errorf(errcode.Denied, "this route has no access rule, so all requests are denied")
	}
	if s.rights&rule.needs != 0 {
		return nil
	}
	var allowed []string
	for _, r := range roles {
		if r.rights&rule.needs != 0 {
			allowed = append(allowed, string(r.role))
		}
	}
	return errcode.Errorf(errcode.Denied, "%s has the role %s, but %s is allowed only for: %s",
		s.Name, s.Role, route[strings.IndexByte(route, '/')+1:], strings.Join(allowed, ", "))
}

// decide selects the namespace of a call and checks the rule of its route. The argument named holds
// the values of the namespace header. After an error, the session has the fields that were already
// known.
func (g Guard) decide(ctx context.Context, who auth.Identity, named []string, route string) (s Session, err error) {
	s = Session{Identity: who, Explicit: len(named) > 0 && named[0] != ""}
	switch {
	case len(named) > 1:
		err = errcode.Invalid(errcode.NamespaceInvalid, "namespace", "a request has at most one header %s", NamespaceHeader)
	case s.Explicit:
		err = g.selectNamed(ctx, &s, named[0])
	default:
		err = s.selectImplied(route)
	}
	if err != nil {
		return s, err
	}
	for _, r := range roles {
		if slices.ContainsFunc(who.Grants, func(g auth.Grant) bool { return g.Role == r.role && holdsIn(g, s.Namespace) }) {
			s.Role = r.role
			s.rights = s.rights | r.rights
		}
	}
	return s, s.check(route)
}

// selectNamed selects the named namespace. It returns the same error for a foreign namespace as for
// a nonexistent namespace.
func (g Guard) selectNamed(ctx context.Context, s *Session, ns string) (err error) {
	if e := namespace.CheckName(ns); e != nil {
		return e
	}
	s.Namespace = ns
	found := ns == namespace.Default
	if !found && g.Teams != nil && s.MaySelect(ns) {
		found, err = g.find(ctx, func(snapshot *auth.Snapshot) bool {
			_, found := snapshot.Lookup(ns)
			return found
		})
	}
	if err == nil && (!found || !s.MaySelect(ns)) {
		return auth.NamespaceNotFound(ns)
	}
	return err
}

// selectImplied selects the only namespace in which the caller has a role of its own, or the default
// namespace for a caller that has only roles of the cluster.
func (s *Session) selectImplied(route string) error {
	var own []string
	for _, g := range s.Grants {
		if !g.Role.OfCluster() {
			own = append(own, g.Namespace)
		}
	}
	own = slices.Compact(slices.Sorted(slices.Values(own)))
	switch {
	case len(own) == 0:
		s.Namespace = namespace.Default
	case len(own) == 1 || routeRules[route].needs&(identify|monitor|operate) != 0: // these routes are the same in all
		s.Namespace = own[0]
	default:
		return errcode.Invalid(errcode.NamespaceInvalid, "namespace", "%s has roles in several namespaces; select one of %s with --namespace or the header %s",
			s.Name, strings.Join(own, ", "), NamespaceHeader)
	}
	return nil
}
