package recordlog_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/state/recordlog"
	"godwit/storage/storagetest"
)

// small creates a store with a few records and every kind of entry, and returns its records and
// the path of its log.
func small(t *testing.T, root string) (want map[string]string, path string) {
	t.Helper()
	records := openRecords(t, root)
	want = map[string]string{}
	versions := map[string]storage.Version{}
	for i, key := range []string{"a", "b/1", "b/2", "c", "gone"} {
		body := fmt.Sprintf("the first body of %s, number %d", key, i)
		version, err := records.Create(t.Context(), key, []byte(body))
		if err != nil {
			t.Fatal(err)
		}
		want[key] = body
		versions[key] = version
	}
	for _, key := range []string{"b/1", "c"} {
		body := "the second body of " + key
		if _, err := records.CompareAndSwap(t.Context(), key, []byte(body), versions[key]); err != nil {
			t.Fatal(err)
		}
		want[key] = body
	}
	if err := records.Delete(t.Context(), "gone", versions["gone"]); err != nil {
		t.Fatal(err)
	}
	delete(want, "gone")
	if err := records.Close(); err != nil {
		t.Fatal(err)
	}
	return want, filepath.Join(root, "records.log")
}

// damagedStore creates a store with the given log and the notes of the store in root.
func damagedStore(t *testing.T, root, log string) *recordlog.Log {
	t.Helper()
	other := speedtest.MemoryDir(t)
	writeFile(t, filepath.Join(other, "records.log"), log)
	writeFile(t, filepath.Join(other, "lock"), readFile(t, filepath.Join(root, "lock")))
	return openRecords(t, other)
}

// After a flipped bit anywhere in the log at most one key is reported as damaged, and all others
// are unchanged. No older record is ever returned.
func TestFlippedBits(t *testing.T) {
	speedtest.Slow(t)
	root := speedtest.MemoryDir(t)
	want, path := small(t, root)
	log := readFile(t, path)
	for at := range len(log) {
		flipped := []byte(log)
		flipped[at] ^= 1 << (at % 8)
		records := damagedStore(t, root, string(flipped))
		corrupt := 0
		for _, key := range []string{"a", "b/1", "b/2", "c", "gone"} {
			rec, err := records.Get(t.Context(), key)
			body, there := want[key]
			switch {
			case errors.Is(err, storage.ErrCorrupt):
				corrupt++
				checkUnwritable(t, records, key)
			case there && (err != nil || string(rec.Body) != body):
				t.Errorf("byte %d: %s holds %q, %v", at, key, rec.Body, err)
			case !there && !errors.Is(err, storage.ErrNotFound):
				t.Errorf("byte %d: %s holds %q, %v", at, key, rec.Body, err)
			}
		}
		if corrupt > 1 {
			t.Errorf("byte %d: %d keys are damaged", at, corrupt)
		}
		if at%8 == 0 {
			if _, err := records.Create(t.Context(), "new", []byte("new")); err != nil {
				t.Errorf("byte %d: %v", at, err)
			}
		}
		if err := records.Close(); err != nil {
			t.Error(err)
		}
	}
}

// A damaged key can be deleted and used again, wherever in its entry the damage is.
func TestDamagedKeyCanBeDeleted(t *testing.T) {
	ctx := t.Context()
	root := t.TempDir()
	_, path := small(t, root)
	log := readFile(t, path)
	body := strings.Index(log, "the second body of b/1")
	for name, at := range map[string]int{"head": body - len("b/1") - 1, "body": body + 1} {
		flipped := []byte(log)
		flipped[at] ^= 1
		records := damagedStore(t, root, string(flipped))
		if _, err := records.Get(ctx, "b/1"); !errors.Is(err, storage.ErrCorrupt) {
			t.Fatalf("Get of a record with a damaged %s: error %v, want the kind %q", name, err, storage.ErrCorrupt)
		}
		listed, _ := records.ListVersions(ctx, "b/1", "", 1)
		if listed[0].Version != storage.Unversioned { // a summary of that version would hide the damage
			t.Errorf("a record with a damaged %s is listed with the version %s", name, listed[0].Version)
		}
		if err := errors.Join(records.Delete(ctx, "b/1", listed[0].Version), records.Compact()); err != nil {
			t.Fatalf("Delete and Compact of a record with a damaged %s failed: %v", name, err)
		}
		if _, err := records.Create(ctx, "b/1", []byte("again")); err != nil {
			t.Errorf("Create after deleting the record with a damaged %s failed: %v", name, err)
		}
	}
}

