package statestore

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/syncs"
	"godwit/syncs/pages"
	"godwit/syncs/plan"
)

func TestPagesOfSyncs(t *testing.T) {
	ctx := t.Context()
	w := newTestStore(t)
	created := time.Unix(100, 0)
	write := func(name string, created time.Time) (*pages.Store, plan.PageRef) {
		s := pages.Open(w.records, pages.Prefix(name, created))
		ref, err := s.Put(ctx, 1, []plan.Entry{{Path: "a"}})
		if err != nil {
			t.Fatal(err)
		}
		return s, ref
	}
	kept, ref := write("kept", created)
	index := pages.TableProto(plan.Table{ref})
	w.put(kindSync, "kept", &recordpb.Sync{Id: "kept", Created: record.Timestamp(created), Index: index})
	w.put(kindBatch, "batch", &recordpb.Batch{Sync: "kept"})
	cfg := CheckConfig{Records: w.records, Pages: w.records, Repair: true}
	if r := check(t, cfg); len(r.Findings) > 0 || r.Records["syncs"] != 1 {
		t.Fatalf("an intact store: %+v", r)
	}
	var exported bytes.Buffer
	if _, err := ExportRecords(ctx, w.records, w.records, "test", &exported); err != nil {
		t.Fatal(err)
	}
	restored := newTestStore(t)
	if _, err := ImportRecords(ctx, restored.records, bytes.NewReader(exported.Bytes()), ImportConfig{Replace: true}); err != nil {
		t.Fatal(err)
	}
	r := check(t, CheckConfig{Records: restored.records, Pages: restored.records})
	if len(r.Findings) > 0 || r.Records["syncs"] != 1 {
		t.Errorf("a restored sync should have its index: %+v", r)
	}
	r = check(t, CheckConfig{Records: restored.records, Pages: pages.Folder(t.TempDir())})
	if r.Damaged() || len(r.Findings) != 1 || r.Findings[0].Subject != recordKey(kindSync, "kept") {
		t.Errorf("a sync without its index should cause a warning: %+v", r)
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

func TestBackupHasThePagesOfAFeed(t *testing.T) {
	ctx := t.Context()
	w := newTestStore(t)
	created := time.Unix(100, 0)
	prefix := pages.Prefix("feed", created)
	folder := pages.Folder(t.TempDir())
	ref, err := pages.Open(folder, prefix).Put(ctx, 1, []plan.Entry{{Path: "a"}})
	if err != nil {
		t.Fatal(err)
	}
	feed := record.EncodeSync(&syncs.State{
		Spec:    plan.Spec{Name: "feed", Options: plan.Options{Outbox: true}},
		Created: created,
		Index:   plan.Table{ref},
	}, syncs.Sealed{})
	w.put(kindSync, "feed", feed)
	var exported bytes.Buffer
	if _, err := ExportRecords(ctx, w.records, folder, "test", &exported); err != nil {
		t.Fatal(err)
	}
	restored := newTestStore(t)
	for _, to := range []pages.Objects{restored.records, pages.Folder(t.TempDir())} {
		if _, err := ImportRecords(ctx, restored.records, bytes.NewReader(exported.Bytes()), ImportConfig{Replace: true, Pages: to}); err != nil {
			t.Fatal(err)
		}
		if entries, err := pages.Open(to, prefix).Get(ctx, ref); err != nil || len(entries) != 1 {
			t.Errorf("the index in a %T has %v, %v; want the delivered file", to, entries, err)
		}
	}
}

func TestExportHasTheLongListOfAMirror(t *testing.T) {
	ctx := t.Context()
	w := newTestStore(t)
	created := time.Unix(100, 0)
	prefix := pages.Prefix("s", created)
	list := plan.List{Files: []string{"a", strings.Repeat("b", 5<<20)}}
	name := list.Name()
	if err := pages.Open(w.records, prefix).PutList(ctx, name, list); err != nil {
		t.Fatal(err)
	}
	w.put(kindSync, "s", &recordpb.Sync{Id: "s", Created: record.Timestamp(created)})
	text, _ := export(t, w.records)
	restored := newTestStore(t)
	if _, err := ImportRecords(ctx, restored.records, bytes.NewReader(text), ImportConfig{Replace: true}); err != nil {
		t.Fatal(err)
	}
	got, err := pages.Open(restored.records, prefix).Lists(ctx, map[string]plan.List{name: {}})
	if err != nil || !slices.Equal(got[name].Files, list.Files) {
		t.Errorf("the restored list has %d paths, want the 2 exported ones; %v", len(got[name].Files), err)
	}
}
