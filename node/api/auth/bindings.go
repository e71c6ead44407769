package auth

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/types/known/timestamppb"

	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

const (
	maxBindings = 1000
	// maxClaim is the maximum length in bytes of a binding's subject and group.
	maxClaim = 512
	// bindingIDBytes is the length of an id before hex encoding.
	bindingIDBytes = 6
)

// CreateBinding creates a binding in the namespace ns, or for the cluster if the role is a cluster
// role. The id is derived from the content, so the call is idempotent.
func (r *Registry) CreateBinding(ctx context.Context, ns string, wanted *pb.Binding) (*pb.Binding, error) {
	grant, err := newGrant(ns, Role(wanted.GetRole()), errcode.BindingInvalid)
	if err != nil {
		return nil, err
	}
	claims := wanted.GetSubject() + wanted.GetGroup()
	switch {
	case wanted.GetId() != "" || wanted.GetNamespace() != "" || wanted.GetCreateTime() != nil:
		return nil, errcode.Invalid(errcode.Field, "binding", "id, namespace and createTime are read-only; select the namespace with the Godwit-Namespace header")
	case !r.cfg.HasIssuer(wanted.GetIssuer()):
		return nil, errcode.Invalid(errcode.BindingInvalid, "issuer", "issuer not found in the node configuration")
	case claims == "":
		return nil, errcode.Invalid(errcode.BindingInvalid, "subject", "subject or group is required (--subject or --group)")
	case max(len(wanted.GetSubject()), len(wanted.GetGroup())) > maxClaim || strings.ContainsFunc(claims, unicode.IsControl):
		return nil, errcode.Invalid(errcode.BindingInvalid, "subject", "subject and group must be at most %d bytes and contain no control characters", maxClaim)
	}
	b := &recordpb.Binding{
		Namespace: grant.Namespace,
		Role:      string(grant.Role),
		Issuer:    wanted.GetIssuer(),
		Subject:   wanted.GetSubject(),
		Group:     wanted.GetGroup(),
		Created:   timestamppb.Now(),
	}
	b.Id = hex.EncodeToString(hash(fmt.Sprintf("%q", []string{b.Namespace, b.Role, b.Issuer, b.Subject, b.Group}))[:bindingIDBytes])
	var stored *recordpb.Binding
	err = r.change(ctx, func(m *recordpb.Teams) error {
		if _, err := findNamespace(m, ns); err != nil {
			return err
		}
		switch i := slices.IndexFunc(m.GetBindings(), func(other *recordpb.Binding) bool { return other.GetId() == b.GetId() }); {
		case i >= 0:
			stored = m.GetBindings()[i]
		case len(m.GetBindings()) >= maxBindings:
			return errcode.Errorf(errcode.Quota, "too many bindings (maximum %d per cluster)", maxBindings)
		default:
			stored = b
			m.Bindings = append(m.Bindings, b)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return showBinding(stored), nil
}

// DeleteBinding deletes the role binding with the given ID, which must be in scope.
func (r *Registry) DeleteBinding(ctx context.Context, scope Scope, id string) error {
	return r.change(ctx, func(m *recordpb.Teams) error {
		i := slices.IndexFunc(m.GetBindings(), func(b *recordpb.Binding) bool { return b.GetId() == id && scope.includes(b.GetNamespace()) })
		if i < 0 {
			return errcode.Errorf(errcode.BindingNotFound, "binding not found")
		}
		m.Bindings = slices.Delete(m.Bindings, i, i+1)
		return nil
	})
}

// Bindings returns the bindings in a scope, in creation order.
func (s *Snapshot) Bindings(scope Scope) []*pb.Binding {
	var bindings []*pb.Binding
	for _, b := range s.record.GetBindings() {
		if scope.includes(b.GetNamespace()) {
			bindings = append(bindings, showBinding(b))
		}
	}
	return bindings
}

func showBinding(b *recordpb.Binding) *pb.Binding {
	return &pb.Binding{
		Id:         b.GetId(),
		Namespace:  b.GetNamespace(),
		Issuer:     b.GetIssuer(),
		Subject:    b.GetSubject(),
		Group:      b.GetGroup(),
		Role:       b.GetRole(),
		CreateTime: b.GetCreated(),
	}
}
