package record

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// TeamsKey is the key of the teams record, which holds all namespaces, tokens and bindings.
const TeamsKey = "teams"

// DecodeTeams decodes the teams record. It fails with store.corrupt if the record is damaged.
func DecodeTeams(stored []byte) (*recordpb.Teams, error) {
	envelope := &recordpb.TeamsEnvelope{}
	m := &recordpb.Teams{}
	err := proto.Unmarshal(stored, envelope)
	sum := sha256.Sum256(envelope.GetBody())
	intact := err == nil && bytes.Equal(sum[:], envelope.GetChecksum())
	if !intact || proto.Unmarshal(envelope.GetBody(), m) != nil {
		return nil, errcode.Errorf(errcode.StoreCorrupt, "namespace and token record %q is corrupt; restore it from a backup", TeamsKey)
	}
	return m, nil
}

// Teams reads the teams record. It returns an empty message and version if the record does not exist.
func (w *Store) Teams(ctx context.Context) (*recordpb.Teams, storage.Version, error) {
	rec, err := w.Records.Get(ctx, TeamsKey)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return &recordpb.Teams{}, "", nil
	case err != nil:
		return nil, "", backend.StoreError(err)
	}
	m, err := DecodeTeams(rec.Body)
	return m, rec.Version, err
}

// ChangeTeams applies change to the teams record and returns the result. change may be called more than once, and any
// error from it is returned. Nothing is written if change does not modify the message.
func (w *Store) ChangeTeams(ctx context.Context, change func(*recordpb.Teams) error) (*recordpb.Teams, error) {
	var err error
	for range maxConflicts {
		before, version, readErr := w.Teams(ctx)
		if readErr != nil {
			return nil, readErr
		}
		m := proto.CloneOf(before)
		if err := change(m); err != nil || proto.Equal(m, before) {
			return m, err
		}
		noteRevoked(before, m)
		CloseLostRoots(before, m)
		body, encodeErr := EncodeTeams(m)
		if encodeErr != nil {
			return nil, encodeErr
		}
		if _, err = w.WriteOnce(ctx, TeamsKey, version, body); err == nil {
			return m, nil
		}
		if !isWriteConflict(err) {
			break
		}
	}
	return nil, backend.StoreError(err)
}

// EncodeTeams assigns m a new write ID and returns its stored form.
func EncodeTeams(m *recordpb.Teams) ([]byte, error) {
	m.WriteId = hex.EncodeToString(newWriteID())
	body, err := proto.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode namespace record: %w", err)
	}
	sum := sha256.Sum256(body)
	stored, err := proto.Marshal(&recordpb.TeamsEnvelope{Body: body, Checksum: sum[:]})
	if len(stored) > storage.MaxRecordSize {
		return nil, errcode.Errorf(errcode.Quota, "namespaces, tokens and bindings together exceed %d bytes", storage.MaxRecordSize)
	}
	return stored, err
}
