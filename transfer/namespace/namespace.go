// Package namespace determines which namespace a record belongs to and which resources its jobs may use.
//
// Inside a node, record IDs and names are qualified with their namespace, so store keys, shards and maps
// isolate namespaces automatically. The API qualifies incoming IDs and returns unqualified ones. In the
// [Default] namespace, both forms are the same.
package namespace

import (
	"cmp"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/errcode"
)

// Default is the namespace that always exists.
const Default = "default"

// All selects all namespaces in a list request. It is not a valid name.
const All = "*"

// Selects reports whether scope, which is a namespace or [All], includes the namespace ns.
func Selects(scope, ns string) bool { return scope == All || scope == ns }

// maxName is the maximum length of a name in bytes.
const maxName = 63

// A qualified id is the concatenation of the marker, the namespace, the separator and the plain id.
// No valid plain id begins with the marker, and no namespace contains the separator. Both
// characters are allowed in store keys.
const (
	marker    = "_"
	separator = "."
)

// CheckName returns an id.invalid error if name is not a valid namespace name.
func CheckName(name string) *errcode.Error {
	validLength := name != "" && len(name) <= maxName
	validChars := chars.Only(name, "-") && name == strings.ToLower(name)
	if !validLength || !validChars || name[0] == '-' {
		return errcode.Invalid(errcode.ID, "namespace",
			"namespace name must be 1 to %d lowercase letters, digits or hyphens and start with a letter or digit", maxName)
	}
	return nil
}

// Qualify returns id qualified with the namespace ns, which must be a valid name or "" for [Default]. An empty ID stays
// empty. The result always belongs to ns, so a caller cannot craft an ID that refers to another namespace.
func Qualify(ns, id string) string {
	ns = cmp.Or(ns, Default)
	if id == "" || (ns == Default && !strings.HasPrefix(id, marker)) {
		return id
	}
	return marker + ns + separator + id
}

// Split is the inverse of [Qualify].
func Split(qualified string) (ns, id string) {
	if rest, ok := strings.CutPrefix(qualified, marker); ok {
		if ns, id, ok := strings.Cut(rest, separator); ok && ns != "" && id != "" {
			return ns, id
		}
	}
	return Default, qualified
}

// Of returns the namespace of a qualified id.
func Of(qualified string) string {
	ns, _ := Split(qualified)
	return ns
}

// Plain returns a qualified ID without its namespace, as shown to users.
func Plain(qualified string) string {
	_, id := Split(qualified)
	return id
}

// Derive builds a new ID from an existing one, in the same namespace. It calls derive with the unqualified ID and
// qualifies the result.
func Derive(qualified string, derive func(plain string) string) string {
	ns, id := Split(qualified)
	return Qualify(ns, derive(id))
}

// Prefix returns the prefix of a namespace's qualified IDs, or "" for [Default].
func Prefix(ns string) string {
	if ns == Default {
		return ""
	}
	return marker + ns + separator
}
