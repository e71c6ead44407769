package auth

import (
	"context"
	"log/slog"
	"slices"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
)

// If the state store is rolled back, revoked tokens and bindings reappear. Each node therefore remembers all
// revocations that it has seen, applies them to each record that it reads, and writes them back.

// Remember adds revocations seen by an earlier process. It must be called before [Registry.Open].
func (r *Registry) Remember(revoked []record.Fingerprint) { record.AddRevoked(&r.seen, revoked) }

// noteRevocations remembers which tokens and bindings m lists as revoked, in case the state store is later rolled back.
func (r *Registry) noteRevocations(m *recordpb.Teams) {
	if slices.Equal(m.GetRevoked(), r.current.Load().record.GetRevoked()) {
		return
	}
	record.AddRevoked(&r.seen, m.GetRevoked())
	if r.cfg.Revoked != nil {
		r.cfg.Revoked(slices.Clone(r.seen.GetRevoked()))
	}
}

// revokeAgain removes from m any revoked tokens and bindings that a state store rollback brought back, and reports
// whether there were any.
func (r *Registry) revokeAgain(m *recordpb.Teams) bool {
	before := len(m.GetTokens()) + len(m.GetBindings())
	record.Revoke(m, r.seen.GetRevoked())
	return len(m.GetTokens())+len(m.GetBindings()) < before
}

// read returns the record without revoked tokens and bindings, even if removing them from the store fails.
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

// write updates the record. The same write removes any revoked tokens and bindings that reappeared.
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

// Reconcile restores revocations that were lost in a state store rollback. It asks every node to reload the record of
// tokens and bindings, which makes the node write back the revocations that it remembers. A node that cannot do so now
// does it on its next read.
func (r *Registry) Reconcile(ctx context.Context) {
	_ = r.Reload(ctx)
	_ = r.cfg.Announce(ctx)
}

// HasCredentials reports whether the cached record has any tokens or bindings.
func (r *Registry) HasCredentials() bool {
	m := r.current.Load().record
	return len(m.GetTokens())+len(m.GetBindings()) > 0
}
