package statestore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/actors"
	"godwit/actors/record"
	"godwit/internal/seedtest"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage"
	"godwit/storage/backend/s3"
	"godwit/storage/backend/s3/s3test"
	"godwit/storage/state/recordlog"
	"godwit/storage/storagetest"
)

func export(t testing.TB, records storage.RecordStore) ([]byte, Summary) {
	t.Helper()
	var out bytes.Buffer
	summary, err := ExportRecords(t.Context(), records, records, "test", &out)
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes(), summary
}

func importInto(t testing.TB, records storage.RecordStore, text []byte, replace bool) error {
	t.Helper()
	_, err := ImportRecords(t.Context(), records, bytes.NewReader(text), ImportConfig{Replace: replace, LeaseExpiry: 20 * time.Millisecond})
	return err
}

// TestCopyComesBack exports random stores and imports them into stores of each kind: all records
// except leases and probes are restored, with the same bodies and unknown fields, and former
// owners cannot overwrite them.
func TestCopyComesBack(t *testing.T) {
	for seed := range seedtest.Seeds(30) {
		w := randomStore(t, rand.New(rand.NewPCG(seed, 0)))
		text, summary := export(t, w.records)
		target := storage.RecordStore(storagetest.NewMemory())
		if seed%10 == 0 {
			folder, err := recordlog.Open(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer folder.Close() //nolint:errcheck // the test is over
			target = folder
		}
		if err := importInto(t, target, text, false); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		before := content(t, w.records)
		after := content(t, target)
		delete(before, actors.LeasePrefix+"n1")
		delete(before, probePrefix+"x")
		if len(after) != len(before) || summary.Records != int64(len(before)) {
			t.Fatalf("seed %d: %d records of %d, the summary says %d", seed, len(after), len(before), summary.Records)
		}
		for key, old := range before {
			compareRestored(t, key, old, after[key])
		}
		if cluster, err := record.CheckCluster(t.Context(), target); err != nil || cluster.GetId() != "c1" {
			t.Errorf("seed %d: %v, %v", seed, cluster, err)
		}
	}
}

func compareRestored(t *testing.T, key string, old, restored []byte) {
	t.Helper()
	if kind := parseKey(key).kind; kind == kindCluster || kind == kindWarm || kind == kindLink || kind == kindMember || kind == kindUnknown {
		if !bytes.Equal(old, restored) {
			t.Errorf("%s differs", key)
		}
		return
	}
	a := &recordpb.Envelope{}
	b := &recordpb.Envelope{}
	if proto.Unmarshal(old, a) != nil || proto.Unmarshal(restored, b) != nil {
		t.Fatalf("%s is not readable", key)
	}
	if b.Epoch <= a.Epoch || b.Sequence <= a.Sequence || !b.Owner.Released || bytes.Equal(a.WriteId, b.WriteId) {
		t.Errorf("%s: %v became %v", key, a, b)
	}
	b.Epoch = a.Epoch
	b.Sequence = a.Sequence
	b.WriteId = a.WriteId
	b.Owner = a.Owner
	if !proto.Equal(a, b) || !bytes.Equal(a.ProtoReflect().GetUnknown(), b.ProtoReflect().GetUnknown()) {
		t.Errorf("%s: %v became %v", key, a, b)
	}
}

// TestFormerOwnersAreFenced restores into the same store, where ETags are only digests of the
// bodies: writes with old ETags must fail.
func TestFormerOwnersAreFenced(t *testing.T) {
	records, err := s3.OpenRecords(s3.Config{Endpoint: s3test.NewFake(t).Endpoint, Bucket: "state", Prefix: "p", Keys: s3.Keys{ID: "k", Secret: "s"}})
	if err != nil {
		t.Fatal(err)
	}
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	key := recordKey(kindTransfer, "a")
	for k, body := range content(t, w.records) {
		if _, err := records.Create(t.Context(), k, body); err != nil {
			t.Fatal(err)
		}
	}
	held, err := records.Get(t.Context(), key)
	if err != nil {
		t.Fatal(err)
	}
	text, _ := export(t, records)
	if err := importInto(t, records, text, true); err != nil {
		t.Fatal(err)
	}
	if _, err := records.CompareAndSwap(t.Context(), key, []byte("stale"), held.Version); storage.KindOf(err) != storage.ErrMismatch {
		t.Errorf("an owner from before the restore still writes: %v", err)
	}
}

func TestDamagedRecordsAreLeftOut(t *testing.T) {
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	env := envelope([]byte("b"))
	env.Checksum++
	w.raw(recordKey(kindTransfer, "b"), marshal(t, env))
	text, summary := export(t, w.records)
	if len(summary.LeftOut) != 1 || summary.LeftOut[0] != recordKey(kindTransfer, "b") || summary.Records != 2 {
		t.Fatalf("the summary of the export is %+v, want 2 records and only transfer b left out", summary)
	}
	if err := importInto(t, storagetest.NewMemory(), text, false); err != nil {
		t.Error(err)
	}
	empty := storagetest.NewMemory()
	if _, err := ExportRecords(t.Context(), empty, empty, "", io.Discard); !errors.Is(err, ErrNoStore) {
		t.Errorf("an empty store was copied: %v", err)
	}
}

// TestDamagedCopiesAreRefused truncates a copy and changes single bytes of it: either the import
// is refused and writes nothing, or it restores the original records.
func TestDamagedCopiesAreRefused(t *testing.T) {
	w := newTestStore(t)
	for _, id := range []string{"a", "b", "c"} {
		w.put(kindTransfer, id, &recordpb.Transfer{Id: id, Sealed: []byte("sealed")})
	}
	text, _ := export(t, w.records)
	want := content(t, w.records)
	r := rand.New(rand.NewPCG(1, 0))
	var copies [][]byte
	for n := 0; n < len(text)-1024; n += 97 { // a tar archive ends with two blocks of zeros
		copies = append(copies, text[:n])
	}
	for range 300 {
		changed := bytes.Clone(text)
		changed[r.IntN(len(changed))] ^= byte(1 + r.IntN(255))
		copies = append(copies, changed)
	}
	refused := 0
	for i, damaged := range copies {
		target := storagetest.NewMemory()
		err := importInto(t, target, damaged, false)
		got := content(t, target)
		if err != nil {
			refused++
			if !errors.Is(err, ErrCopy) || len(got) != 0 {
				t.Errorf("copy %d: %v, %d records written", i, err, len(got))
			}
			continue
		}
		for key, old := range want {
			compareRestored(t, key, old, got[key])
		}
	}
	if refused < len(copies)/3 {
		t.Errorf("only %d of %d were refused", refused, len(copies))
	}
}

func TestCopiesWithOtherContent(t *testing.T) {
	good := envelope([]byte{})
	for name, records := range map[string]map[string][]byte{
		"no cluster":    {},
		"a bad record":  {record.ClusterKey: marshal(t, &recordpb.Cluster{Id: "c1", Shards: record.Shards}), recordKey(kindTransfer, "a"): []byte("?")},
		"misplaced":     {record.ClusterKey: marshal(t, &recordpb.Cluster{Id: "c1", Shards: record.Shards}), "shards/001/t/a": marshal(t, good)},
		"other shards":  {record.ClusterKey: marshal(t, &recordpb.Cluster{Id: "c1", Shards: 3})},
		"other cluster": {record.ClusterKey: marshal(t, &recordpb.Cluster{Id: "c2", Shards: record.Shards})},
	} {
		var out bytes.Buffer
		c, err := newCopyWriter(&out, Header{Format: copyFormat, ClusterID: "c1"})
		if err != nil {
			t.Fatal(err)
		}
		for key, body := range records {
			if err := c.record(key, body); err != nil {
				t.Fatal(err)
			}
		}
		if err := c.close(); err != nil {
			t.Fatal(err)
		}
		target := storagetest.NewMemory()
		if err := importInto(t, target, out.Bytes(), false); !errors.Is(err, ErrCopy) || len(content(t, target)) != 0 {
			t.Errorf("%s: import: %v, want ErrCopy and an empty store", name, err)
		}
	}
}

func TestImportWantsAnEmptyStore(t *testing.T) {
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	text, _ := export(t, w.records)
	used := newTestStore(t)
	used.put(kindTransfer, "b", &recordpb.Transfer{Id: "b"})
	used.lease("n1", false)
	if err := importInto(t, used.records, text, false); !errors.Is(err, ErrNotEmpty) || len(content(t, used.records)) != 3 {
		t.Errorf("import into a used store: %v, want ErrNotEmpty and its 3 records kept", err)
	}
	// The node is gone: its lease does not change.
	if err := importInto(t, used.records, text, true); err != nil {
		t.Fatal(err)
	}
	if got := content(t, used.records); len(got) != 2 || got[recordKey(kindTransfer, "a")] == nil {
		t.Errorf("%d records", len(got))
	}
}

// leaseRenewingStore is a store on which a node renews its lease whenever the lease is read.
type leaseRenewingStore struct{ storage.RecordStore }

func (r leaseRenewingStore) Get(ctx context.Context, key string) (storage.Record, error) {
	rec, err := r.RecordStore.Get(ctx, key)
	if key == actors.LeasePrefix+"n1" && err == nil {
		lease := &recordpb.Lease{}
		_ = proto.Unmarshal(rec.Body, lease)
		lease.Renewals++
		body, _ := proto.Marshal(lease)
		_, _ = r.RecordStore.CompareAndSwap(ctx, key, body, rec.Version)
	}
	return rec, err
}

func TestImportLeavesAStoreInUseAlone(t *testing.T) {
	w := newTestStore(t)
	text, _ := export(t, w.records)
	w.lease("n1", false)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	if err := importInto(t, leaseRenewingStore{w.records}, text, true); !errors.Is(err, ErrInUse) || len(content(t, w.records)) != 3 {
		t.Errorf("import while a node renews its lease: %v, want ErrInUse and the 3 records kept", err)
	}
}

// idleNodeStore is a store on which a node renews its lease only after the lease has been woken.
type idleNodeStore struct{ storage.RecordStore }

func (s idleNodeStore) Get(ctx context.Context, key string) (storage.Record, error) {
	rec, err := s.RecordStore.Get(ctx, key)
	if lease := (&recordpb.Lease{}); err != nil || proto.Unmarshal(rec.Body, lease) != nil || lease.GetIdle() {
		return rec, err
	}
	return leaseRenewingStore(s).Get(ctx, key)
}

func TestImportNoticesAnIdleNode(t *testing.T) {
	w := newTestStore(t)
	text, _ := export(t, w.records)
	w.raw(actors.LeasePrefix+"n1", marshal(t, &recordpb.Lease{Node: "n1", Incarnation: "i1", Idle: true}))
	if err := importInto(t, idleNodeStore{w.records}, text, true); !errors.Is(err, ErrInUse) {
		t.Errorf("import beside an idle node: %v, want ErrInUse", err)
	}
}

// failingStore fails the k-th write.
type failingStore struct {
	storage.RecordStore
	left *int
}

func (f failingStore) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	*f.left--
	if *f.left == 0 {
		return "", &storage.Error{Op: "create", Name: key, Kind: storage.ErrDenied}
	}
	return f.RecordStore.Create(ctx, key, body)
}

