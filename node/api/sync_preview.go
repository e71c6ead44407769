package api

import (
	"context"

	"godwit/internal/caller"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
)

// This file dispatches create and run requests, depending on whether they refer to a preview.

func (s syncService) create(ctx context.Context, spec *plan.Spec, req *pb.CreateSyncRequest) (*syncs.State, error) {
	if req.GetPreview() == nil {
		return s.Syncs.Create(ctx, spec, req.GetReplace(), req.GetRun())
	}
	preview, e := previewOf(ctx, req.GetPreview(), req.GetRun() && !spec.DryRun)
	if e != nil {
		return nil, e
	}
	return s.Syncs.CreateBound(ctx, spec, req.GetReplace(), preview)
}

func (s syncService) run(ctx context.Context, name string, req *pb.RunSyncRequest) (*syncs.State, error) {
	selectsFiles := req.GetFailed() || len(req.GetFiles()) > 0
	previews := req.GetDryRun() || req.GetPreview() != nil
	hasOptions := selectsFiles || previews
	switch {
	case req.GetKeepOrder() && hasOptions:
		return nil, errcode.Invalid(errcode.Field, "keepOrder", "keepOrder cannot be used with other options")
	case req.GetKeepOrder():
		return s.Syncs.Repeat(ctx, name)
	case req.GetFailed() && len(req.GetFiles()) > 0:
		return nil, errcode.Invalid(errcode.Filter, "failed", "fields \"failed\" and \"files\" are mutually exclusive")
	case req.GetPreview() == nil && req.GetFailed():
		return s.Syncs.RunFailed(ctx, name, req.GetDryRun(), nil)
	case req.GetPreview() == nil:
		return s.Syncs.Run(ctx, name, req.GetDryRun(), req.GetFiles()...)
	}
	preview, e := previewOf(ctx, req.GetPreview(), !req.GetDryRun() && len(req.GetFiles()) == 0)
	if e != nil {
		return nil, e
	}
	if req.GetFailed() {
		return s.Syncs.RunFailed(ctx, name, false, &preview)
	}
	return s.Syncs.RunBound(ctx, name, preview)
}

// previewOf validates a request's reference to an earlier dry run, and returns that run's ID. whole reports whether the
// request is for a real run of all files. It is an error to refer to a preview in any other request.
func previewOf(ctx context.Context, m *pb.SyncPreview, whole bool) (syncs.PreviewID, *errcode.Error) {
	if e := plan.CheckName(m.GetName()); e != nil {
		return syncs.PreviewID{}, errcode.Invalid(e.Code, "preview.name", "%s", e.Message)
	}
	if !whole {
		return syncs.PreviewID{}, errcode.Invalid(errcode.Filter, "preview", "preview cannot be used with a dry run or a list of files")
	}
	return syncs.PreviewID{Sync: caller.Qualify(ctx, m.GetName()), Run: int64(m.GetRun())}, nil
}
