package api

import (
	"context"
	"errors"
	"slices"
	"strings"

	"godwit/node/api/audit"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
)

func (s syncService) UpdateSync(ctx context.Context, req *pb.UpdateSyncRequest) (*pb.Sync, error) {
	if req.GetSync() == nil {
		return nil, translate.Missing("sync")
	}
	audit.From(ctx).AddDetail("changed", strings.Join(req.GetUpdateMask().GetPaths(), ","))
	var secret string
	res, err := syncKind.call(ctx, req.GetSync().GetName(), func(ctx context.Context, name string) (*syncs.State, error) {
		return s.Syncs.Update(ctx, name, func(old *plan.Spec) (*plan.Spec, error) {
			spec, err := s.updated(ctx, old, req)
			if err == nil && needsSecret(req) {
				secret = s.signWebhook(ctx, old, spec)
			}
			return spec, err
		})
	})
	if e, ok := errors.AsType[*errcode.Error](err); ok && !strings.HasPrefix(e.Field, "sync.") && e.Field != "updateMask" {
		err = translate.SyncField(e)
	}
	if err != nil {
		return nil, err
	}
	if hook := res.GetWebhook(); hook != nil {
		hook.Secret = secret
	}
	return res, nil
}

// updated applies an update to the old settings. The result must pass the same checks as a new sync.
func (s syncService) updated(ctx context.Context, old *plan.Spec, req *pb.UpdateSyncRequest) (*plan.Spec, error) {
	// Only an embedded node allows changing the proxy variables. On a shared service, another user could steal the
	// stored credentials by setting a proxy.
	if slices.Equal(req.GetUpdateMask().GetPaths(), []string{"proxy_variables"}) && s.NoService {
		return translate.WithProxyVariables(old, req.GetSync().GetTemplate().GetNetwork())
	}
	values := translate.WithFoldersOf(old, req.GetSync())
	if e := s.resolveSync(ctx, values); e != nil {
		return nil, e
	}
	spec, e := s.names.UpdateSyncSpec(old, values, req.GetUpdateMask().GetPaths())
	if e != nil {
		return nil, e
	}
	source := spec.Template.Source.URL()
	if old.RemoveSource { // already accepted as a move, possibly from a symlinked folder
		source += "."
	}
	return &spec, syncio.CheckNewSync(ctx, s.Places(ctx), &spec, source)
}

func needsSecret(req *pb.UpdateSyncRequest) bool {
	hook := req.GetSync().GetWebhook()
	return hook != nil && hook.GetSecret() == "" && slices.Contains(req.GetUpdateMask().GetPaths(), "webhook")
}

// signWebhook copies the old webhook's secret to the new one. If there is none, it generates and returns a secret.
func (s syncService) signWebhook(ctx context.Context, old, spec *plan.Spec) (generated string) {
	if old.Task != nil && old.Task.Secret != "" {
		spec.Task.Secret = old.Task.Secret
		return ""
	}
	spec.Task.Secret = s.webhookSecret(ctx, spec.Name)
	return spec.Task.Secret
}
