package auth

import (
	"cmp"
	"slices"
	"time"

	"godwit/actors/record"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// Role names a set of rights, which package apigate defines.
type Role string

// Viewer, Writer and Admin are roles in one namespace. The other roles apply to the cluster. Root
// cannot be granted; it is the role of the tokens in the node's token file.
const (
	Viewer   Role = "viewer"
	Writer   Role = "writer"
	Admin    Role = "admin"
	Monitor  Role = "monitor"
	Operator Role = "operator"
	Root     Role = "root"
)

// Anonymous is the caller name used when authentication is disabled.
const Anonymous = "api"

// OfCluster reports whether a role applies to the cluster instead of one namespace.
func (r Role) OfCluster() bool { return slices.Contains([]Role{Monitor, Operator, Root}, r) }

// Grant is a role in a namespace. The namespace is empty for cluster roles.
type Grant struct {
	Namespace string
	Role      Role
	// Source identifies the token or binding that grants the role. It is zero if authentication is disabled.
	Source record.Fingerprint
}

// Identity is an authenticated caller.
type Identity struct {
	Name string
	// User is the user name in an OIDC token, or "". It is for display only.
	User   string
	Grants []Grant
	// Expires is zero for a credential that does not expire.
	Expires time.Time
}

// newGrant returns a Grant for role, or an error with the given code if the role cannot be granted from namespace ns.
func newGrant(ns string, role Role, code errcode.Code) (Grant, error) {
	switch role {
	case Viewer, Writer, Admin:
		return Grant{Namespace: ns, Role: role}, nil
	case Monitor, Operator:
		if ns != namespace.Default {
			return Grant{}, errcode.Invalid(code, "role", "role %s is cluster-wide and cannot be limited to namespace %s", role, ns)
		}
		return Grant{Role: role}, nil
	case Root:
	}
	return Grant{}, errcode.Invalid(code, "role", "role must be viewer, writer, admin, monitor or operator")
}

// Scope selects tokens and bindings.
type Scope struct {
	// Namespace selects the tokens and bindings of one namespace; "" selects all namespaces.
	Namespace string
	// Cluster also selects cluster-wide tokens and bindings, which are treated as belonging to the default namespace.
	Cluster bool
}

// includes reports whether the scope covers the tokens and bindings of the namespace ns; "" means
// the cluster.
func (s Scope) includes(ns string) bool {
	levelFits := ns != "" || s.Cluster
	namespaceFits := s.Namespace == "" || s.Namespace == home(ns)
	return levelFits && namespaceFits
}

// home returns the namespace within which a token's name must be unique: ns, or the default namespace for cluster-wide
// tokens.
func home(ns string) string {
	return cmp.Or(ns, namespace.Default)
}
