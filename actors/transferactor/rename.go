package transferactor

import (
	"context"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/storage/backend"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// planRename checks whether a move within one store or server can be done by renaming the file, and returns the result
// of the PrepareMove effect. It is called when the destination is not already a copy of the source.
func planRename(ctx context.Context, src, dst filemove.File, replace bool, sums []content.Checksum) transfer.Event {
	source, err := filemove.PlanRename(ctx, src, dst, replace, sums...)
	switch {
	case err != nil:
		return transfer.MovePrepared{Err: backend.AsError(err)}
	case source == nil:
		return transfer.MovePrepared{}
	}
	return transfer.RenamePlanned{Validator: source.Validator, Size: source.Size}
}

// renameSource executes RemoveSource for a move that is done by renaming.
func (t *transferActor) renameSource(ctx actor.Context, e transfer.RemoveSource) {
	src, dst, err := t.cfg.Stores.Files(&t.state.Spec)
	planned := t.state.CopiedVersion()
	replace := t.state.Spec.Replaces()
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if err != nil {
			return renameEnded(err)
		}
		if !e.Check {
			if err := rename(c, src, dst, replace); !errcode.Has(err, errcode.NotRenamed) {
				return renameEnded(err)
			}
		}
		renamed, err := filemove.IsRenamed(c, src, dst, planned)
		if err == nil && !renamed {
			return transfer.NotRenamed{Refused: !e.Check}
		}
		return renameEnded(err)
	})
}

func rename(ctx context.Context, src, dst filemove.File, replace bool) error {
	if err := filemove.CloneParents(ctx, src, dst); err != nil {
		return err
	}
	return filemove.Rename(ctx, src, dst, replace)
}

func renameEnded(err error) transfer.Event {
	if err == nil {
		return transfer.SourceRemoved{}
	}
	return transfer.SourceRemoved{Err: backend.AsError(err), Outdated: errcode.Has(err, errcode.SourceChanged)}
}
