package syncactor

import (
	"context"
	"iter"

	"godwit/actors/internal/base/message"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// CreateBound is like [Requests.Create] with run set, but limits the run to the overwrites and deletions shown in the
// given preview. The preview may come from any sync with the same folders.
func (s *Requests) CreateBound(ctx context.Context, spec *plan.Spec, replace bool, preview syncs.PreviewID) (*syncs.State, error) {
	binding, err := s.bind(ctx, spec, preview)
	if err != nil {
		return nil, err
	}
	return s.create(ctx, spec, &recordpb.SyncCall{Replace: replace, Run: true, Binding: binding})
}

// RunBound is like [Requests.Run], but limits the run to the overwrites and deletions shown in the given preview. The
// limit also applies to any unfinished run that is resumed first.
func (s *Requests) RunBound(ctx context.Context, name string, preview syncs.PreviewID) (*syncs.State, error) {
	state, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	binding, err := s.bind(ctx, &state.Spec, preview)
	if err != nil {
		return nil, err
	}
	return s.call(ctx, name, message.OpRun, &recordpb.SyncCall{Binding: binding})
}

// RunFailed is like [Requests.Run], but covers only the files that failed in the last run. If preview is not nil, the
// run is bound to it.
func (s *Requests) RunFailed(ctx context.Context, name string, dryRun bool, preview *syncs.PreviewID) (*syncs.State, error) {
	state, err := s.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	files, err := state.FailedPaths(func(run *syncs.Run) iter.Seq2[[]plan.Entry, error] {
		return s.Report(ctx, name, run.Number, []plan.Outcome{plan.Failed})
	})
	if err != nil {
		return nil, err
	}
	if preview == nil {
		return s.call(ctx, name, message.OpRun, &recordpb.SyncCall{DryRun: dryRun, Files: files, Retry: true})
	}
	binding, err := s.bind(ctx, &state.Spec, *preview)
	if err != nil {
		return nil, err
	}
	return s.call(ctx, name, message.OpRun, &recordpb.SyncCall{Files: files, Retry: true, Binding: binding})
}

// ApproveOnly is like [Requests.Approve], but no run follows.
func (s *Requests) ApproveOnly(ctx context.Context, name string, run int64) (*syncs.State, error) {
	return s.call(ctx, name, message.OpApprove, &recordpb.SyncCall{ApprovedRun: run, OnlyDeletions: true})
}

func (s *Requests) bind(ctx context.Context, spec *plan.Spec, preview syncs.PreviewID) (*recordpb.SyncBinding, error) {
	previewed, err := s.Get(ctx, preview.Sync)
	if errcode.Has(err, errcode.SyncNotFound) {
		return nil, syncs.PreviewGone(preview.Sync)
	}
	if err != nil {
		return nil, err
	}
	binding, refusal := previewed.Bind(preview.Run, spec)
	if refusal != nil {
		return nil, refusal
	}
	return record.EncodeBinding(binding), nil
}
