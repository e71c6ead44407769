package auth

import (
	"context"
	"log/slog"
	"slices"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
)

// A state store that goes back in time revives tokens and bindings. A node therefore remembers all
// revocations that it has seen, applies them to each record that it reads, and writes them again.

// Remember adds revocations that an earlier process has seen. It must be called before [Registry.Open].
func (r *Registry) Remember(revoked []record.Fingerprint) { record.AddRevoked(&r.seen, revoked) }

// noteRevocations remembers the revocations in a record.
func (r *Registry) noteRevocations(m *recordpb.Teams) {
	if slices.Equal(m.GetRevoked(), r.current.Load().record.GetRevoked()) {
		return
	}
	record.AddRevoked(&r.seen, m.GetRevoked())
	if r.cfg.Revoked != nil {
		r.cfg.Revoked(slices.Clone(r.seen.GetRevoked()))
	}
}

// revokeAgain removes revived tokens and bindings from a record, and reports whether there were any.
func (r *Registry) revokeAgain(m *recordpb.Teams) bool {
	before := len(m.GetTokens()) + len(m.GetBindings())
	record.Revoke(m, r.seen.GetRevoked())
	return len(m.GetTokens())+len(m.GetBindings()) < before
}

// read returns the record without revived tokens and bindings, even if the store refuses their removal.
func (r *Registry) read(ctx context.Context) (*recordpb.Teams, error) {
	m, _, err := r.records.Teams(ctx)
	if err != nil || !r.revokeAgain(m) {
		return m, err
	}
	repaired, err := r.write(ctx, func(*recordpb.Teams) error { return nil })
	if err != nil {
		r.cfg.Logger.WarnContext(ctx, "failed to restore token revocations missing from the state store", slog.Any("error", err))
		return m, nil
	}
	return repaired, nil
}

// write changes the record, and removes revived tokens and bindings with the same write.
func (r *Registry) write(ctx context.Context, change func(*recordpb.Teams) error) (*recordpb.Teams, error) {
	revived := false
	m, err := r.records.ChangeTeams(ctx, func(m *recordpb.Teams) error {
		revived = r.revokeAgain(m)
		return change(m)
	})
	if revived && err == nil && r.cfg.RolledBack != nil {
		r.cfg.RolledBack(record.TeamsKey)
	}
	return m, err
}

// Reconcile makes all nodes read the record, so that each restores the revocations that it knows.
// After an error, a node does that with its next read.
func (r *Registry) Reconcile(ctx context.Context) {
	_ = r.Reload(ctx)
	_ = r.cfg.Announce(ctx)
}

// HasCredentials reports whether the node's copy has any token or binding.
func (r *Registry) HasCredentials() bool {
	m := r.current.Load().record
	return len(m.GetTokens())+len(m.GetBindings()) > 0
}
