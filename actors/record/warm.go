package record

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer/completion"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/locator"
	"godwit/transfer/warm"
)

// WarmPrefix is the prefix for the records of warm sets.
const WarmPrefix = "warm/"

// warmSet is a recorded set.
type warmSet struct {
	key     string
	version storage.Version
	// message has fields of later versions.
	message *recordpb.WarmState
	state   warm.State
}

// WarmSet reads a warm set. It fails with warm.not_found if there is none.
func (w *Store) WarmSet(ctx context.Context, name string) (warm.State, error) {
	found, err := w.readWarm(ctx, name)
	if err == nil && found.version == "" {
		err = noWarmSet(name)
	}
	return found.state, err
}

// ChangeWarmSet changes a warm set, which is empty if it does not exist, and returns the new
// state. Change may be called several times; its errors are returned.
func (w *Store) ChangeWarmSet(ctx context.Context, name string, change func(*warm.State) error) (warm.State, error) {
	var err error
	for range linkConflicts {
		found, readErr := w.readWarm(ctx, name)
		if readErr != nil {
			return warm.State{}, readErr
		}
		if err := change(&found.state); err != nil {
			return found.state, err
		}
		body, encodeErr := w.encodeWarm(&found)
		if encodeErr != nil {
			return warm.State{}, encodeErr
		}
		if _, err = w.WriteOnce(ctx, found.key, found.version, body); err == nil {
			return found.state, nil
		}
		if !storage.IsLost(err) {
			break
		}
	}
	return warm.State{}, StoreError(err)
}

// WarmSets returns the names of warm sets after the given one, in order.
func (w *Store) WarmSets(ctx context.Context, after string, limit int) ([]string, error) {
	if after != "" {
		after = WarmPrefix + after
	}
	keys, err := w.Records.List(ctx, WarmPrefix, after, limit)
	if err != nil {
		return nil, StoreError(err)
	}
	for i, key := range keys {
		keys[i] = IDOfKey(key)
	}
	return keys, nil
}

// DeleteWarmSet deletes a warm set and returns its last state.
func (w *Store) DeleteWarmSet(ctx context.Context, name string) (warm.State, error) {
	var err error
	for range linkConflicts {
		found, readErr := w.readWarm(ctx, name)
		if readErr != nil {
			return warm.State{}, readErr
		}
		if found.version == "" {
			return warm.State{}, noWarmSet(name)
		}
		if err = w.Records.Delete(ctx, found.key, found.version); err == nil {
			return found.state, nil
		}
		if storage.KindOf(err) != storage.ErrMismatch {
			break
		}
	}
	return warm.State{}, StoreError(err)
}

func noWarmSet(name string) *errcode.Error {
	return &errcode.Error{Code: errcode.WarmNotFound, Op: "find warm set", Subject: name, Message: "there is no warm set of this name"}
}

func (w *Store) readWarm(ctx context.Context, name string) (warmSet, error) {
	found := warmSet{key: WarmPrefix + name, message: &recordpb.WarmState{}}
	rec, err := w.Records.Get(ctx, found.key)
	switch {
	case storage.KindOf(err) == storage.ErrNotFound:
		return found, nil
	case err != nil:
		return found, StoreError(err)
	}
	found.version = rec.Version
	var outer recordpb.WarmSet
	if err := proto.Unmarshal(rec.Body, &outer); err != nil {
		return found, fmt.Errorf("the record %q is not readable: %w", found.key, err)
	}
	plain, err := w.Sealer.Open(found.key, outer.GetSealed())
	if err != nil {
		return found, err
	}
	if err := unmarshalTemplate(plain, found.message); err != nil {
		return found, fmt.Errorf("the record %q is not readable: %w", found.key, err)
	}
	found.state = decodeWarm(found.message)
	found.state.Spec.Name = name
	return found, nil
}

func (w *Store) encodeWarm(s *warmSet) ([]byte, error) {
	encodeWarm(s.message, &s.state)
	plain, err := marshalTemplate(s.message, s.message.GetDownload(), s.message.GetTask().GetTemplate())
	if err != nil {
		return nil, fmt.Errorf("encode record %s: %w", s.key, err)
	}
	outer := &recordpb.WarmSet{WriteId: newWriteID()}
	if outer.Sealed, err = w.Sealer.Seal(s.key, plain); err != nil {
		return nil, fmt.Errorf("seal record %s: %w", s.key, err)
	}
	body, err := proto.Marshal(outer)
	if err == nil && len(body) > storage.MaxRecordSize {
		return nil, &errcode.Error{Code: errcode.TooLarge, Op: "write warm set", Message: "its URLs are longer than a record can hold; use fewer items"}
	}
	return body, err
}