// TestInterruptedImports fails each write in turn: no node can start on the store, and the import
// can be repeated.
func TestInterruptedImports(t *testing.T) {
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	text, _ := export(t, w.records)
	for k := range 2 {
		target := storagetest.NewMemory()
		left := k + 1
		if err := importInto(t, failingStore{target, &left}, text, false); storage.KindOf(err) != storage.ErrDenied {
			t.Fatalf("write %d: %v", k, err)
		}
		if len(content(t, target)) > 0 {
			if _, err := record.CheckCluster(t.Context(), target); err == nil {
				t.Errorf("write %d: a node would start", k)
			}
			if _, err := ExportRecords(t.Context(), target, target, "", io.Discard); !errors.Is(err, ErrNoStore) {
				t.Errorf("write %d: half a store was copied: %v", k, err)
			}
		}
		if err := importInto(t, target, text, true); err != nil {
			t.Errorf("write %d: %v", k, err)
		}
	}
}

// failingDeleteStore fails the k-th deletion.
type failingDeleteStore struct {
	storage.RecordStore
	left *int
}

func (u failingDeleteStore) Delete(ctx context.Context, key string, old storage.Version) error {
	*u.left--
	if *u.left == 0 {
		return &storage.Error{Op: "delete", Name: key, Kind: storage.ErrDenied}
	}
	return u.RecordStore.Delete(ctx, key, old)
}

