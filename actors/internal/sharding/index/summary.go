package index

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"time"
	"unique"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// summaryFormat must be raised when the entry of an ended transfer gets another field for which
// earlier records have a value. Records with older summaries are then read once more.
const summaryFormat = 3

// Summary has the data that a node needs about one version of a record that has ended and has no
// work left.
type Summary struct {
	At record.Address
	// Entry is the entry of a transfer, nil for a completion group or a task.
	Entry *Entry
	// Unverified means that the store's listing has no versions, so the record may have changed
	// since the summary was written.
	Unverified bool
	// version is the hash of the record's version; finished is in nanoseconds since 1970.
	version  uint64
	finished int64
}

// TransferSummary returns the summary of a transfer. The entry must not change any more.
func TransferSummary(e *Entry, v storage.Version) Summary {
	return Summary{
		At:       record.Address{Kind: record.KindTransfer, ID: e.ID},
		Entry:    e,
		version:  hashOf(v),
		finished: e.finished,
	}
}

// EntitySummary returns the summary of a completion group or a task.
func EntitySummary(at record.Address, finished time.Time, v storage.Version) Summary {
	return Summary{At: at, version: hashOf(v), finished: nanoseconds(finished)}
}

func hashOf(v storage.Version) uint64 { return xxhash.Sum64String(string(v)) }

// Finished returns when the subject of the record ended.
func (s *Summary) Finished() time.Time { return timeOf(s.finished) }

// Contents describes a shard's records in the store.
type Contents struct {
	// Keys has the keys of the records that must be read, and Ended has the summaries of all other
	// records.
	Keys  []string
	Ended []Summary
	// outdated means that the store also has summaries of records that have since changed or been
	// deleted.
	outdated bool
}

// contentsOf compares the listing of a shard with its stored summaries. A summary is used in place
// of a record only if it matches the listed version, so a writer can change a record without
// updating its summary. If the store lists no versions, only summaries of completed transfers are
// used, and they are marked as Unverified.
func contentsOf(listed []storage.Listed, stored map[record.Address]Summary) (c Contents) {
	for _, l := range listed {
		s, ok := stored[record.AddressOf(l.Key)]
		s.Unverified = l.Version == "" && s.Entry != nil && s.Entry.Phase() == transfer.PhaseCompleted
		if ok && (s.Unverified || s.version == hashOf(l.Version)) {
			c.Ended = append(c.Ended, s)
		} else {
			c.Keys = append(c.Keys, l.Key)
		}
	}
	c.outdated = len(c.Ended) < len(stored)
	return c
}

func (s *Summary) encode() *recordpb.EndedRecord {
	m := &recordpb.EndedRecord{Kind: string(s.At.Kind), Id: s.At.ID, Version: s.version, Finished: s.finished}
	if e := s.Entry; e != nil {
		c := e.common.Value()
		m.Status = c.Status
		m.Direction = string(c.Direction)
		m.Priority = string(c.priority)
		m.Host = c.host
		m.TransferKind = string(c.listedKind)
		m.Group = c.group
		m.CompletionGroup = c.completionGroup
		m.TakenFrom = c.takenFrom
		m.Attention = string(c.attention)
		m.Labels = c.labels
		m.Created = e.created
		m.Size = e.size
		m.Destination = e.Destination
		m.Urls = e.urls
		m.Acknowledged = e.acknowledged
		m.Joined = e.Joined
	}
	return m
}

func decodeSummary(m *recordpb.EndedRecord) Summary {
	s := Summary{
		At:       record.Address{Kind: record.Kind(m.GetKind()), ID: m.GetId()},
		version:  m.GetVersion(),
		finished: m.GetFinished(),
	}
	if s.At.Kind == record.KindTransfer {
		s.Entry = &Entry{
			ID: m.GetId(),
			common: unique.Make(common{
				Kind:            kindOf(m.GetId(), m.GetStatus(), request.Direction(m.GetDirection()), m.GetCompletionGroup()),
				priority:        request.Priority(m.GetPriority()),
				host:            m.GetHost(),
				listedKind:      request.Kind(m.GetTransferKind()),
				group:           m.GetGroup(),
				completionGroup: m.GetCompletionGroup(),
				takenFrom:       m.GetTakenFrom(),
				attention:       errcode.Code(m.GetAttention()),
				labels:          m.GetLabels(),
			}),
			created:      m.GetCreated(),
			finished:     m.GetFinished(),
			size:         m.GetSize(),
			Destination:  m.GetDestination(),
			urls:         m.GetUrls(),
			acknowledged: m.GetAcknowledged(),
			Joined:       m.GetJoined(),
		}
	}
	return s
}

// compressSummaries encodes the summaries of a shard, as many as fit into limit bytes.
func compressSummaries(w *flate.Writer, summaries []Summary, limit int) ([]byte, error) {
	m := &recordpb.EndedShard{Format: summaryFormat}
	for i := range summaries {
		m.Records = append(m.Records, summaries[i].encode())
	}
	for {
		plain, err := proto.Marshal(m)
		if err != nil {
			return nil, fmt.Errorf("encode summaries: %w", err)
		}
		var out bytes.Buffer
		w.Reset(&out)
		_, _ = w.Write(plain) // a buffer does not fail
		_ = w.Close()
		if out.Len() <= limit {
			return out.Bytes(), nil
		}
		m.Records = m.Records[:len(m.Records)*limit/out.Len()*9/10]
	}
}

// decompressSummaries is the inverse of compressSummaries. It returns nil for invalid data.
func decompressSummaries(data []byte) map[record.Address]Summary {
	plain, err := io.ReadAll(flate.NewReader(bytes.NewReader(data)))
	var m recordpb.EndedShard
	if err != nil || proto.Unmarshal(plain, &m) != nil || m.GetFormat() != summaryFormat {
		return nil
	}
	out := make(map[record.Address]Summary, len(m.GetRecords()))
	for _, r := range m.GetRecords() {
		if s := decodeSummary(r); s.Entry == nil || s.Entry.Terminal() {
			out[s.At] = s
		}
	}
	return out
}
