package record

import (
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/syncs"
)

// EncodeSyncWork returns the part of a sync's record that only its owners read.
func EncodeSyncWork(w *syncs.Work) *recordpb.SyncWork {
	b := &recordpb.SyncWork{
		Spent:        w.EndedBatches,
		Done:         pages.TableProto(w.Done),
		Source:       w.Source,
		Ending:       string(w.Ending),
		Announce:     w.Announce,
		Approved:     w.Approved,
		QueuedDryRun: w.QueuedDryRun,
		Followed:     w.Followed,
		Outdated:     w.Outdated,
		Removing:     w.Removing,
	}
	for _, open := range w.Open {
		batch := &recordpb.SyncBatch{Id: open.ID, Page: open.Page}
		if open.Result != nil {
			batch.Result = pages.RefProto(*open.Result)
		}
		b.Open = append(b.Open, batch)
	}
	return b
}

// DecodeSyncWork is the inverse of EncodeSyncWork.
func DecodeSyncWork(b *recordpb.SyncWork) syncs.Work {
	w := syncs.Work{
		EndedBatches: b.GetSpent(),
		Done:         pages.TableOf(b.GetDone()),
		Source:       b.GetSource(),
		Ending:       syncs.Status(b.GetEnding()),
		Announce:     b.GetAnnounce(),
		Approved:     b.GetApproved(),
		QueuedDryRun: b.GetQueuedDryRun(),
		Followed:     b.GetFollowed(),
		Outdated:     b.GetOutdated(),
		Removing:     b.GetRemoving(),
	}
	for _, batch := range b.GetOpen() {
		open := syncs.OpenBatch{ID: batch.GetId(), Page: batch.GetPage()}
		if batch.GetResult() != nil {
			result := pages.RefOf(batch.GetResult())
			open.Result = &result
		}
		w.Open = append(w.Open, open)
	}
	return w
}
