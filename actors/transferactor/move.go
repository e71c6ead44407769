package transferactor

import (
	"cmp"
	"context"
	"errors"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/storage/backend"
	"godwit/storage/filecopy"
	"godwit/storage/filemove"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file implements the effects for a move, which is a transfer that removes its source.

func (t *transferActor) prepareMove(ctx actor.Context, e transfer.PrepareMove) {
	spec := &t.state.Spec
	src, dst, err := t.cfg.Stores.Files(spec)
	target := filecopy.Target{Backend: dst.Backend, At: dst.At}
	target.Token = t.state.Nonce
	target.Replace = spec.Replaces()
	target.Header = objectHeader(spec)
	adopts := spec.IfExists == request.IfExistsFail
	sums := spec.Checksums()
	renames := t.state.TriesRename() && !e.MustCopy
	probe := new(filemove.Probe)
	t.io.moveProbe = probe
	newer := t.newerCheck()
	ifStable := t.stabilityCheck(src)
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if err == nil {
			err = newer.move(c, src, renames)
		}
		if err == nil {
			err = probe.CheckDistinct(c, src, target)
		}
		var proof *filemove.Proof
		if err == nil && adopts {
			proof, err = filemove.FindCopy(c, src, dst, sums...)
		}
		if err != nil {
			return newer.yielded(err, transfer.MovePrepared{Err: backend.AsError(err)})
		}
		if proof == nil && renames {
			return ifStable(c, planRename(c, src, dst, target.Replace, sums))
		}
		if proof == nil {
			return ifStable(c, transfer.MovePrepared{})
		}
		return ifStable(c, transfer.CopyFound{
			Validator: proof.Source.Validator,
			Size:      proof.Source.Size,
			CRC64:     proof.CRC64,
			NoCRC64:   !proof.HasCRC64,
			ETag:      proof.Copy.ETag,
			Token:     proof.Copy.Token,
		})
	})
}

func (t *transferActor) removeSource(ctx actor.Context, e transfer.RemoveSource) {
	if t.state.Renames {
		t.renameSource(ctx, e)
		return
	}
	src, dst, err := t.cfg.Stores.Files(&t.state.Spec)
	copied := filemove.Copied{
		File:     src,
		Version:  t.state.CopiedVersion(),
		CRC64:    t.state.CRC64,
		HasCRC64: t.state.HasCRC64,
		Copy:     dst,
	}
	copied.Fresh = !e.Check && !e.Found
	copied.Verified = e.Verified
	etag := content.BareTag(t.state.Gen.Stored)
	mayCompareTag := e.Check && etag != "" && dst.At.Scheme().IsStore()
	if copied.Fresh || mayCompareTag {
		copied.Written = &content.Version{Size: t.state.Size(), ETag: etag}
	}
	mayBeMixed := copied.Fresh && t.state.MayMixVersions()
	checkAttributes := t.attributeCheck()
	keepsTime := t.state.Spec.RemoteTime || t.state.Spec.Destination.Scheme().ServesFiles()
	setsTime := keepsTime && !e.Found
	probe := t.io.moveProbe
	t.runWork(ctx, func(c context.Context) transfer.Event {
		if err == nil && copied.Fresh {
			err = filemove.Prove(c, copied)
		}
		var warning *errcode.Error
		if err == nil {
			warning, err = checkAttributes(c, src, dst)
		}
		if err == nil && warning == nil && setsTime {
			warning = copied.TimeWarning(c)
		}
		if err == nil && e.Check {
			err = filemove.Resume(c, copied)
		} else if err == nil {
			err = filemove.RemoveDuplicate(c, copied, e.Existed)
		}
		if mayBeMixed && errcode.Has(err, errcode.SourceChanged) {
			err = cmp.Or(filemove.DiscardMixed(c, copied), err)
		}
		if err == nil {
			return transfer.SourceRemoved{Warning: probe.Warn(warning)}
		}
		return transfer.SourceRemoved{
			Err:      probe.Warn(backend.AsError(err)),
			Outdated: errcode.Has(err, errcode.SourceChanged) || errors.Is(err, filemove.ErrCopyLost) || errors.Is(err, filemove.ErrDamaged),
		}
	})
}