func encodeWarm(m *recordpb.WarmState, s *warm.State) {
	m.Download, m.DownloadSecret = encodeSpec(m.Download, &s.Spec.Download), secretOfSpec(&s.Spec.Download)
	m.List, m.Group, m.Task = s.Spec.List, &recordpb.CompletionGroup{}, nil
	EncodePublicCompletion(m.Group, &completion.State{Spec: s.Spec.Group})
	if s.Spec.Group.Task != nil {
		m.Task = encodeTaskSpec(s.Spec.Group.Task)
	}
	m.EveryMs, m.Cron = s.Spec.Every.Milliseconds(), s.Spec.Cron
	m.MaxItems, m.MaxBytes, m.Keep = int32(s.Spec.MaxItems), s.Spec.MaxBytes, int32(s.Spec.Keep)
	m.Run, m.Running, m.Fetching, m.LeftOut, m.Error = s.Run, s.Running, s.Fetching, int32(s.Omitted), EncodeError(s.Err)
	m.Created, m.Started, m.Ended = Timestamp(s.Created), Timestamp(s.Started), Timestamp(s.Ended)
	m.ListWarnings = s.ListWarnings
	m.Succeeded, m.Next = Timestamp(s.Succeeded), Timestamp(s.Next)
	m.Items = make([]*recordpb.WarmItem, len(s.Items))
	for i := range s.Items {
		item := &s.Items[i]
		out := &recordpb.WarmItem{
			Url: item.URL, Name: item.Name, Checksum: item.Checksum, Outcome: string(item.Outcome), Error: EncodeError(item.Err), Transfer: item.Transfer,
		}
		for _, v := range item.Versions {
			out.Versions = append(out.Versions, encodeWarmVersion(&v))
		}
		m.Items[i] = out
	}
}

func decodeWarm(m *recordpb.WarmState) warm.State {
	s := warm.State{
		Spec: warm.Spec{
			Download: decodeSpec(m.GetDownload(), m.GetDownloadSecret()), List: m.GetList(), Group: DecodePublicCompletion(m.GetGroup()).Spec,
			Every: time.Duration(m.GetEveryMs()) * time.Millisecond, Cron: m.GetCron(),
			MaxItems: int(m.GetMaxItems()), MaxBytes: m.GetMaxBytes(), Keep: int(m.GetKeep()),
		},
		Run: m.GetRun(), Running: m.GetRunning(), Fetching: m.GetFetching(), Omitted: int(m.GetLeftOut()), Err: DecodeError(m.GetError()),
		Created: FromTimestamp(m.GetCreated()), Started: FromTimestamp(m.GetStarted()), Ended: FromTimestamp(m.GetEnded()),
		Succeeded: FromTimestamp(m.GetSucceeded()), Next: FromTimestamp(m.GetNext()), ListWarnings: m.GetListWarnings(),
	}
	if s.Spec.Group.Task = nil; m.GetTask() != nil {
		s.Spec.Group.Task = decodeTaskSpec(m.GetTask())
	}
	for _, in := range m.GetItems() {
		item := warm.Item{
			ListEntry: warm.ListEntry{URL: in.GetUrl(), Name: in.GetName(), Checksum: in.GetChecksum()},
			Outcome:   warm.Outcome(in.GetOutcome()), Err: DecodeError(in.GetError()), Transfer: in.GetTransfer(),
		}
		for _, v := range in.GetVersions() {
			item.Versions = append(item.Versions, decodeWarmVersion(v))
		}
		s.Items = append(s.Items, item)
	}
	return s
}

func encodeWarmVersion(v *warm.Version) *recordpb.WarmVersion {
	m := &recordpb.WarmVersion{
		Destination: locator.Literal(v.Destination), Size: v.Size, Checksum: v.Checksum, Stored: v.Stored, Time: Timestamp(v.Time),
		Etag: v.Validator.ETag, LastModified: v.Validator.LastModified, Date: Timestamp(v.Validator.Date),
		Encoding: v.Validator.Encoding, Resource: v.Validator.Resource, Requested: v.Requested, Warning: EncodeError(v.Warning),
	}
	if v.HasCRC64 {
		m.Crc64 = new(v.CRC64)
	}
	return m
}

func decodeWarmVersion(m *recordpb.WarmVersion) warm.Version {
	return warm.Version{
		Destination: locator.FromLiteral(m.GetDestination()), Size: m.GetSize(), Checksum: m.GetChecksum(), Stored: m.GetStored(), Time: FromTimestamp(m.GetTime()),
		Validator: content.Validator{
			ETag: m.GetEtag(), LastModified: m.GetLastModified(), Date: FromTimestamp(m.GetDate()), Encoding: m.GetEncoding(), Resource: m.GetResource(),
		},
		CRC64: m.GetCrc64(), HasCRC64: m.Crc64 != nil, Requested: m.GetRequested(), Warning: DecodeError(m.GetWarning()),
	}
}

// SameWarmSet reports whether two specs ask for the same. A webhook without a secret stands for
// one with any.
func SameWarmSet(a, b *warm.Spec) bool {
	x, y := &recordpb.WarmState{}, &recordpb.WarmState{}
	plain := [2]warm.Spec{*a, *b}
	for i := range plain {
		plain[i].Group.Task = nil
	}
	encodeWarm(x, &warm.State{Spec: plain[0]})
	encodeWarm(y, &warm.State{Spec: plain[1]})
	return proto.Equal(x, y) && sameTask(a.Group.Task, b.Group.Task)
}
