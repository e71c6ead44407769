package record

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// SealSync encrypts a sync's settings, binding the ciphertext to the record's key.
func SealSync(s *plan.Spec, key string, sealer Sealer) ([]byte, error) {
	plain, err := proto.Marshal(encodeSyncSpec(s))
	if err != nil {
		return nil, fmt.Errorf("encode settings for %s: %w", key, err)
	}
	return sealer.Seal(key, plain)
}

// OpenSync is the inverse of SealSync. It sets the template's ID to [SyncWorkID].
func OpenSync(sealed []byte, key string, sealer Sealer) (*plan.Spec, error) {
	plain, err := sealer.Open(key, sealed)
	if err != nil {
		return nil, fmt.Errorf("decrypt settings for %s (check that all nodes use the same secrets key): %w", key, err)
	}
	b := &recordpb.SyncSpec{}
	if proto.Unmarshal(upgrade.Sealed(plain), b) != nil {
		return nil, fmt.Errorf("cannot decode settings for %s", key)
	}
	return decodeSyncSpec(b), nil
}

// SyncWorkID returns a pseudo transfer ID that stands for a whole sync. It never matches a real transfer's ID.
func SyncWorkID(name string) string {
	return namespace.Derive(name, func(name string) string { return syncPrefix + name })
}

const syncPrefix = "sync:"

func encodeSyncSpec(s *plan.Spec) *recordpb.SyncSpec {
	b := syncSpecFields.Message(s)
	b.Template = encodeSpec(nil, &s.Template)
	b.TemplateSecret = secretOfSpec(&s.Template)
	b.Checksums = map[string]string{}
	for path, sum := range s.Checksums {
		b.Checksums[path] = sum.String()
	}
	if s.Task != nil {
		b.Task = encodeTaskSpec(s.Task)
	}
	return b
}

func decodeSyncSpec(b *recordpb.SyncSpec) *plan.Spec {
	s := &plan.Spec{}
	syncSpecFields.Decode(s, b)
	decodeSpecInto(&s.Template, b.GetTemplate(), b.GetTemplateSecret())
	s.Template.ID = SyncWorkID(s.Name)
	if len(b.GetChecksums()) > 0 {
		s.Checksums = make(map[string]content.Checksum, len(b.GetChecksums()))
	}
	for path, sum := range b.GetChecksums() {
		s.Checksums[path] = decodeChecksum(sum)
	}
	if b.GetTask() != nil {
		s.Task = decodeTaskSpec(b.GetTask())
	}
	return s
}

// EncodeSync encodes a sync's state as a record body.
func EncodeSync(s *syncs.State, sealed syncs.Sealed) *recordpb.Sync {
	b := syncFields.Message(s)
	b.Sealed = sealed.Sync
	b.Draft = s.Draft
	b.Id = s.Spec.Name
	b.OpenEvents = encodeOpenEvents(s)
	if p := s.Preview; p != nil {
		b.Preview = previewFields.Message(p)
		b.Preview.Sealed = sealed.Preview
	}
	if holdsIndex(s.SourceChange) {
		b.SourceChange.Index = b.GetIndex()
		b.Index = nil
	}
	return b
}

// DecodeSync decodes a sync's state and settings from a record body.
func DecodeSync(b *recordpb.Sync, sealer Sealer) (*syncs.State, error) {
	key := Address{KindSync, b.GetId()}.Key()
	spec, err := OpenSync(b.GetSealed(), key, sealer)
	if err != nil {
		return nil, err
	}
	s := &syncs.State{Spec: *spec, Node: b.GetNode()}
	syncFields.Decode(s, b)
	for _, series := range b.GetOpenEvents().GetSeries() {
		s.OpenEvents = append(s.OpenEvents, seriesFields.Value(series))
	}
	if p := b.GetPreview(); p != nil {
		spec, err := OpenSync(p.GetSealed(), key, sealer)
		if err != nil {
			return nil, err
		}
		s.Preview = &syncs.Preview{Spec: *spec}
		previewFields.Decode(s.Preview, p)
		s.Draft = b.GetDraft()
	}
	if holdsIndex(s.SourceChange) {
		s.Index = s.SourceChange.Index
		s.SourceChange.Index = nil
	}
	upgrade.Sync(s, b)
	return s, nil
}

// holdsIndex reports whether a sync's index is stored in c instead of the sync. That is the case after the source has
// changed, while the index still describes the files of the other source.
func holdsIndex(c *plan.SourceChange) bool { return c != nil && c.Pending && c.Predecessor == "" }

// EncodeSourceChange encodes c, or returns nil if c is nil.
func EncodeSourceChange(c *plan.SourceChange) *recordpb.SyncSourceChange {
	return sourceChangeFields.Message(c)
}

// DecodeSourceChange is the inverse of EncodeSourceChange.
func DecodeSourceChange(b *recordpb.SyncSourceChange) *plan.SourceChange {
	if b == nil {
		return nil
	}
	return new(sourceChangeFields.Value(b))
}

func encodeOpenEvents(s *syncs.State) *recordpb.SyncOpenEvents {
	if !s.Spec.DeliversOnce() && len(s.OpenEvents) == 0 {
		return nil
	}
	b := &recordpb.SyncOpenEvents{}
	for _, series := range s.OpenEvents {
		b.Series = append(b.Series, seriesFields.Message(&series))
	}
	return b
}

// EncodeBinding encodes b, or returns nil if b is nil.
func EncodeBinding(b *plan.Binding) *recordpb.SyncBinding { return bindingFields.Message(b) }

// DecodeBinding is the inverse of EncodeBinding.
func DecodeBinding(b *recordpb.SyncBinding) *plan.Binding {
	if b == nil {
		return nil
	}
	return new(bindingFields.Value(b))
}

// EncodeDisks encodes a sync's disks.
func EncodeDisks(d request.Disks) *recordpb.SyncDisks { return disksFields.Message(&d) }

// DecodeDisks is the inverse of EncodeDisks.
func DecodeDisks(b *recordpb.SyncDisks) request.Disks { return disksFields.Value(b) }

// EncodeSyncWork encodes the part of a sync's record that is read only by the node that owns the sync.
func EncodeSyncWork(w *syncs.Work) *recordpb.SyncWork { return syncWorkFields.Message(w) }

// DecodeSyncWork is the inverse of EncodeSyncWork.
func DecodeSyncWork(b *recordpb.SyncWork) syncs.Work { return syncWorkFields.Value(b) }
