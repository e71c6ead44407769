package record

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
)

// When the secrets key changes, a command seals the stored records again while their owners run. Two
// rules make that safe:
//
//   - The command changes nothing but the ciphertext, and adds a mark of the replaced version to the
//     write id. An owner whose write is refused finds the mark of its version, and writes again. Any
//     other write, also by an earlier version, makes a new write id without marks.
//   - An owner seals every secret with its first key on the way out, so that it never restores
//     the ciphertext that it has read.

// Resealer is a [Sealer] whose keys can change.
type Resealer interface {
	// Rotated reports whether the sealer has, or has had, more than one key.
	Rotated() bool
	// Reseal returns a secret sealed with the first key, or nil if it is sealed with that key already.
	Reseal(name string, sealed []byte) ([]byte, error)
}

// NewBody returns an empty message for the body of a kind of record, or nil for an unknown kind.
func NewBody(kind Kind) proto.Message {
	switch kind {
	case KindTransfer:
		return &recordpb.Transfer{}
	case KindCompletion:
		return &recordpb.CompletionGroup{}
	case KindGroup:
		return &recordpb.Group{}
	case KindTask:
		return &recordpb.Task{}
	case KindSync:
		return &recordpb.Sync{}
	case KindBatch:
		return &recordpb.Batch{}
	case KindWarm:
		return &recordpb.WarmSet{}
	case KindRemote:
		return &recordpb.Remote{}
	}
	return nil
}

// Decoded is a record of any kind that may hold secrets. They are still sealed.
type Decoded struct {
	Key  string
	Body proto.Message
	// envelope is nil for a kind without one.
	envelope *recordpb.Envelope
}

// Decode decodes a record. It returns nil for a key whose records hold no secrets or are unknown to
// this version.
func Decode(key string, raw []byte) (*Decoded, error) {
	d := &Decoded{Key: key}
	at := AddressOf(key)
	switch {
	case key == ClusterKey:
		d.Body = &recordpb.Cluster{}
	case strings.HasPrefix(key, EndedPrefix):
		d.Body = &recordpb.EndedPage{}
	case key == at.Key():
		d.Body = NewBody(at.Kind)
	}
	if d.Body == nil {
		return nil, nil
	}
	if strings.HasPrefix(key, shardsPrefix) {
		var err error
		d.envelope, err = OpenEnvelope(raw)
		if err != nil {
			return nil, err
		}
		raw = d.envelope.GetBody()
	}
	err := proto.Unmarshal(raw, d.Body)
	if set, isWarm := d.Body.(*recordpb.WarmSet); err != nil || (isWarm && len(set.GetSealed()) == 0) {
		return nil, errors.New("cannot decode record body")
	}
	return d, nil
}

// EachSecret calls visit for each sealed secret, with the name that it is sealed under. If visit
// returns a value, that replaces the secret.
func (d *Decoded) EachSecret(visit func(name string, sealed []byte) []byte) {
	page, isPage := d.Body.(*recordpb.EndedPage)
	if !isPage {
		eachSealedField(d.Body.ProtoReflect(), func(sealed []byte) []byte { return visit(d.Key, sealed) })
		return
	}
	for shard, sealed := range page.GetShards() {
		if fresh := visit(SummariesName(int(shard)), sealed); fresh != nil {
			page.Shards[shard] = fresh
		}
	}
}

// eachSealedField finds secrets by the name of their field, so that it misses none that is added later.
func eachSealedField(m protoreflect.Message, visit func(sealed []byte) []byte) {
	for field, value := range m.Range {
		switch {
		case field.IsMap():
		case field.Kind() == protoreflect.BytesKind && field.Name() == "sealed":
			if fresh := visit(value.Bytes()); fresh != nil {
				m.Set(field, protoreflect.ValueOfBytes(fresh))
			}
		case field.Message() == nil:
		case field.IsList():
			for i := range value.List().Len() {
				eachSealedField(value.List().Get(i).Message(), visit)
			}
		default:
			eachSealedField(value.Message(), visit)
		}
	}
}

// Reseal seals all secrets with the first key, and reports whether any has changed. The error is that
// of a secret that cannot be opened, which stays as it is.
func (d *Decoded) Reseal(sealer Resealer) (changed bool, failure error) {
	d.EachSecret(func(name string, sealed []byte) []byte {
		fresh, err := sealer.Reseal(name, sealed)
		if err != nil {
			failure = err
		}
		changed = changed || fresh != nil
		return fresh
	})
	return changed, failure
}

// EncodeInPlaceOf returns the bytes that replace a version of the record without disturbing its owner.
func (d *Decoded) EncodeInPlaceOf(replaced storage.Version) ([]byte, error) {
	if id := d.ownersWriteID(); id != nil {
		*id = append(*id, markOf(replaced)...)
	}
	return d.encode()
}

func (d *Decoded) encode() ([]byte, error) {
	body, err := proto.Marshal(d.Body)
	if err == nil && d.envelope != nil {
		d.envelope.Body = body
		d.envelope.Checksum = xxhash.Sum64(body)
		body, err = proto.Marshal(d.envelope)
	}
	if err != nil {
		return nil, fmt.Errorf("encode record %s: %w", d.Key, err)
	}
	return body, nil
}

// ownersWriteID returns the write id of a record that has an owner, or nil. The writers of other records
// read them before each write.
func (d *Decoded) ownersWriteID() *[]byte {
	if set, ok := d.Body.(*recordpb.WarmSet); ok {
		return &set.WriteId
	}
	if d.envelope != nil {
		return &d.envelope.WriteId
	}
	return nil
}

func markOf(v storage.Version) []byte {
	sum := sha256.Sum256([]byte(v))
	return sum[:writeIDSize]
}

// rotated returns the sealer if secrets may be sealed with another key than its first.
func (w *Store) rotated() (Resealer, bool) {
	sealer, ok := w.Sealer.(Resealer)
	return sealer, ok && sealer.Rotated()
}

// Reseal seals the secrets in a message about the record at a key with the first key. Other nodes may
// no longer have the key that they were read with.
func (w *Store) Reseal(key string, m proto.Message) {
	if sealer, ok := w.rotated(); ok {
		_, _ = (&Decoded{Key: key, Body: m}).Reseal(sealer) // its receiver reports what cannot be opened
	}
}

// resealed returns the bytes of a record with all secrets sealed with the first key.
func (w *Store) resealed(key string, raw []byte) []byte {
	sealer, ok := w.rotated()
	if !ok {
		return raw
	}
	d, _ := Decode(key, raw) // this node has just encoded it
	if d == nil {
		return raw
	}
	if changed, _ := d.Reseal(sealer); !changed {
		return raw
	}
	fresh, err := d.encode()
	if err != nil {
		return raw
	}
	return fresh
}

// successor is called after a write was refused. It returns the version of the record if it was only
// sealed again since the version old, and otherwise "".
func (w *Store) successor(ctx context.Context, key string, old storage.Version) (storage.Version, error) {
	if _, ok := w.rotated(); !ok || old == "" {
		return "", nil
	}
	rec, err := w.Records.Get(ctx, key)
	if kind := storage.KindOf(err); kind == storage.ErrNotFound || kind == storage.ErrCorrupt {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	d, _ := Decode(key, rec.Body)
	if d == nil || d.ownersWriteID() == nil {
		return "", nil
	}
	mark := markOf(old)
	for part := range slices.Chunk(*d.ownersWriteID(), writeIDSize) {
		if bytes.Equal(part, mark) {
			return rec.Version, nil
		}
	}
	return "", nil
}
