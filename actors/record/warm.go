package record

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	"godwit/internal/panics"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/warm"
)

// WarmPrefix is the key prefix for warm set records.
const WarmPrefix = "warm/"

// WarmSet reads a warm set. It fails with warm.not_found if the set does not exist, or with an [Unreadable] error.
func (w *Store) WarmSet(ctx context.Context, name string) (warm.State, error) {
	at := Address{KindWarm, name}
	rec, err := w.Records.Get(ctx, at.Key())
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return warm.State{}, warm.NotFound(name)
	case LacksBody(err):
		return warm.State{}, Unreadable(at, err)
	case err != nil:
		return warm.State{}, backend.StoreError(err)
	}
	var body recordpb.WarmSet
	if proto.Unmarshal(rec.Body, &body) != nil {
		return warm.State{}, Unreadable(at, errors.New("cannot decode record body"))
	}
	state, err := OpenWarmSet(&body, name, &recordpb.WarmState{}, w.Sealer)
	if err != nil {
		return state, Unreadable(at, err)
	}
	return state, nil
}

// WarmSets returns the qualified names of a namespace's warm sets in order, starting after the given name.
func (w *Store) WarmSets(ctx context.Context, ns, after string, limit int) ([]string, error) {
	return w.namesIn(ctx, WarmPrefix, ns, after, limit)
}

// ListWarmKeys starts listing the keys of all warm sets in the background. The returned function waits for the listing
// and returns the keys that belong to a shard. The keys are incomplete only if ctx is done.
func (w *Store) ListWarmKeys(ctx context.Context) func(shard int) []string {
	byShard := map[int][]string{}
	done := make(chan struct{})
	panics.Go(ctx, func() {
		defer close(done)
		for after := ""; ; {
			keys, err := w.List(ctx, WarmPrefix, after)
			for _, key := range keys {
				n := ShardOf(IDOfKey(key))
				byShard[n] = append(byShard[n], key)
				after = key
			}
			if err != nil || len(keys) < ListPage {
				return
			}
		}
	})
	return func(shard int) []string {
		<-done
		return byShard[shard]
	}
}

// OpenWarmSet decodes a warm set. It also fills in the given message with the decoded record, including any unknown
// fields.
func OpenWarmSet(body *recordpb.WarmSet, name string, into *recordpb.WarmState, sealer Sealer) (warm.State, error) {
	plain, err := sealer.Open(WarmPrefix+name, body.GetSealed())
	if err != nil {
		return warm.State{}, err
	}
	into.Reset()
	if err := proto.Unmarshal(upgrade.Sealed(plain), into); err != nil {
		return warm.State{}, ErrLaterFormat // decryption succeeded, so it is not corrupt
	}
	state := decodeWarm(into)
	state.Spec.Name = name
	upgrade.WarmSet(&state)
	return state, nil
}

// SealWarmSet encodes a warm set. It updates m in place, preserving its unknown fields.
func SealWarmSet(s *warm.State, m *recordpb.WarmState, sealer Sealer) (*recordpb.WarmSet, error) {
	encodeWarm(m, s)
	plain, err := proto.MarshalOptions{}.MarshalAppend([]byte(upgrade.WarmSetPrefix), m)
	if err != nil {
		return nil, fmt.Errorf("encode warm set %s: %w", s.Spec.Name, err)
	}
	sealed, err := sealer.Seal(WarmPrefix+s.Spec.Name, plain)
	return &recordpb.WarmSet{WriteId: newWriteID(), Sealed: sealed}, err
}

// SealWarmSetChange encodes a warm set's new settings, together with a secret to use if its webhook has none.
func SealWarmSetChange(spec warm.Spec, secret string, sealer Sealer) (*recordpb.WarmSetChange, error) {
	settings, err := SealWarmSet(&warm.State{Spec: spec}, &recordpb.WarmState{}, sealer)
	if err != nil {
		return nil, err
	}
	sealed, err := sealer.Seal(WarmPrefix+spec.Name, []byte(secret))
	return &recordpb.WarmSetChange{Settings: settings, SealedSecret: sealed}, err
}

