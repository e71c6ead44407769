package filemove

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// DiscardMixed removes a copy that consists of parts of two versions. The caller uses it when a resumed copy
// has just ended, and the removal has found that the source has other content.
//
// A file server identifies a version only by its size and time. If the source is rewritten with the same size
// and time while the copy is interrupted, the copy resumes with the new version. Without DiscardMixed that
// mixture would stay under the final name. The error after the removal has the cause [ErrDamaged], so that
// the file is copied again. TestResumedMoveOfRewrittenSource_Long in cmd/godwit/systemtest shows this.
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
	if result, _ := both.Run(ctx); result != evidence.Equal {
		return nil
	}
	return src.discardDamaged(ctx, now)
}
