package record

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"
	timestamppb "google.golang.org/protobuf/types/known/timestamppb"

	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
)

// stored holds the fields common to all records, as last read or written. Version is the version
// that the next write expects, and is empty if the record does not exist. Unknown fields of
// Envelope are preserved.
type stored struct {
	Key      string
	Version  storage.Version
	Envelope *recordpb.Envelope
}

// ETag returns a value that changes with every write.
func (r *stored) ETag() string {
	return strconv.FormatUint(r.Envelope.GetEpoch(), 10) + "-" + strconv.FormatUint(r.Envelope.GetSequence(), 10)
}

// OpenEnvelope decodes and validates a record's envelope. Its errors contain no data from the record.
func OpenEnvelope(raw []byte) (*recordpb.Envelope, error) {
	env := &recordpb.Envelope{}
	switch err := proto.Unmarshal(raw, env); {
	case err != nil:
		return env, errors.New("cannot decode record envelope")
	case env.Format > NewestFormat:
		return env, fmt.Errorf("%w: record has format %d, but this version supports up to %d", ErrLaterFormat, env.Format, NewestFormat)
	case env.Format == 0 || xxhash.Sum64(env.Body) != env.Checksum:
		return env, errors.New("record is corrupt: checksum mismatch")
	case env.Epoch == 0 || env.Epoch > math.MaxInt64 || env.GetOwner().GetNode() == "":
		return env, errors.New("record has no valid owner")
	}
	return env, nil
}

// open decodes the envelope of a record that was read from the store, remembers it and the record's version for the
// next write, and returns the body.
func (r *stored) open(rec storage.Record) ([]byte, error) {
	env, err := OpenEnvelope(rec.Body)
	if err != nil {
		return nil, err
	}
	body := env.Body
	r.Wrote(env, rec.Version)
	return body, nil
}

// scratch is a temporary buffer that is large enough for a typical encoded message.
type scratch [4 << 10]byte

var scratches = sync.Pool{New: func() any { return new(scratch) }} //nolint:forbidigo // the pool only recycles memory

