package record

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/namespace"
	"godwit/transfer/request"
)

// SealSync encrypts a sync's settings, binding the ciphertext to the record's key. The encoding ensures that an older
// node that would ignore one of the settings fails to decode the result, even when it is sent in a request.
func SealSync(s *plan.Spec, key string, sealer Sealer) ([]byte, error) {
	var mark []byte
	if SyncFormat(s) != 0 {
		mark = []byte(formatMark)
	}
	plain, err := proto.MarshalOptions{}.MarshalAppend(mark, encodeSyncSpec(s))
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
	if unmarshalTemplate(plain, b) != nil {
		return nil, fmt.Errorf("cannot decode settings for %s", key)
	}
	return decodeSyncSpec(b), nil
}

// SyncWorkID returns a pseudo transfer ID that stands for a whole sync. Nodes track by transfer ID which CLI command is
// running which job, and this lets them track syncs the same way. It never matches a real transfer's ID.
func SyncWorkID(name string) string {
	return namespace.Derive(name, func(name string) string { return syncPrefix + name })
}

// SyncOfWorkID is the inverse of [SyncWorkID] for the namespace "default".
func SyncOfWorkID(id string) (name string, ok bool) { return strings.CutPrefix(id, syncPrefix) }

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
	b.MinFormat = SyncFormat(&s.Spec)
	if s.HasPartialRun() {
		b.MinFormat = max(b.GetMinFormat(), formatMoves)
	}
	if s.IsBound() {
		b.MinFormat = max(b.GetMinFormat(), formatBound)
	}
	if run := s.Last(); run != nil && (run.Early != (syncs.EarlyEvents{}) || run.RemovesAfterFailure()) {
		b.MinFormat = max(b.GetMinFormat(), formatSafeMoves)
	}
	b.OpenEvents = encodeOpenEvents(s)
	if p := s.Preview; p != nil {
		b.Preview = previewFields.Message(p)
		b.Preview.Sealed = sealed.Preview
		b.MinFormat = max(b.GetMinFormat(), SyncFormat(&p.Spec))
	}
	if hidesIndex(s.SourceChange) {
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
	decodeOpenEvents(b.GetOpenEvents(), s)
	s.Queued = s.Queued && s.QueuedRun != 0
	if b.GetQueued() {
		s.Queue() // older versions store no run number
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
	if hidesIndex(s.SourceChange) {
		s.Index = s.SourceChange.Index
		s.SourceChange.Index = nil
	}
	return s, nil
}

// hidesIndex reports whether the sync's file index must be hidden from older releases, by storing it in a field that
// they ignore. That is the case after the sync's source has changed, while the index still holds file versions from the
// old source.
func hidesIndex(c *plan.SourceChange) bool { return c != nil && c.Pending && c.Predecessor == "" }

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

// decodeOpenEvents decodes s.OpenEvents from b. The sync's runs must already be decoded.
func decodeOpenEvents(b *recordpb.SyncOpenEvents, s *syncs.State) {
	if b == nil {
		s.AssumeEventsOpen()
	}
	for _, series := range b.GetSeries() {
		s.OpenEvents = append(s.OpenEvents, seriesFields.Value(series))
	}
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
