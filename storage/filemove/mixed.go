package filemove

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// DiscardMixed is called if the source of a fresh copy that was resumed turns out to have other content. If the
// source still has the size and the time that were copied, it was rewritten during the interruption, and the
// copy has parts of both versions. The copy is then removed, and the error has the cause [ErrDamaged].
//
// DiscardMixed returns nil if the copy may be a whole earlier version, or another writer's file.
func DiscardMixed(ctx context.Context, src Copied) error {
	if source, _ := src.stat(ctx, content.Regular); source == nil || src.differs(source) || !src.HasCRC64 {
		return nil
	}
	dst, now, _ := src.examineCopy(ctx)
	if dst == nil || src.Written.Compare(now) == content.Unequal {
		return nil
	}
	both := filecompare.Comparison{Need: evidence.Proof, Source: src.recorded(), Copy: dst}
	if verdict, _ := both.Run(ctx); verdict != evidence.Equal {
		return nil
	}
	return src.discardDamaged(ctx, now)
}
