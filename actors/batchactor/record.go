package batchactor

import (
	"slices"
	"strings"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs/batch"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
	"godwit/transfer/chars"
)

// decodeRecord decodes the body of a record or a create request. On error, the result has no Spec.
func decodeRecord(at record.Address, m *recordpb.Batch, sealer record.Sealer) (batch.Record, error) {
	spec, err := record.OpenSync(m.GetSealed(), at.Key(), sealer)
	if err != nil {
		return batch.Record{}, err
	}
	finished, err := pages.EntriesOf(m.GetFinished())
	if err != nil {
		return batch.Record{}, err
	}
	r := batch.Record{
		ID:        at.ID,
		Spec:      spec,
		Sealed:    m.GetSealed(),
		Run:       m.GetRun(),
		Plan:      pages.RefOf(m.GetPlan()),
		Deletes:   m.GetDeletes(),
		Created:   record.FromTimestamp(m.GetCreated()),
		Paused:    m.GetPaused(),
		Canceled:  m.GetCanceled(),
		Finished:  finished,
		Transfers: slices.Clone(m.GetTransfers()),
		Err:       record.DecodeError(m.GetError()),
	}
	if m.GetResult() != nil {
		r.Result = new(pages.RefOf(m.GetResult()))
	}
	return r, nil
}

// updateRecord copies the batch's mutable fields into m.
func updateRecord(m *recordpb.Batch, r *batch.Record) {
	m.Sealed = r.Sealed
	m.Created = record.Timestamp(r.Created)
	m.Paused = r.Paused
	m.Canceled = r.Canceled
	m.Transfers = r.Transfers
	m.Result = encodeResult(r.Result)
	m.Error = record.EncodeError(r.Err)
	m.Finished = nil
	if len(r.Finished) > 0 {
		byPath := func(a, b plan.Entry) int { return strings.Compare(a.Path, b.Path) }
		m.Finished = pages.EntriesProto(slices.SortedFunc(slices.Values(r.Finished), byPath))
	}
}

func encodeStatus(s batch.Status) *recordpb.BatchStatus {
	return &recordpb.BatchStatus{
		Counts:      pages.CountsProto(s.Counts),
		InFlight:    s.InFlight,
		Current:     chars.EscapeInvalid(s.Current),
		Reason:      chars.EscapeInvalid(s.Reason),
		Paused:      s.Paused,
		Failing:     s.Failing,
		Waited:      s.Delayed,
		Transferred: s.Transferred,
		Result:      encodeResult(s.Result),
		Error:       record.EncodeError(s.Err),
	}
}

func encodeResult(page *plan.PageRef) *recordpb.PageRef {
	if page == nil {
		return nil
	}
	return pages.RefProto(*page)
}
