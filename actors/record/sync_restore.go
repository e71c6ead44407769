package record

import (
	"encoding/hex"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/pages"
)

// RestoreSync adjusts a sync's record during an import; see [syncs.State.EventSalt]. The plan may be missing from the
// backup, so an active run is canceled without triggering a task, and a new run is queued.
func RestoreSync(env *recordpb.Envelope) error {
	b := &recordpb.Sync{}
	if err := proto.Unmarshal(env.GetBody(), b); err != nil {
		return err
	}
	b.RestoreId = hex.EncodeToString(newWriteID())
	if runs := b.GetRuns(); len(runs) > 0 && !syncs.Status(runs[0].GetStatus()).Ended() && b.GetWork().GetEnding() == "" {
		replaceRun(b, runs[0])
	}
	for _, past := range b.GetPast() {
		dropReport(past)
	}
	body, err := proto.Marshal(b)
	env.Body = body
	env.Checksum = xxhash.Sum64(body)
	return err
}

// MayDeliverOnce reports whether a record may belong to a feed or a move. It cannot be certain, because the settings
// are encrypted. In records from release 0.6.0, only the format identifies a feed.
func MayDeliverOnce(b *recordpb.Sync) bool {
	return b.GetOpenEvents() != nil || b.GetMinFormat() == formatFeeds
}

func replaceRun(b *recordpb.Sync, active *recordpb.SyncRun) {
	if b.GetWork() == nil {
		b.Work = &recordpb.SyncWork{}
	}
	b.Work.Ending = string(syncs.StatusCanceled)
	b.Work.Outdated = true
	b.Work.Followed = false
	if !b.GetQueued() {
		b.Queued = true
		b.QueuedScope = active.GetScope()
		b.QueuedRun = max(active.GetNumber(), b.GetPreview().GetRun().GetNumber()) + 1
		b.Work.QueuedDryRun = active.GetDryRun()
	}
}

// dropReport keeps only the summary of a past run, because its report may be missing from the backup.
func dropReport(past *recordpb.SyncPastRun) {
	if run := past.GetRun(); run != nil {
		past.Omitted += pages.TableOf(run.GetTable()).Counts().Changes()
		past.Compact = true
		run.Table = nil
	}
}
