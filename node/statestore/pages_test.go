package statestore

import (
	"bytes"
	"testing"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/pages"
	"godwit/transfer/syncs"
)

func TestPagesOfSyncs(t *testing.T) {
	ctx := t.Context()
	w := newTestStore(t)
	created := time.Unix(100, 0)
	write := func(name string, created time.Time) (*pages.Store, syncs.PageRef) {
		s := pages.Open(w.records, pages.Prefix(name, created))
		ref, err := s.Put(ctx, 1, []syncs.Entry{{Path: "a"}})
		if err != nil {
			t.Fatal(err)
		}
		return s, ref
	}
	kept, ref := write("kept", created)
	index := pages.TableProto(syncs.Table{ref})
	w.put(kindSync, "kept", &recordpb.Sync{Id: "kept", Created: record.Timestamp(created), Index: index})
	w.put(kindBatch, "batch", &recordpb.Batch{Sync: "kept"})
	cfg := CheckConfig{Records: w.records, Pages: w.records, Repair: true}
	if r := check(t, cfg); len(r.Findings) > 0 || r.Records["syncs"] != 1 {
		t.Fatalf("an intact store: %+v", r)
	}
	var exported bytes.Buffer
	if _, err := ExportRecords(ctx, w.records, "test", &exported); err != nil {
		t.Fatal(err)
	}
	restored := newTestStore(t)
	if _, err := ImportRecords(ctx, restored.records, bytes.NewReader(exported.Bytes()), ImportConfig{Replace: true}); err != nil {
		t.Fatal(err)
	}
	r := check(t, CheckConfig{Records: restored.records, Pages: restored.records})
	if r.Damaged() || len(r.Findings) != 1 || r.Findings[0].Subject != recordKey(kindSync, "kept") {
		t.Errorf("a restored sync has no index: %+v", r)
	}

	earlier, _ := write("kept", created.Add(-time.Second))
	removed, _ := write("removed", created)
	damaged, _ := write("damaged", created)
	w.raw(recordKey(kindSync, "damaged"), []byte("damaged"))
	if r := check(t, cfg); len(r.Findings) != 3 {
		t.Errorf("findings %+v", r.Findings)
	}
	for s, stays := range map[*pages.Store]bool{kept: true, damaged: true, earlier: false, removed: false} {
		if _, err := s.Get(ctx, ref); (err == nil) != stays {
			t.Errorf("the page should stay: %v; reading it: %v", stays, err)
		}
	}
}