func checkUnwritable(t *testing.T, records *recordlog.Log, key string) {
	t.Helper()
	if _, err := records.CompareAndSwap(t.Context(), key, nil, "1"); !errors.Is(err, storage.ErrCorrupt) {
		t.Errorf("swap of %s: %v", key, err)
	}
	if err := records.Delete(t.Context(), key, "1"); !errors.Is(err, storage.ErrCorrupt) {
		t.Errorf("delete of %s: %v", key, err)
	}
	if _, err := records.Create(t.Context(), key, nil); !errors.Is(err, storage.ErrCorrupt) && !errors.Is(err, storage.ErrExists) {
		t.Errorf("create of %s: %v", key, err)
	}
}

// The last write is truncated at any byte before it was synced: all earlier records are there,
// readers ignore the rest, and the next writer overwrites it.
func TestTornTail(t *testing.T) {
	root := speedtest.MemoryDir(t)
	want, path := small(t, root)
	whole := readFile(t, path)
	records := openRecords(t, root)
	if _, err := records.Create(t.Context(), "torn", []byte("the last body")); err != nil {
		t.Fatal(err)
	}
	longer := readFile(t, path)
	// By now the notes in root's lock file record the last write as synced, so each case uses a
	// fresh folder with only the log.
	for cut := len(whole); cut < len(longer); cut++ {
		for _, tail := range []string{"", strings.Repeat("\x00", len(longer)-cut)} {
			other := speedtest.MemoryDir(t)
			writeFile(t, filepath.Join(other, "records.log"), longer[:cut]+tail)
			records := openRecords(t, other)
			checkHolds(t, records, want)
			if rec, err := records.Get(t.Context(), "torn"); err == nil && string(rec.Body) == "the last body" && tail != "" {
				// The last entry is readable, because only its footer is missing.
				continue
			}
			version, err := records.Create(t.Context(), "torn", []byte("another"))
			if err != nil {
				t.Fatalf("cut at %d: %v", cut, err)
			}
			again := openRecords(t, other)
			if rec, err := again.Get(t.Context(), "torn"); err != nil || string(rec.Body) != "another" || rec.Version != version {
				t.Fatalf("cut at %d: %+v, %v", cut, rec, err)
			}
			checkHolds(t, again, want)
		}
	}
}

func checkHolds(t *testing.T, records storage.RecordStore, want map[string]string) {
	t.Helper()
	for key, body := range want {
		if rec, err := records.Get(t.Context(), key); err != nil || string(rec.Body) != body {
			t.Errorf("%s holds %q, %v", key, rec.Body, err)
		}
	}
}

// Acknowledged entries are missing at the end or in the middle of the log: all keys that they may
// belong to are reported as damaged.
func TestMissingEntries(t *testing.T) {
	root := t.TempDir()
	_, path := small(t, root)
	log := readFile(t, path)
	for name, damaged := range map[string]string{
		"end":    log[:len(log)-50],
		"all":    log[:112],
		"middle": log[:200] + strings.Repeat("\x00", 400) + log[600:],
	} {
		records := damagedStore(t, root, damaged)
		for _, key := range []string{"a", "b/2", "gone", "never"} {
			if rec, err := records.Get(t.Context(), key); !errors.Is(err, storage.ErrCorrupt) {
				t.Errorf("%s: %s holds %q, %v", name, key, rec.Body, err)
			}
		}
		if _, err := records.Create(t.Context(), "never", nil); !errors.Is(err, storage.ErrCorrupt) {
			t.Errorf("%s: Create in a log with missing entries returns %v, want the kind %q", name, err, storage.ErrCorrupt)
		}
	}
	// Entries after the missing piece are reliable.
	records := damagedStore(t, root, log[:200]+strings.Repeat("\x00", 400)+log[600:])
	if rec, err := records.Get(t.Context(), "c"); err != nil || string(rec.Body) != "the second body of c" {
		t.Errorf("c holds %q, %v", rec.Body, err)
	}
}

// A file that is no log is refused, and so is a store whose log is missing.
func TestUnreadableLog(t *testing.T) {
	for name, corrupt := range map[string]func(path string) error{
		"gone":    os.Remove,
		"empty":   func(path string) error { return os.Truncate(path, 0) },
		"foreign": func(path string) error { return os.WriteFile(path, make([]byte, 1000), 0o600) },
	} {
		root := t.TempDir()
		_, path := small(t, root)
		if err := corrupt(path); err != nil {
			t.Fatal(err)
		}
		if _, err := recordlog.Open(root); !errors.Is(err, storage.ErrCorrupt) {
			t.Errorf("%s: Open returns the error %v, want the kind %q", name, err, storage.ErrCorrupt)
		}
	}
}