// OpenWarmSetChange is the inverse of SealWarmSetChange.
func OpenWarmSetChange(c *recordpb.WarmSetChange, name string, sealer Sealer) (spec warm.Spec, secret string, err error) {
	state, err := OpenWarmSet(c.GetSettings(), name, &recordpb.WarmState{}, sealer)
	if err != nil {
		return spec, "", err
	}
	plain, err := sealer.Open(WarmPrefix+name, c.GetSealedSecret())
	return state.Spec, string(plain), err
}

func encodeWarm(m *recordpb.WarmState, s *warm.State) {
	warmFields.Encode(m, s)
	m.Download = encodeSpec(m.Download, &s.Spec.Download)
	m.DownloadSecret = secretOfSpec(&s.Spec.Download)
	m.Group = &recordpb.CompletionGroup{}
	m.Task = nil
	EncodePublicCompletion(m.Group, &completion.State{Spec: s.Spec.Group})
	if s.Spec.Group.Task != nil {
		m.Task = encodeTaskSpec(s.Spec.Group.Task)
	}
}

func decodeWarm(m *recordpb.WarmState) warm.State {
	s := warmFields.Value(m)
	s.Spec.Download = decodeSpec(m.GetDownload(), m.GetDownloadSecret())
	s.Spec.Group = DecodePublicCompletion(m.GetGroup()).Spec
	s.Spec.Group.Task = nil
	if m.GetTask() != nil {
		s.Spec.Group.Task = decodeTaskSpec(m.GetTask())
	}
	return s
}

func encodeWarmVersion(v warm.Version) *recordpb.WarmVersion {
	m := &recordpb.WarmVersion{
		Destination:  encodeURL(v.Destination),
		Size:         v.Size,
		Checksum:     v.Checksum,
		Stored:       encodeString(v.Stored),
		Time:         Timestamp(v.Time),
		Etag:         encodeString(v.Validator.ETag),
		LastModified: encodeString(v.Validator.LastModified),
		Date:         Timestamp(v.Validator.Date),
		Encoding:     encodeString(v.Validator.Encoding),
		Resource:     encodeString(v.Validator.Resource),
		Requested:    v.Requested,
		Warning:      EncodeError(v.Warning),
	}
	if v.HasCRC64 {
		m.Crc64 = new(v.CRC64)
	}
	return m
}

func decodeWarmVersion(m *recordpb.WarmVersion) warm.Version {
	return warm.Version{
		Destination: decodeURL(m.GetDestination()),
		Size:        m.GetSize(),
		Checksum:    m.GetChecksum(),
		Stored:      decodeString(m.GetStored()),
		Time:        FromTimestamp(m.GetTime()),
		Validator: content.Validator{
			ETag:         decodeString(m.GetEtag()),
			LastModified: decodeString(m.GetLastModified()),
			Date:         FromTimestamp(m.GetDate()),
			Encoding:     decodeString(m.GetEncoding()),
			Resource:     decodeString(m.GetResource()),
		},
		CRC64:     m.GetCrc64(),
		HasCRC64:  m.Crc64 != nil,
		Requested: m.GetRequested(),
		Warning:   DecodeError(m.GetWarning()),
	}
}

// SameWarmSet reports whether two specs are equivalent. A webhook without a secret matches a
// webhook with any secret.
func SameWarmSet(a, b *warm.Spec) bool {
	x := &recordpb.WarmState{}
	y := &recordpb.WarmState{}
	plain := [2]warm.Spec{*a, *b}
	for i := range plain {
		plain[i].Group.Task = nil
	}
	encodeWarm(x, &warm.State{Spec: plain[0]})
	encodeWarm(y, &warm.State{Spec: plain[1]})
	return proto.Equal(x, y) && sameTask(a.Group.Task, b.Group.Task)
}
