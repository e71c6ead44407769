package node

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/actors/record"
	"godwit/node/config"
	"godwit/node/secret"
	"godwit/node/statestore"
	clusterpb "godwit/protos/godwit/cluster/v1"
	"godwit/storage"
	"godwit/storage/backend"
)

const (
	// helloText is the plaintext that nodes encrypt to check that they can decrypt each other's secrets. helloName is
	// the associated data that ties the ciphertext to this purpose.
	helloName, helloText = "hello", "godwit"
	// keyCheckTimeout is the timeout for checking reloaded keys.
	keyCheckTimeout = 30 * time.Second
)

// keyFile returns the path of the secrets key file.
func (n *Node) keyFile() string {
	return cmp.Or(n.cfg.SecretsKeyFile, filepath.Join(n.cfg.DataDir, secret.KeyFile))
}

// checkKeys verifies that the secrets keys can decrypt the records in the state store. A node embedded in a CLI command
// skips the check, because new transfers do not depend on old records.
func (n *Node) checkKeys(ctx context.Context) error {
	err := statestore.LoadKeyHistory(ctx, n.records, n.sealer)
	if err == nil && !n.role.foreground {
		err = statestore.CheckKeys(ctx, n.records, n.sealer)
	}
	if storage.KindOf(err) != "" {
		return backend.StoreError(err)
	}
	return err
}

// reloadKeys reloads the secrets key file. Added keys are used for decryption immediately. Changing the encryption key
// or removing a key takes effect only if the new file passes the same checks as at startup.
func (n *Node) reloadKeys() error {
	next, err := secret.FindSealer(n.keyFile(), "")
	if err != nil {
		return &config.Error{Key: "secrets-key-file", Message: "cannot load keys", Err: err}
	}
	if slices.Equal(n.sealer.KeyIDs(), next.KeyIDs()) {
		return nil
	}
	if n.readiness.started() != nil {
		return config.Errorf("secrets-key-file", "file changed during startup and will be reloaded within a minute")
	}
	ctx, cancel := context.WithTimeout(context.Background(), keyCheckTimeout)
	defer cancel()
	defer n.engine.KeysChanged()
	n.sealer.Add(next)
	if onlyAdded := slices.Equal(n.sealer.KeyIDs(), next.KeyIDs()); !onlyAdded {
		if err := statestore.CheckKeys(ctx, n.records, next); err != nil {
			return err
		}
		if err := n.member.checkKeys(ctx, next); err != nil {
			return err
		}
		n.sealer.Replace(next)
	}
	if err := n.member.updateGossipKeys(); err != nil {
		return err
	}
	n.cfg.Logger.InfoContext(ctx, "secrets keys changed", slog.Any("ids", next.KeyIDs()))
	return statestore.LoadKeyHistory(ctx, n.records, n.sealer)
}

// keyHello returns a Hello message with which another node can check that its secrets keys are compatible with those of
// sealer. It contains the key IDs and an encrypted test text.
func keyHello(sealer *secret.Sealer) (*clusterpb.Hello, error) {
	sealed, err := sealer.Seal(helloName, []byte(helloText))
	return &clusterpb.Hello{Sealed: sealed, Keys: sealer.KeyIDs(), Marker: markerPrefix, Format: record.NewestFormat}, err
}

// checkKeys returns an error unless the keys of sealer are compatible with those of all other members. m may be nil.
func (m *member) checkKeys(ctx context.Context, sealer *secret.Sealer) error {
	hello, err := keyHello(sealer)
	if err != nil {
		return err
	}
	for _, other := range m.others() {
		res, err := m.askMember(ctx, other, hello)
		if err != nil {
			return fmt.Errorf("query secrets keys of node %s: %w", other.Name, err)
		}
		if err := compareKeys(other.Name, hello, res); err != nil {
			return err
		}
	}
	return nil
}

// sharesKeys reports whether this node and the sender of a Hello can decrypt each other's secrets.
func (n *Node) sharesKeys(hello *clusterpb.Hello) bool {
	text, err := n.sealer.Open(helloName, hello.GetSealed())
	theyOpen := slices.Contains(hello.GetKeys(), n.sealer.SealingKey())
	return err == nil && string(text) == helloText && theyOpen
}

// compareKeys returns an error if a member and this node cannot decrypt each other's secrets.
func compareKeys(node string, hello *clusterpb.Hello, res *clusterpb.HelloResult) error {
	ours := hello.GetKeys()
	theirs := res.GetKeys()
	switch {
	case res.GetSameKey():
		return nil
	case len(theirs) == 0:
		return config.Errorf("secrets-key-file", "node %s uses a different secrets key: use the same key file on all nodes", node)
	case !slices.Contains(ours, theirs[0]):
		return config.Errorf("secrets-key-file",
			"node %s encrypts with key %s, which is not in this file (found %s): use the same key file on all nodes",
			node, theirs[0], strings.Join(ours, ", "))
	}
	return config.Errorf("secrets-key-file",
		"node %s is missing this file's first key (id %s): append a new key to the file on all nodes before moving it to the first line", node, ours[0])
}
