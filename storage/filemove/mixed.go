package filemove

import (
	"context"

	"godwit/storage/filecompare"
	"godwit/transfer/content"
	"godwit/transfer/evidence"
)

// DiscardMixed removes a copy that mixes parts of two source versions. Call it after a resumed copy finishes, if the
// removal found that the source has different content.
//
// A file server identifies a version only by size and modification time. If the source is rewritten with both unchanged
// while the copy is interrupted, the copy resumes with the new version, and the mixed file would remain under the final
// name. After removing it, DiscardMixed returns an error that wraps [ErrDamaged], so that the file is copied again. See
// TestResumedMoveOfRewrittenSource_Long in cmd/godwit/systemtest.
//
// DiscardMixed returns nil if the copy may be a complete earlier version or another writer's file.
func DiscardMixed(ctx context.Context, src Copied) error {
	if source, _ := src.stat(ctx, content.Regular); !src.isUnchanged(source) || !src.HasCRC64 {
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
