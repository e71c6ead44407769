package node

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/actors/record"
	"godwit/internal/panics"
	"godwit/node/api/audit"
	"godwit/node/api/auth"
	"godwit/node/config"
	"godwit/storage"
)

const (
	// kindTeams is the request that tells another node to reload the namespaces and tokens from the state store.
	kindTeams = "teams"
	// announceTimeout is the timeout for a kindTeams request.
	announceTimeout = 3 * time.Second
)

// openTeams creates the namespace registry and the OIDC issuers. A command's node has neither.
func (n *Node) openTeams() (err error) {
	if n.role.foreground {
		return nil
	}
	if n.issuers, err = auth.NewIssuers(n.cfg.Issuers, n.cfg.Logger); err != nil {
		return err
	}
	n.lastSeen = newLastSeen(n.cfg.DataDir)
	n.rollbacks = &record.Rollbacks{}
	n.rolledBack = make(chan struct{}, 1)
	cfg := teamsConfig(n.cfg, n.issuers)
	cfg.Revoked = n.lastSeen.setRevoked
	cfg.RolledBack = n.onRollback
	cfg.Owned = func(ctx context.Context, ns string) ([]string, error) { return n.engine.Owned(ctx, ns) }
	cfg.Changed = n.links.Recheck
	cfg.Announce = func(ctx context.Context) error { return n.member.announceTeams(ctx) }
	n.teams = auth.NewRegistry(cfg)
	n.namespaces = n.teams
	return nil
}

func teamsConfig(cfg config.Config, issuers auth.Issuers) auth.RegistryConfig {
	return auth.RegistryConfig{
		Roots:     cfg.FileRoots,
		HasIssuer: issuers.Has,
		Logger:    cfg.Logger,
		HasCommand: func(name string) bool {
			_, found := cfg.Commands[name]
			return found
		},
	}
}

func (n *Node) openAudit() (err error) {
	if n.audit, err = audit.Open(n.cfg.AuditLog, n.cfg.Name, n.cfg.Logger); err != nil {
		return &config.Error{Key: "audit-log", Message: "cannot open file", Err: err}
	}
	return nil
}

// announceTeams makes all other members reload the teams record, and returns an error if any member does not confirm. m
// may be nil.
func (m *member) announceTeams(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()
	var all errgroup.Group
	for _, other := range m.others() {
		all.Go(panics.Func(ctx, func() error {
			if _, err := m.Call(ctx, other, kindTeams, nil); err != nil {
				return fmt.Errorf("notify node %s: %w", other.Name, err)
			}
			return nil
		}))
	}
	return all.Wait()
}

// teams checks that the signing keys of the OIDC issuers are available, and that the stored namespaces and role
// bindings are consistent with the configuration.
func (d *doctor) teams(cfg config.Config, records storage.RecordStore) {
	const area = "teams"
	set, err := auth.NewIssuers(cfg.Issuers, cfg.Logger)
	if err != nil {
		d.note(area, "issuers", err, "")
		return
	}
	set.Check(d.ctx, func(name string, err error) {
		if err != nil {
			d.add(area, "issuer "+name, SeverityWarning, err.Error())
			return
		}
		d.add(area, "issuer "+name, SeverityOK, "signing keys are available")
	})
	m, version, err := (&record.Store{Records: records}).Teams(d.ctx)
	if err == nil && version == "" {
		return
	}
	problems := auth.TeamsProblems(teamsConfig(cfg, set), m, time.Now())
	if cfg.APITokenFile == "" && len(m.GetTokens()) > 0 {
		problems = append(problems, "tokens with roles exist, but have no effect because api-token-file is not set")
	}
	for _, problem := range problems {
		d.add(area, "record", SeverityWarning, problem)
	}
	if len(problems) == 0 {
		d.note(area, "record", err, "namespaces, tokens and bindings are consistent with the configuration")
	}
}
