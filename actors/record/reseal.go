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

// During key rotation, a command re-encrypts the stored records while their owners keep running. Two rules make this
// safe:
//   - The command changes only the ciphertext, and appends a mark identifying the replaced version to the write ID. If
//     an owner's write is rejected and it finds its own version's mark, it retries. Any other write generates
//     a new write ID without marks.
//   - An owner re-encrypts every secret with its first key before writing or sending it, so it never restores the old
//     ciphertext.

// Resealer is a [Sealer] that supports key rotation.
type Resealer interface {
	// Rotated reports whether the sealer has ever had more than one key.
	Rotated() bool
	// Reseal re-encrypts a secret with the primary (first) key. It returns nil if the secret already uses that key.
	Reseal(name string, sealed []byte) ([]byte, error)
}

// NewBody returns an empty body message for a record kind, or nil if the kind is unknown.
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

// Decoded is a decoded record of any kind that may hold secrets. The secrets are still encrypted.
type Decoded struct {
	Key  string
	Body proto.Message
	// envelope is nil for record kinds that have no envelope.
	envelope *recordpb.Envelope
}

// Decode decodes a record. It returns nil if the key belongs to an unknown kind of record, or to one that holds no
// secrets.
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
	set, isWarm := d.Body.(*recordpb.WarmSet)
	lacksSpec := isWarm && len(set.GetSealed()) == 0
	if err != nil || lacksSpec {
		return nil, errors.New("cannot decode record body")
	}
	return d, nil
}

// EachSecret calls visit for each encrypted secret, along with the name it is bound to. A non-nil result replaces the
// secret.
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

// eachSealedField finds secrets by field name, so that fields added in the future are not missed.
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

// Reseal re-encrypts all secrets with the primary (first) key, and reports whether any changed. A secret that cannot be
// decrypted is left as is, and its error is returned.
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

// EncodeInPlaceOf encodes a record that was re-encrypted during key rotation, tagging it with the version that it
// replaces. The tag tells the record's owner that only the encryption changed; otherwise it would assume that another
// node had taken over.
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

// ownersWriteID returns a pointer to the record's write ID if the record has an owner, and nil otherwise. Records
// without an owner need no re-encryption marker, because their writers reread them before each write.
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

// rotated returns the sealer, and reports whether any secrets may be encrypted with a key other than its primary one.
func (w *Store) rotated() (Resealer, bool) {
	sealer, ok := w.Sealer.(Resealer)
	return sealer, ok && sealer.Rotated()
}

// Reseal re-encrypts the secrets in m with the primary encryption key, since other nodes may no longer have the key
// that was originally used. key is the store key of the record that m describes.
func (w *Store) Reseal(key string, m proto.Message) {
	if sealer, ok := w.rotated(); ok {
		_, _ = (&Decoded{Key: key, Body: m}).Reseal(sealer) // the receiver reports decryption errors
	}
}

// resealed returns the encoded record with all secrets encrypted with the primary key.
func (w *Store) resealed(key string, raw []byte) []byte {
	sealer, ok := w.rotated()
	if !ok {
		return raw
	}
	d, _ := Decode(key, raw) // this node just encoded it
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

// successor finds out whether a conditional write on version old was rejected only because key rotation re-encrypted
// the record. If so, it returns the current version to retry with. Otherwise it returns "".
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
