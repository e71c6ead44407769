package statestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/namespace"
)

// ErrNoTeams is returned when importing a backup that is missing the namespaces. Nothing was written.
var ErrNoTeams = errors.New("backup is missing namespaces and tokens because their record was damaged; " +
	"without them, the default namespace could access the folders of all other namespaces")

// Access describes who can use a cluster after an import.
type Access struct {
	// Tokens and Bindings list the credentials that are valid after the import. Some of them may have been revoked
	// since the export.
	Tokens   []Credential `json:"tokens"`
	Bindings []Credential `json:"bindings"`
	// StillRevoked lists the credentials that were not restored, because they were revoked in the replaced store.
	StillRevoked []Credential `json:"stillRevoked"`
	// RemovedNamespaces lists the namespaces that existed only in the replaced store. Their folders stay closed
	// until they are assigned again.
	RemovedNamespaces []string `json:"removedNamespaces"`
	// TeamsKept is set if the import kept the store's existing namespaces and tokens, because they had been left out of
	// the backup.
	TeamsKept bool `json:"teamsKept"`
}

// Credential describes a token or a binding.
type Credential struct {
	// Name is the name of a token, or the id of a binding.
	Name string `json:"name"`
	// Namespace is empty for a cluster role.
	Namespace string `json:"namespace"`
	Role      string `json:"role"`
	// Revoke is the command that revokes a valid credential.
	Revoke string `json:"revoke,omitempty"`
}

// teamsToImport returns the record of namespaces and tokens that an import should write, or nil if there is none to
// write. copied is the corresponding record from the backup, and may be nil.
func teamsToImport(ctx context.Context, records storage.RecordStore, copied *recordpb.Teams, leftOut []string) (*recordpb.Teams, *Access, error) {
	var present *recordpb.Teams
	switch rec, err := records.Get(ctx, record.TeamsKey); {
	case err == nil:
		present, _ = record.DecodeTeams(rec.Body) // treat a damaged record as missing
	case storage.KindOf(err) != storage.ErrNotFound && storage.KindOf(err) != storage.ErrCorrupt:
		return nil, nil, fmt.Errorf("read record %s: %w", record.TeamsKey, err)
	}
	access := &Access{Tokens: []Credential{}, Bindings: []Credential{}, StillRevoked: []Credential{}, RemovedNamespaces: []string{}}
	teams := copied
	switch lost := slices.Contains(leftOut, record.TeamsKey); {
	case lost && present == nil:
		return nil, nil, ErrNoTeams
	case lost:
		teams = present
		access.TeamsKept = true
	case copied == nil && present == nil:
		return nil, access, nil
	case copied == nil:
		teams = &recordpb.Teams{}
	}
	for _, n := range present.GetNamespaces() {
		same := func(o *recordpb.Namespace) bool { return o.GetName() == n.GetName() }
		if n.GetName() != namespace.Default && !slices.ContainsFunc(teams.GetNamespaces(), same) {
			access.RemovedNamespaces = append(access.RemovedNamespaces, n.GetName())
		}
	}
	teams.ClosedRoots = slices.Concat(teams.GetClosedRoots(), present.GetClosedRoots())
	record.CloseLostRoots(present, teams)
	access.revokeAgain(teams, present.GetRevoked())
	return teams, access, nil
}

// revokeAgain removes the given revoked tokens and bindings from m, so that restoring a backup does not make them valid
// again. It lists both the removed and the remaining credentials in a.
func (a *Access) revokeAgain(m *recordpb.Teams, revoked []record.Fingerprint) {
	record.AddRevoked(m, revoked)
	m.Tokens = slices.DeleteFunc(m.Tokens, func(t *recordpb.Token) bool {
		c := Credential{Name: t.GetName(), Namespace: t.GetNamespace(), Role: t.GetRole()}
		if slices.Contains(revoked, record.TokenFingerprint(t.GetHash())) {
			a.StillRevoked = append(a.StillRevoked, c)
			return true
		}
		if t.GetExpires() == nil || time.Now().Before(t.GetExpires().AsTime()) {
			a.Tokens = append(a.Tokens, c.revokedBy("godwit token revoke"))
		}
		return false
	})
	m.Bindings = slices.DeleteFunc(m.Bindings, func(b *recordpb.Binding) bool {
		c := Credential{Name: b.GetId(), Namespace: b.GetNamespace(), Role: b.GetRole()}
		if slices.Contains(revoked, record.BindingFingerprint(b)) {
			a.StillRevoked = append(a.StillRevoked, c)
			return true
		}
		a.Bindings = append(a.Bindings, c.revokedBy("godwit binding rm"))
		return false
	})
}

func (c Credential) revokedBy(command string) Credential {
	c.Revoke = command + " " + c.Name
	if c.Namespace != "" {
		c.Revoke += " -n " + c.Namespace
	}
	return c
}

// writeTeams replaces the teams record atomically, so that an interrupted import loses no revocations. If m is nil, it
// removes the record.
func writeTeams(ctx context.Context, records storage.RecordStore, m *recordpb.Teams) error {
	if m == nil {
		return remove(ctx, records, record.TeamsKey)
	}
	body, err := record.EncodeTeams(m)
	if err == nil {
		_, err = overwrite(ctx, records, record.TeamsKey, body)
	}
	return err
}