// The log was replaced by an older copy: every record may be lost, and the error says which file
// is missing.
func TestOlderLog(t *testing.T) {
	root := t.TempDir()
	_, path := small(t, root)
	older := readFile(t, path)
	records := openRecords(t, root)
	if _, err := records.Create(t.Context(), "later", []byte("a body")); err != nil {
		t.Fatal(err)
	}
	if err := records.Close(); err != nil {
		t.Fatal(err)
	}
	writeFile(t, path, older)
	records = openRecords(t, root)
	for _, key := range []string{"a", "later"} {
		checkCorrupt(t, records, key)
		if _, err := records.Get(t.Context(), key); !strings.Contains(fmt.Sprint(err), "also restore lock from that backup") {
			t.Errorf(`Get(%q) from an older log: error %v, want one that says "also restore lock from that backup"`, key, err)
		}
	}
}

// Only the owner can read the folder and its files.
func TestRecordsArePrivate(t *testing.T) {
	root := filepath.Join(t.TempDir(), "deep/er")
	openRecords(t, root)
	if mode := modeOf(t, root); mode != 0o700 {
		t.Errorf("the folder has mode %o", mode)
	}
	for _, name := range []string{"records.log", "lock"} {
		if mode := modeOf(t, filepath.Join(root, name)); mode != 0o600 {
			t.Errorf("%s has mode %o", name, mode)
		}
	}
}

// After a compaction a damaged record is still reported as damaged, and the old log is kept.
func TestCompactionRemembersDamage(t *testing.T) {
	root := t.TempDir()
	want, path := small(t, root)
	log := readFile(t, path)
	for name, at := range map[string]int{
		"body": strings.Index(log, "the second body of c"),
		"head": strings.Index(log, "the second body of c") - 30,
	} {
		flipped := []byte(log)
		flipped[at] ^= 1
		records := damagedStore(t, root, string(flipped))
		records.Inject(recordlog.Faults{MinGarbage: 1})
		churn(t, records, 20)
		records.WaitForCompaction()
		if records.Generation() < 2 {
			t.Fatalf("%s: no compaction", name)
		}
		checkCorrupt(t, records, "c")
		if err := records.Close(); err != nil {
			t.Fatal(err)
		}
		other := openRecords(t, records.Root())
		checkCorrupt(t, other, "c")
		keys, err := other.List(t.Context(), "", "", 100)
		if err != nil || !slices.Equal(keys, []string{"a", "b/1", "b/2", "c", "churn"}) {
			t.Errorf("%s: listed %q, %v", name, keys, err)
		}
		checkHolds(t, other, map[string]string{"a": want["a"], "b/1": want["b/1"], "b/2": want["b/2"]})
		if kept := readFile(t, filepath.Join(records.Root(), "records.log.damaged-1")); kept[:len(log)] != string(flipped) {
			t.Errorf("%s: the damaged log was not kept", name)
		}
	}
}

func checkCorrupt(t *testing.T, records *recordlog.Log, key string) {
	t.Helper()
	if rec, err := records.Get(t.Context(), key); !errors.Is(err, storage.ErrCorrupt) {
		t.Errorf("%s holds %q, %v", key, rec.Body, err)
	}
	checkUnwritable(t, records, key)
}

// churn writes one key again and again.
func churn(t *testing.T, records storage.RecordStore, times int) {
	t.Helper()
	version, err := records.Create(t.Context(), "churn", nil)
	for i := range times {
		if err != nil {
			t.Fatal(err)
		}
		version, err = records.CompareAndSwap(t.Context(), "churn", fmt.Append(nil, i), version)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// After Close there are no goroutines, no open files and no writes.
func TestCloseLeavesNothing(t *testing.T) {
	defer goleak.VerifyNone(t, goleak.IgnoreCurrent())
	before := storagetest.OpenFiles(t)
	records, err := recordlog.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	records.Inject(recordlog.Faults{MinGarbage: 1})
	churn(t, records, 50)
	for range 2 {
		if err := records.Close(); err != nil {
			t.Fatal(err)
		}
	}
	if after := storagetest.OpenFiles(t); after != before {
		t.Errorf("%d open files, before %d", after, before)
	}
	if _, err := records.Create(t.Context(), "late", nil); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("create: %v", err)
	}
	if _, err := records.Get(t.Context(), "churn"); !errors.Is(err, storage.ErrUnavailable) {
		t.Errorf("get: %v", err)
	}
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func modeOf(t *testing.T, path string) os.FileMode {
	t.Helper()
	info, err := os.Lstat(path)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}
