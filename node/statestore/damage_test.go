package statestore

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"godwit/actors/record"
	"godwit/internal/speedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/state/recordlog"
)

// damagedLog returns a copy of a store in a state folder. One bit of the entry of a key is flipped, at an
// offset from the key.
func (w *testStore) damagedLog(key string, offset int) storage.RecordStore {
	t := w.t
	t.Helper()
	dir := t.TempDir()
	log, err := recordlog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	copied := &testStore{t, log}
	all := content(t, w.records)
	copied.raw(key, all[key])
	delete(all, key)
	for key, body := range all {
		copied.raw(key, body)
	}
	path := filepath.Join(dir, "records.log")
	closeErr := log.Close()
	data, err := os.ReadFile(path)
	if err := errors.Join(closeErr, err); err != nil {
		t.Fatal(err)
	}
	data[bytes.Index(data, []byte(key))+offset] ^= 1
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	log, err = recordlog.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	if _, err := log.Get(t.Context(), key); !errors.Is(err, storage.ErrCorrupt) {
		t.Fatalf("%s is not damaged: %v", key, err)
	}
	return log
}

func TestImportReplacesDamagedRecords(t *testing.T) {
	speedtest.Slow(t)
	w := newTestStore(t)
	w.changeTeams(addTeam)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	text, _ := export(t, w.records)
	w.put(kindTransfer, "later", &recordpb.Transfer{Id: "later"})
	for _, key := range []string{record.ClusterKey, record.TeamsKey, record.TransferKey("a"), record.TransferKey("later")} {
		for part, offset := range map[string]int{"key": 0, "body": len(key) + 1} {
			records := w.damagedLog(key, offset)
			if err := importInto(t, records, text, true); err != nil {
				t.Errorf("%s of %s: %v", part, key, err)
				continue
			}
			if r := check(t, CheckConfig{Records: records}); len(r.Findings) > 0 || len(content(t, records)) != 3 {
				t.Errorf("%s of %s: %+v", part, key, r)
			}
		}
	}
}

func TestDamagedPageOfMembersIsRemovedWithItsGroup(t *testing.T) {
	const key = record.MemberPrefix + "g/page"
	w := newTestStore(t)
	w.raw(key, []byte("member"))
	store := &record.Store{Records: w.damagedLog(key, len(key)+1)}
	if err := store.RemoveMembers(t.Context(), "g"); err != nil || len(content(t, store.Records)) != 1 {
		t.Errorf("the page remains: %v", err)
	}
}

func TestRepairRemovesADamagedLink(t *testing.T) {
	const damaged, intact = record.LinkPrefix + "damaged", record.LinkPrefix + "intact"
	w := newTestStore(t)
	w.raw(damaged, []byte{0xff})
	w.raw(intact, marshal(t, &recordpb.Link{WriteId: []byte("write")}))
	for _, repair := range []bool{false, true} {
		r := check(t, CheckConfig{Records: w.records, Repair: repair})
		if len(r.Findings) != 1 || r.Findings[0].Subject != damaged || !r.Findings[0].Unreadable {
			t.Errorf("repair %v: %+v", repair, r.Findings)
		}
		if left := content(t, w.records); left[intact] == nil || (left[damaged] == nil) != repair {
			t.Errorf("repair %v: the store has %q", repair, left)
		}
	}
}
