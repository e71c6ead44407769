package node

import (
	"context"
	"time"

	"godwit/actors/record"
	"godwit/internal/network"
	"godwit/internal/retry"
	"godwit/node/api/auth"
	"godwit/node/config"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/backend/web"
	"godwit/transfer/namespace"
)

// s3Config returns the S3 driver's settings. A service treats caller-supplied S3 endpoints like web servers: its egress
// rules and its proxy apply to them.
func (n *Node) s3Config(ns string, routes *network.Routes, objects *s3backend.Backend) s3backend.DriverConfig {
	return s3backend.DriverConfig{
		Store:      objects,
		Remotes:    n.remotes.In(ns),
		Personal:   n.role.foreground,
		NoIdentity: ns != namespace.Default,
		Dial:       network.NewTransport(routes.Config(), "https").Dial,
		Web:        web.New(routes),
	}
}

// remoteCheckInterval is how often a service checks that all remotes are readable, since no actor owns them and would
// notice otherwise. The check also runs at startup, and every minute while any remote is unreadable.
const remoteCheckInterval = time.Hour

// checkRemotes reports unreadable remotes in the metrics until ctx is done.
func (n *Node) checkRemotes(ctx context.Context) error {
	select {
	case <-n.Ready():
	case <-ctx.Done():
		return nil
	}
	var reported map[record.Address]record.Reason
	for {
		found, err := n.remotes.Records.UnreadableRemotes(ctx)
		if err == nil {
			for at := range reported {
				n.metrics.Unreadable(at, found[at])
			}
			for at, reason := range found {
				n.metrics.Unreadable(at, reason)
			}
			reported = found
		}
		next := remoteCheckInterval
		if err != nil || len(found) > 0 {
			next = time.Minute
		}
		if retry.Sleep(ctx, next) != nil {
			return nil
		}
	}
}

// remotes checks that the secret of each remote can be read, and that a service with this
// configuration may use the remote. No server is contacted.
func (d *doctor) remotes(cfg config.Config, state config.StateStore, store *record.Store) {
	n := &Node{cfg: cfg, state: state}
	if n.openAccess(nil) != nil {
		return // configuration errors are reported elsewhere
	}
	registry := auth.NewRegistry(auth.RegistryConfig{Logger: cfg.Logger})
	defer registry.Close()
	_ = registry.Open(d.ctx, store) // reported elsewhere; the default namespace is still checked
	for _, settings := range registry.All() {
		rules := n.access
		if settings.Name != namespace.Default {
			rules = rules.Restrict(settings)
		}
		d.remotesOf(store, rules)
	}
}

// remotesOf checks the remotes of the namespace to which the rules apply.
func (d *doctor) remotesOf(store *record.Store, rules auth.Rules) {
	const area = "remotes"
	for after := ""; ; {
		names, err := store.Remotes(d.ctx, rules.Namespace(), after, record.ListPage)
		if err != nil {
			d.note(area, "list", err, "")
		}
		if len(names) == 0 {
			return
		}
		for _, after = range names {
			subject := after
			if ns, name := namespace.Split(after); ns != namespace.Default {
				subject = ns + "/" + name
			}
			switch r, err := store.Remote(d.ctx, after); {
			case err != nil:
				d.note(area, subject, err, "")
			case r.SecretErr != nil:
				d.add(area, subject, SeverityWarning, r.SecretErr.Message+"; set it again with 'godwit remote set NAME --secret-file FILE'")
			case rules.CheckRemote(&r) != nil:
				d.add(area, subject, SeverityWarning, "remote cannot be used by a service: "+rules.CheckRemote(&r).Message)
			default:
				d.add(area, subject, SeverityOK, "remote is readable and allowed by the access rules")
			}
		}
	}
}
