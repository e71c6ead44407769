package auth

import (
	"cmp"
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
func (r Role) OfCluster() bool { return r == Monitor || r == Operator || r == Root }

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

// newGrant validates a role that a call in the namespace ns wants to grant. Errors have the given code.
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
	// Cluster adds the tokens and bindings of the cluster, which count as part of the default
	// namespace.
	Cluster bool
}

// includes reports whether the scope covers the tokens and bindings of the namespace ns; "" means
// the cluster.
func (s Scope) includes(ns string) bool {
	return (ns != "" || s.Cluster) && (s.Namespace == "" || s.Namespace == home(ns))
}

// home returns the namespace in which a token's name is unique.
func home(ns string) string {
	return cmp.Or(ns, namespace.Default)
}
