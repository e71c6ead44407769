package auth

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"godwit/node/config"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

const (
	maxNamespaces = 200
	maxWeight     = 1000
	// maxListed is the maximum length of a namespace's lists of roots, networks and commands.
	maxListed = 64
)

// settingFields maps each update mask name to a function that copies that setting.
var settingFields = map[string]func(to *recordpb.Namespace, from *pb.Namespace){
	"roots":        func(to *recordpb.Namespace, from *pb.Namespace) { to.Roots = slices.Clone(from.GetRoots()) },
	"egress_allow": func(to *recordpb.Namespace, from *pb.Namespace) { to.EgressAllow = slices.Clone(from.GetEgressAllow()) },
	"commands":     func(to *recordpb.Namespace, from *pb.Namespace) { to.Commands = slices.Clone(from.GetCommands()) },
	"weight":       func(to *recordpb.Namespace, from *pb.Namespace) { to.Weight = from.GetWeight() },
	"max_running":  func(to *recordpb.Namespace, from *pb.Namespace) { to.MaxRunning = from.GetMaxRunning() },
	"max_queued":   func(to *recordpb.Namespace, from *pb.Namespace) { to.MaxQueued = from.GetMaxQueued() },
}

// NamespaceNotFound returns the error for a namespace that does not exist, or that a caller may not use. The
// name must be valid.
func NamespaceNotFound(name string) *errcode.Error {
	return errcode.Errorf(errcode.NamespaceNotFound, "namespace %s does not exist or is not accessible with this token", name)
}

// findNamespace returns a namespace's entry in m. If the default namespace has no entry, it returns a new one.
func findNamespace(m *recordpb.Teams, name string) (*recordpb.Namespace, error) {
	if e := namespace.CheckName(name); e != nil {
		return nil, e
	}
	for _, n := range m.GetNamespaces() {
		if n.GetName() == name {
			return n, nil
		}
	}
	if name == namespace.Default {
		return &recordpb.Namespace{Name: name, Weight: 1}, nil
	}
	return nil, NamespaceNotFound(name)
}

// CreateNamespace creates a namespace and its roots. It is idempotent by name.
func (r *Registry) CreateNamespace(ctx context.Context, wanted *pb.Namespace) (*pb.Namespace, error) {
	if e := namespace.CheckName(wanted.GetName()); e != nil {
		return nil, e
	}
	n := &recordpb.Namespace{Name: wanted.GetName(), Created: timestamppb.Now()}
	for _, set := range settingFields {
		set(n, wanted)
	}
	if err := r.normalize(n); err != nil {
		return nil, err
	}
	err := r.change(ctx, func(m *recordpb.Teams) error {
		if existing, err := findNamespace(m, n.GetName()); err == nil {
			n.Created = existing.GetCreated()
			if !proto.Equal(n, existing) {
				return errcode.Errorf(errcode.NamespaceExists, "namespace %s already exists with different settings", n.GetName())
			}
			return nil
		}
		if len(m.GetNamespaces()) >= maxNamespaces {
			return errcode.Errorf(errcode.Quota, "too many namespaces (maximum %d per cluster)", maxNamespaces)
		}
		putNamespace(m, n)
		return r.claimRoots(m, n)
	})
	if err != nil {
		return nil, err
	}
	return showNamespace(n), nil
}

// UpdateNamespace updates the settings listed in fields.
func (r *Registry) UpdateNamespace(ctx context.Context, wanted *pb.Namespace, fields []string) (*pb.Namespace, error) {
	if len(fields) == 0 || slices.ContainsFunc(fields, func(field string) bool { return settingFields[field] == nil }) {
		return nil, errcode.Invalid(errcode.NamespaceInvalid, "updateMask", "must list one or more of roots, egress_allow, commands, weight, max_running and max_queued")
	}
	var n *recordpb.Namespace
	err := r.change(ctx, func(m *recordpb.Teams) (err error) {
		if n, err = findNamespace(m, wanted.GetName()); err != nil {
			return err
		}
		for _, field := range fields {
			settingFields[field](n, wanted)
		}
		if n.GetName() == namespace.Default {
			if err := returnRoots(m, n.GetRoots()); err != nil {
				return err
			}
			n.Roots = nil
		}
		if err := r.normalize(n); err != nil {
			return err
		}
		putNamespace(m, n)
		return r.claimRoots(m, n)
	})
	if err != nil {
		return nil, err
	}
	return showNamespace(n), nil
}

