package auth

import (
	"cmp"
	"slices"
	"strings"

	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// Restrict returns a copy of the node's rules limited to a non-default namespace. Namespace roots that lie outside the
// node's roots are omitted.
func (r Rules) Restrict(s namespace.Settings) Rules {
	r.Roots = slices.DeleteFunc(slices.Clone(s.Roots), func(root string) bool { return !isBelow(r.Roots, root+"/") })
	r.Policy = r.Policy.Allowing(s.EgressAllow)
	r.restricted = s.Name
	r.commands = s.Commands
	return r
}

// Namespace returns the namespace to which the rules apply.
func (r Rules) Namespace() string {
	return cmp.Or(r.restricted, namespace.Default)
}

// Recheck is like Check, but for a previously accepted transfer. It does not access the file system.
func (r Rules) Recheck(spec *request.Spec) *errcode.Error {
	r.namesOnly = true
	return r.check(spec)
}

// CheckCommand returns an error if the namespace may not run the command.
func (r Rules) CheckCommand(name string) *errcode.Error {
	if r.restricted == "" || slices.Contains(r.commands, name) {
		return nil
	}
	return &errcode.Error{
		Code:    errcode.Command,
		Op:      "run",
		Subject: name,
		Field:   "exec",
		Message: "namespace " + r.restricted + " is not allowed to run command " + name,
	}
}

// isForeign reports whether a path is a root of another namespace or is below such a root.
func (r Rules) isForeign(path string) bool {
	return slices.ContainsFunc(r.Foreign, func(root string) bool {
		rest, found := strings.CutPrefix(path, root)
		return found && (rest == "" || rest[0] == '/')
	})
}

// checkIdentity rejects a transfer in a restricted namespace if any of its locations needs the node's own credentials.
func (r Rules) checkIdentity(spec *request.Spec) *errcode.Error {
	switch {
	case r.restricted == "":
		return nil
	case !spec.Outgoing.Spooled && usesNodeIdentity(spec.Source):
		return place.NoIdentity("source.url")
	case usesNodeIdentity(spec.Destination):
		return place.NoIdentity("destination.url")
	case usesNodeIdentity(place.End{Place: spec.BodySource}):
		return place.NoIdentity("bodySource")
	case spec.ContinueFrom != spec.Destination.Place && usesNodeIdentity(place.End{Place: spec.ContinueFrom}):
		return place.NoIdentity("continueFrom")
	}
	for _, part := range spec.Outgoing.Form.Parts {
		if usesNodeIdentity(place.End{Place: part.Source}) {
			return place.NoIdentity("upload.form")
		}
	}
	return nil
}

// usesNodeIdentity reports whether requests to e would be signed with the node's own credentials. Named remotes are
// checked separately, when they are changed or used.
func usesNodeIdentity(e place.End) bool {
	a := e.Account
	return e.Scheme().HasBuckets() && a.Remote == "" && a.S3.Endpoint == "" && !a.S3.Unsigned
}
