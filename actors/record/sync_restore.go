package record

import (
	"encoding/hex"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/proto"

	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/pages"
)

// RestoreSync adjusts a sync's record when a backup is imported; see [syncs.State.EventSalt]. Because the plan of an
// active run may be missing from the backup, that run is canceled without triggering a task, and a new run is queued.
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

// dropReport removes the report from a past run, keeping only its summary, because the report may be missing from the
// backup.
func dropReport(past *recordpb.SyncPastRun) {
	if run := past.GetRun(); run != nil {
		past.Omitted += pages.TableOf(run.GetTable()).Counts().Changes()
		past.Compact = true
		run.Table = nil
	}
}