func putNamespace(m *recordpb.Teams, n *recordpb.Namespace) {
	if !slices.Contains(m.GetNamespaces(), n) {
		m.Namespaces = append(m.Namespaces, n)
		slices.SortFunc(m.Namespaces, func(a, b *recordpb.Namespace) int { return strings.Compare(a.GetName(), b.GetName()) })
	}
}

// normalize validates a namespace's settings and converts them to canonical form.
func (r *Registry) normalize(n *recordpb.Namespace) error {
	listed := max(len(n.GetRoots()), len(n.GetEgressAllow()), len(n.GetCommands()))
	switch {
	case n.GetName() == namespace.Default && listed > 0:
		return errcode.Invalid(errcode.NamespaceInvalid, "namespace", "roots, networks and commands for the default namespace can only be set in the node configuration")
	case listed > maxListed:
		return errcode.Invalid(errcode.NamespaceInvalid, "namespace", "too many roots, networks or commands (maximum %d of each per namespace)", maxListed)
	case n.GetWeight() < 0 || n.GetWeight() > maxWeight:
		return errcode.Invalid(errcode.NamespaceInvalid, "weight", "weight must be between 1 and %d", maxWeight)
	case n.GetMaxRunning() < 0:
		return errcode.Invalid(errcode.NamespaceInvalid, "maxRunning", "limit must not be negative; use 0 for no limit")
	case n.GetMaxQueued() < 0:
		return errcode.Invalid(errcode.NamespaceInvalid, "maxQueued", "limit must not be negative; use 0 for no limit")
	}
	n.Weight = max(n.GetWeight(), 1)
	for _, name := range n.GetCommands() {
		if !r.cfg.HasCommand(name) {
			return errcode.Invalid(errcode.NamespaceInvalid, "commands", "command %.64q not found in the node configuration", name)
		}
	}
	prefixes, err := config.ParsePrefixes(n.GetEgressAllow())
	if err != nil {
		return errcode.Invalid(errcode.NamespaceInvalid, "egressAllow", "each entry must be an IP address or a CIDR range such as 10.0.0.0/8")
	}
	for i, prefix := range prefixes {
		n.EgressAllow[i] = prefix.String()
	}
	if err := cleanRoots(n.GetRoots()); err != nil {
		return err
	}
	for _, list := range []*[]string{&n.Roots, &n.EgressAllow, &n.Commands} {
		*list = slices.Compact(slices.Sorted(slices.Values(*list)))
	}
	return nil
}

// DeleteNamespace removes a namespace with its tokens and bindings, unless it owns other records. Its files are not
// deleted, and its folders stay closed until they are assigned again.
func (r *Registry) DeleteNamespace(ctx context.Context, name string) error {
	if e := namespace.CheckName(name); e != nil {
		return e
	}
	if name == namespace.Default {
		return errcode.Invalid(errcode.NamespaceInvalid, "name", "cannot remove the default namespace")
	}
	switch kinds, err := r.cfg.Owned(ctx, name); {
	case err != nil:
		return err
	case len(kinds) > 0:
		return errcode.Errorf(errcode.NamespaceInUse, "namespace %s still has %s", name, strings.Join(kinds, ", "))
	}
	return r.change(ctx, func(m *recordpb.Teams) error {
		if _, err := findNamespace(m, name); err != nil {
			return err
		}
		m.Namespaces = slices.DeleteFunc(m.Namespaces, func(n *recordpb.Namespace) bool { return n.GetName() == name })
		m.Tokens = slices.DeleteFunc(m.Tokens, func(t *recordpb.Token) bool { return t.GetNamespace() == name })
		m.Bindings = slices.DeleteFunc(m.Bindings, func(b *recordpb.Binding) bool { return b.GetNamespace() == name })
		return nil
	})
}

// Namespace returns a namespace, or an error with the code namespace.not_found.
func (s *Snapshot) Namespace(name string) (*pb.Namespace, error) {
	n, err := findNamespace(s.record, name)
	if err != nil {
		return nil, err
	}
	return showNamespace(n), nil
}

// Names returns the sorted names of all namespaces.
func (s *Snapshot) Names() []string {
	names := make([]string, len(s.settings))
	for i := range s.settings {
		names[i] = s.settings[i].Name
	}
	return names
}

func showNamespace(n *recordpb.Namespace) *pb.Namespace {
	return &pb.Namespace{
		Name:        n.GetName(),
		Roots:       n.GetRoots(),
		EgressAllow: n.GetEgressAllow(),
		Commands:    n.GetCommands(),
		Weight:      n.GetWeight(),
		MaxRunning:  n.GetMaxRunning(),
		MaxQueued:   n.GetMaxQueued(),
		CreateTime:  n.GetCreated(),
	}
}
