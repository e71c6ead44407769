package statestore

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	"godwit/node/config"
	"godwit/node/secret"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// maxKeyEvidence is the maximum number of secrets with unknown keys that CheckKeys examines before giving up.
const maxKeyEvidence = 1000

// errEnough stops a search early.
var errEnough = errors.New("record limit reached")

// CheckKeys returns an error if the store has secrets and the keys cannot decrypt any of them. With the right keys it
// stops at the first secret.
func CheckKeys(ctx context.Context, records storage.RecordStore, sealer *secret.Sealer) error {
	opened := false
	unknown := 0
	needed := ""
	visit := func(one stored) error {
		if d, _ := record.Decode(one.Key, one.Body); d != nil { // skip damaged records
			d.EachSecret(func(name string, sealed []byte) []byte {
				_, err := sealer.Open(name, sealed)
				opened = opened || err == nil
				if errors.Is(err, record.ErrUnknownKey) {
					unknown++
					needed = secret.KeyID(sealed)
				}
				return nil
			})
		}
		if opened || unknown >= maxKeyEvidence {
			return errEnough
		}
		return nil
	}
	cluster, err := readOne(ctx, records, record.ClusterKey)
	if cluster != nil {
		err = visit(*cluster)
	}
	for _, prefix := range []string{shardsPrefix, record.WarmPrefix, record.RemotePrefix} {
		if err == nil {
			err = eachRecord(ctx, records, prefix, func(string) bool { return true }, visit)
		}
	}
	switch {
	case err != nil && !errors.Is(err, errEnough):
		return err
	case opened || unknown == 0:
		return nil
	}
	return config.Errorf("secrets-key-file", "keys in this file (id %s) cannot decrypt the state store, which uses key %s: add that key to the file on "+
		"a new line. If the key is lost, run 'godwit state rekey --key-lost' with the same file and store",
		strings.Join(sealer.KeyIDs(), ", "), needed)
}

// LoadKeyHistory loads the keys derived from the store's former secrets keys into the sealer. It loads nothing if the
// sealer cannot decrypt the history.
func LoadKeyHistory(ctx context.Context, records storage.RecordStore, sealer *secret.Sealer) error {
	_, cluster, err := readCluster(ctx, records)
	if err == nil {
		_ = rememberKeys(cluster, sealer) // fsck and doctor report it
	}
	return err
}

func rememberKeys(cluster *recordpb.Cluster, sealer *secret.Sealer) error {
	if len(cluster.GetSealed()) == 0 {
		return nil
	}
	plain, err := sealer.Open(record.ClusterKey, cluster.GetSealed())
	if err != nil {
		return err
	}
	history := &recordpb.KeyHistory{}
	if err := proto.Unmarshal(plain, history); err != nil {
		return errors.New("cannot decode key history")
	}
	var derived []secret.Derived
	for _, keys := range history.GetKeys() {
		derived = append(derived, secret.Derived{Results: keys.GetResults(), API: keys.GetApi()})
	}
	sealer.Remember(derived)
	return nil
}

// saveKeyHistory adds the sealer's derived keys to the store's key history, and encrypts it with the first key. If
// keyLost is set, it replaces a history that cannot be decrypted.
func saveKeyHistory(ctx context.Context, records storage.RecordStore, sealer *secret.Sealer, keyLost bool) error {
	rec, cluster, err := readCluster(ctx, records)
	if err != nil {
		return err
	}
	if err := rememberKeys(cluster, sealer); err != nil && !keyLost {
		return config.Errorf("secrets-key-file", "cannot decrypt record %q without key %s: add that key to the file on "+
			"a new line, or pass --key-lost", record.ClusterKey, secret.KeyID(cluster.GetSealed()))
	}
	history := &recordpb.KeyHistory{}
	for _, d := range sealer.History() {
		history.Keys = append(history.Keys, &recordpb.DerivedKeys{Results: d.Results, Api: d.API})
	}
	plain, err := proto.Marshal(history)
	if err == nil {
		cluster.Sealed, err = sealer.Seal(record.ClusterKey, plain)
	}
	var body []byte
	if err == nil {
		body, err = proto.Marshal(cluster)
	}
	if err == nil {
		err = replace(ctx, records, rec, body)
	}
	if err != nil {
		return fmt.Errorf("write record %s: %w", record.ClusterKey, err)
	}
	return nil
}

// replace writes a record if it has not changed since it was read.
func replace(ctx context.Context, records storage.RecordStore, old storage.Record, body []byte) error {
	_, err := records.CompareAndSwap(ctx, old.Key, body, old.Version)
	if err != nil {
		_, err = storage.Settle(ctx, records, old.Key, body, old.Version, err)
	}
	return err
}
