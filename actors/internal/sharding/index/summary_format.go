package index

import (
	"bytes"
	"compress/flate"
	"fmt"
	"io"
	"sync"
	"unique"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// summaryFormat is the format version of stored summaries. Increment it when adding a field that existing records have
// a value for. Older summaries are then discarded and rebuilt from their records.
const summaryFormat = 3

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
	if kind := record.Kind(m.GetKind()); kind != record.KindTransfer {
		return Summary{At: record.Address{Kind: kind, ID: m.GetId()}, version: m.GetVersion(), finished: m.GetFinished()}
	}
	e := &Entry{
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
		version:      m.GetVersion(),
		Destination:  m.GetDestination(),
		urls:         m.GetUrls(),
		acknowledged: m.GetAcknowledged(),
		Joined:       m.GetJoined(),
	}
	e.joinText()
	return e.summary()
}

// compressors pools *flate.Writer values, which take a megabyte each.
var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

// compressSummaries encodes and compresses as many of a shard's summaries as fit in limit bytes. If outlined is set, it
// appends their outline.
func compressSummaries(summaries []Summary, limit int, outlined bool) ([]byte, error) {
	w, _ := compressors.Get().(*flate.Writer)
	defer compressors.Put(w)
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
		_, _ = w.Write(plain) // writing to a bytes.Buffer cannot fail
		_ = w.Close()
		data := out.Bytes()
		if outlined {
			data, err = appendOutline(data, summaries[:len(m.Records)])
		}
		if err != nil || len(data) <= limit {
			return data, err
		}
		m.Records = m.Records[:len(m.Records)*limit/len(data)*9/10]
	}
}

// decompressSummaries is the inverse of compressSummaries. It returns nil for invalid data.
func decompressSummaries(data []byte) []Summary {
	plain, err := io.ReadAll(flate.NewReader(bytes.NewReader(data)))
	var m recordpb.EndedShard
	if err != nil || proto.Unmarshal(plain, &m) != nil || m.GetFormat() != summaryFormat {
		return nil
	}
	out := make([]Summary, 0, len(m.GetRecords()))
	for _, r := range m.GetRecords() {
		if s := decodeSummary(r); s.Entry == nil || s.Entry.Terminal() {
			out = append(out, s)
		}
	}
	return out
}