// enclose wraps m in an envelope and returns the bytes to write. The envelope gets a new write ID and sequence number,
// and the given owner and epoch. The caller must call Wrote after a successful write.
func (r *stored) enclose(m proto.Message, owner *recordpb.Owner, epoch uint64) ([]byte, *recordpb.Envelope, error) {
	buf := scratches.Get().(*scratch) //nolint:forbidigo // the pool only recycles memory
	defer scratches.Put(buf)          //nolint:forbidigo // the pool only recycles memory
	body, err := proto.MarshalOptions{}.MarshalAppend(buf[:0], m)
	if err != nil {
		return nil, nil, fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	env := &recordpb.Envelope{Format: Format}
	env.ProtoReflect().SetUnknown(r.Envelope.ProtoReflect().GetUnknown())
	env.WriteId = newWriteID()
	env.Epoch = epoch
	env.Sequence = r.Envelope.GetSequence() + 1
	env.Owner = owner
	env.Checksum = xxhash.Sum64(body)
	env.Body = body
	out, err := proto.Marshal(env)
	env.Body = nil
	if err != nil {
		return nil, nil, fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	if len(out) > storage.MaxRecordSize {
		return nil, nil, fmt.Errorf("encode record %s: %d bytes exceeds the maximum record size", r.Key, len(out))
	}
	return out, env, nil
}

// Wrote updates the version and the envelope after a successful write.
func (r *stored) Wrote(env *recordpb.Envelope, v storage.Version) {
	r.Envelope = env
	r.Version = v
	r.Envelope.Body = nil
}

// Transfer is a transfer's record. Unknown fields in its body are preserved.
type Transfer struct {
	stored
	Body *recordpb.Transfer
	// Secret is the decrypted form of Body.Sealed. It is re-encrypted only when it changes.
	Secret *recordpb.Secret
	// plain is the encoded, unencrypted form of Secret.
	plain []byte
}

// NewTransfer returns an empty, unsaved record.
func NewTransfer(id string) *Transfer {
	return &Transfer{stored: stored{Key: TransferKey(id), Envelope: &recordpb.Envelope{}}, Body: &recordpb.Transfer{}}
}

// parseTransfer checks and decodes a record. Its error contains no data from the record.
func parseTransfer(rec storage.Record, sealer Sealer) (*Transfer, error) {
	r := NewTransfer(IDOfKey(rec.Key))
	r.Key = rec.Key
	body, err := r.open(rec)
	if err != nil {
		return nil, err
	}
	if err := proto.Unmarshal(body, r.Body); err != nil {
		return nil, errors.New("cannot decode record body")
	}
	if r.Body.Id != IDOfKey(rec.Key) {
		return nil, errors.New("record belongs to a different transfer")
	}
	if !isValid(r.Body.Generation) {
		return nil, errors.New("record has an invalid download plan")
	}
	plain, err := sealer.Open(rec.Key, r.Body.Sealed)
	if err != nil {
		return nil, err
	}
	r.Secret = &recordpb.Secret{}
	r.plain = plain
	if err := proto.Unmarshal(plain, r.Secret); err != nil {
		return nil, errors.New("cannot decode encrypted fields")
	}
	return r, nil
}

// isValid reports whether the sizes and part numbers of a content generation are non-negative. Negative sizes could
// cause an incomplete file to be published.
func isValid(g *recordpb.Generation) bool {
	validSizes := g.GetSize() >= 0 && g.GetPartSize() >= 0
	return validSizes && !slices.ContainsFunc(g.GetParts(), func(p *recordpb.Part) bool {
		return p.GetNumber() < 0 || p.GetSize() < 0
	})
}

// Encode returns the bytes and the envelope for the next write; see enclose.
func (r *Transfer) Encode(s *transfer.State, owner *recordpb.Owner, epoch uint64, sealer Sealer) ([]byte, *recordpb.Envelope, error) {
	if err := r.seal(secretOf(s), sealer); err != nil {
		return nil, nil, err
	}
	encodeState(r.Body, s)
	return r.enclose(r.Body, owner, epoch)
}

// seal encrypts secret into the body, unless it is unchanged.
func (r *Transfer) seal(secret *recordpb.Secret, sealer Sealer) error {
	keepUnknown(secret, r.Secret)
	buf := scratches.Get().(*scratch) //nolint:forbidigo // the pool only recycles memory
	defer scratches.Put(buf)          //nolint:forbidigo // the pool only recycles memory
	plain, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(buf[:0], secret)
	if err != nil {
		return fmt.Errorf("encode record %s: %w", r.Key, err)
	}
	if r.Secret != nil && bytes.Equal(plain, r.plain) {
		return nil
	}
	plain = bytes.Clone(plain)
	sealed, err := sealer.Seal(r.Key, plain)
	if err != nil {
		return fmt.Errorf("encrypt record %s: %w", r.Key, err)
	}
	r.Body.Sealed = sealed
	r.Secret = secret
	r.plain = plain
	return nil
}

// State decodes the transfer's state. Traits is not set.
func (r *Transfer) State() *transfer.State {
	s := decodeState(r.Body, r.Secret)
	upgrade.Transfer(s)
	return s
}

// View returns a view of the stored transfer.
func (r *Transfer) View() *View {
	view := &View{}
	decodeStateInto(&view.State, r.Body, r.Secret)
	upgrade.Transfer(&view.State)
	r.Identify(view)
	return view
}

// Identify sets the fields of view that identify the owner and the record's last write.
func (r *Transfer) Identify(view *View) {
	view.Node = r.Envelope.GetOwner().GetNode()
	view.Epoch = r.Envelope.GetEpoch()
	view.Sequence = r.Envelope.GetSequence()
	view.ETag = r.ETag()
}

const writeIDSize = 16

func newWriteID() []byte {
	id := make([]byte, writeIDSize)
	_, _ = rand.Read(id) // never fails, see crypto/rand
	return id
}

// Timestamp encodes t, or returns nil if t is zero.
func Timestamp(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}

// FromTimestamp is the inverse of Timestamp.
func FromTimestamp(t *timestamppb.Timestamp) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.AsTime()
}