// TestInterruptedReplacements fails each deletion of the old records in turn: no node can start on
// the store, and the import can be repeated.
func TestInterruptedReplacements(t *testing.T) {
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	text, _ := export(t, w.records)
	for k := range 3 {
		used := newTestStore(t)
		left := k + 1
		for _, id := range []string{"b", "c", "d"} {
			used.put(kindTransfer, id, &recordpb.Transfer{Id: id})
		}
		if err := importInto(t, failingDeleteStore{used.records, &left}, text, true); storage.KindOf(err) != storage.ErrDenied {
			t.Fatalf("deletion %d: %v", k, err)
		}
		if _, err := record.CheckCluster(t.Context(), used.records); err == nil {
			t.Errorf("deletion %d: a node would start", k)
		}
		if err := importInto(t, used.records, text, true); err != nil || len(content(t, used.records)) != 2 {
			t.Errorf("deletion %d: %v", k, err)
		}
	}
}

// joiningNodeStore simulates a node that read the cluster record before it was locked. The node
// writes its lease when the last record is restored.
type joiningNodeStore struct{ storage.RecordStore }

func (j joiningNodeStore) Create(ctx context.Context, key string, body []byte) (storage.Version, error) {
	if parseKey(key).kind == kindTransfer {
		body, _ := proto.Marshal(&recordpb.Lease{Node: "n1", Incarnation: "i1"})
		_, _ = j.RecordStore.Create(ctx, actors.LeasePrefix+"n1", body)
	}
	return j.RecordStore.Create(ctx, key, body)
}

func TestImportSeesANodeThatWasStarted(t *testing.T) {
	w := newTestStore(t)
	w.put(kindTransfer, "a", &recordpb.Transfer{Id: "a"})
	text, _ := export(t, w.records)
	target := storagetest.NewMemory()
	if err := importInto(t, joiningNodeStore{target}, text, false); !errors.Is(err, ErrInUse) {
		t.Errorf("import while a node joins: %v, want ErrInUse", err)
	}
	if _, err := record.CheckCluster(t.Context(), target); err == nil {
		t.Error("another node would start")
	}
}
