package syncactor

import (
	"context"

	"godwit/actors/internal/entity"
	"godwit/actors/internal/message"
	"godwit/actors/record"
	"godwit/internal/retry"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/errcode"
	"godwit/transfer/syncs"
)

// sourceChange returns the change that new settings need, nil if the index fits their source.
func (l *syncLogic) sourceChange(call *recordpb.SyncCall, spec *syncs.Spec) (*syncs.SourceChange, *errcode.Error) {
	s, takeover := l.state, record.DecodeSourceChange(call.GetTakeover())
	switch {
	case takeover == nil && spec.SameEnds(&s.Spec):
		return nil, nil
	case s.SourceChange != nil && s.SourceChange.Predecessor != "": // the request is repeated
		return nil, nil
	case takeover == nil:
		return s.NextSourceChange(), nil
	case len(s.Index) > 0 || s.Active() != nil:
		return nil, l.refuse(errcode.State, "another command has started this sync meanwhile; try again")
	}
	return takeover, nil
}

// endSourceStep records the result of a sourceJob. A change is replaced and never modified, because
// workers share it.
func (l *syncLogic) endSourceStep(end *runEnd) {
	change := *l.state.SourceChange
	if end == nil {
		change.Predecessor = ""
		l.state.SourceChange = &change
		return
	}
	l.state.Index = end.index
	l.state.SourceChange = change.Applied(end.files)
}

// endSourceChange is called after a successful run. If that run was able to delete, no file of another
// source is left.
func (l *syncLogic) endSourceChange() {
	if l.state.Spec.Delete != "" && !l.state.SourceChange.Settling() {
		l.state.SourceChange = nil
	}
}

// changeSource rewrites the index and returns it. When that has been recorded, it removes the
// predecessor and returns nil.
func (w *syncWorker) changeSource(ctx context.Context) *runEnd {
	change := w.state.SourceChange
	if change.Pending {
		w.cfg.Transfers.RemoveAll(ctx, syncs.TransferPrefix(w.state.Spec.Name)) // they have parts of the other source's files
		index, files := w.forgetSource(ctx, change, 0)
		return &runEnd{index: index, files: files}
	}
	at := record.Address{Kind: record.KindSync, ID: change.Predecessor}
	for {
		err := entity.Ask(ctx, w.cfg.Cluster, at, message.OpDelete, &recordpb.SyncCall{}, nil)
		if err == nil || errcode.Has(err, errcode.SyncNotFound) {
			return nil
		}
		if failure := record.AsError(err); !failure.Code.Retryable() || retry.Sleep(ctx, entity.RetryInterval) != nil {
			w.warn(ctx, "the sync of the earlier source was not removed", failure)
			return nil
		}
	}
}

// forgetSource writes the index of a change without the versions of its source, as pages of a run, and
// counts its files. Files whose pages cannot be read do not belong to the sync afterwards.
func (w *syncWorker) forgetSource(ctx context.Context, change *syncs.SourceChange, run int64) (index syncs.Table, files int64) {
	prefix, old := w.prefix, w.state.Index
	if change.Predecessor != "" {
		prefix = pages.Prefix(change.Predecessor, change.Created)
		old = change.Index
	}
	const problem = "a part of the index of the earlier source is lost"
	lost := func(err error) { w.warn(ctx, problem, record.StoreError(err)) }
	w.warn(ctx, problem, w.usePages(ctx, func() error {
		index, files = nil, 0
		for entries, err := range pages.Open(w.cfg.Pages, prefix).Index(ctx, old, "", lost) {
			if err != nil {
				return err
			}
			own := syncs.ForgetSource(entries)
			ref, err := w.pages.Put(ctx, run, own)
			if err != nil {
				return err
			}
			longer, err := w.pages.Append(ctx, run, index, ref)
			if err != nil {
				return err
			}
			index = longer
			files += int64(len(own))
		}
		return nil
	}))
	return index, files
}
