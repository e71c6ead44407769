package node

import (
	"context"
	"net"

	"godwit/actors/record"
	"godwit/internal/network"
	"godwit/node/config"
	"godwit/node/secret"
	"godwit/storage"
	s3backend "godwit/storage/backend/s3"
	"godwit/storage/s3"
	"godwit/transfer/namespace"
	"godwit/transfer/remote"
)

// s3Config returns the settings of the S3 driver. A service reaches the endpoints that callers name
// as it reaches web servers: under its egress rules, and through its proxy.
func (n *Node) s3Config(ns string, reach network.Config, objects *s3.Objects) s3backend.Config {
	transport := network.NewTransport(reach, "https")
	return s3backend.Config{
		Store: objects, Remotes: n.remotes.In(ns), Personal: n.role.foreground, NoIdentity: ns != namespace.Default,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return transport.Dial(ctx, remote.Network{}, address)
		},
	}
}

// remotes checks that the secret of each remote can be read, and that a service with this
// configuration may use the remote. No server is contacted.
func (d *doctor) remotes(cfg config.Config, state config.StateStore, records storage.RecordStore) {
	const area = "remotes"
	n, store := &Node{cfg: cfg, state: state}, &record.Store{Records: records}
	key, err := secret.FindKey(cfg.SecretsKeyFile, cfg.DataDir)
	if key == nil && err == nil {
		key = make([]byte, secret.KeySize) // opens nothing, like the key that a node would make
	}
	if err == nil {
		store.Sealer, err = secret.NewSealer(key)
	}
	if err != nil || n.openAccess(nil) != nil {
		return // other findings report the key and the configuration
	}
	for after := ""; ; {
		names, err := store.Remotes(d.ctx, namespace.Default, after, record.ListPage)
		if err != nil {
			d.note(area, "list", err, "")
		}
		if len(names) == 0 {
			return
		}
		for _, after = range names {
			switch r, err := store.Remote(d.ctx, after); {
			case err != nil:
				d.note(area, after, err, "")
			case r.SecretErr != nil:
				d.add(area, after, SeverityWarning, r.SecretErr.Message+"; give it again with 'godwit remote set --secret-file'")
			case n.access.CheckRemote(&r) != nil:
				d.add(area, after, SeverityWarning, "a service cannot use the remote: "+n.access.CheckRemote(&r).Message)
			default:
				d.add(area, after, SeverityOK, "the record can be read, and the access rules allow the place")
			}
		}
	}
}
