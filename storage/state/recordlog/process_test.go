package recordlog_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"godwit/internal/speedtest"
	"godwit/storage"
	"godwit/storage/state/recordlog"
	"godwit/storage/storagetest"
)

func TestMain(m *testing.M) { storagetest.Main(m) }

// TestRole runs in other processes.
func TestRole(t *testing.T) {
	role, root := storagetest.Role(t)
	records := openRecords(t, root)
	switch role {
	case "count and compact":
		records.Inject(recordlog.Faults{MinGarbage: 1})
		fallthrough
	case "count":
		for range incrementsEach {
			if err := incrementRecord(t, records); err != nil {
				t.Fatal(err)
			}
		}
	case "swap until killed":
		swapForever(t, records)
	default:
		step, ok := strings.CutPrefix(role, "compact and die after ")
		if !ok {
			t.Fatal("no such role")
		}
		compactAndDie(t, records, step)
	}
}

// incrementsEach is how often each process increments the number.
const incrementsEach = 50

func incrementRecord(t *testing.T, records storage.RecordStore) error {
	for {
		rec, err := records.Get(t.Context(), "n")
		if err != nil {
			return err
		}
		n, err := strconv.Atoi(string(rec.Body))
		if err != nil {
			return err
		}
		_, err = records.CompareAndSwap(t.Context(), "n", []byte(strconv.Itoa(n+1)), rec.Version)
		if !errors.Is(err, storage.ErrMismatch) {
			return err
		}
	}
}

// Four processes increment one number without compactions and with them: no increment is lost.
func TestRecordsOfSeveralProcesses(t *testing.T) {
	speedtest.Slow(t)
	for _, role := range []string{"count", "count and compact"} {
		t.Run(role, func(t *testing.T) { countTogether(t, role) })
	}
}

func countTogether(t *testing.T, role string) {
	const processes = 4
	root := t.TempDir()
	records := openRecords(t, root)
	if _, err := records.Create(t.Context(), "n", []byte("0")); err != nil {
		t.Fatal(err)
	}
	outputs := make([]bytes.Buffer, processes)
	cmds := make([]*exec.Cmd, processes)
	for i := range cmds {
		cmds[i] = storagetest.Process(role, root)
		cmds[i].Stdout = &outputs[i]
		cmds[i].Stderr = &outputs[i]
		if err := cmds[i].Start(); err != nil {
			t.Fatal(err)
		}
	}
	for i, cmd := range cmds {
		if err := cmd.Wait(); err != nil {
			t.Errorf("process %d: %v\n%s", i, err, &outputs[i])
		}
	}
	rec, err := records.Get(t.Context(), "n")
	if err != nil || string(rec.Body) != strconv.Itoa(processes*incrementsEach) {
		t.Fatalf("counted %q, %v", rec.Body, err)
	}
	if g := records.Generation(); (g > 1) != (role == "count and compact") {
		t.Errorf("the log was written anew %d times", g-1)
	}
}

// compactAndDie writes until a compaction has reached a step, and kills the process there.
func compactAndDie(t *testing.T, records *recordlog.Log, step string) {
	records.Inject(recordlog.Faults{MinGarbage: 1, Step: func(done string) {
		if done == step {
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		}
	}})
	swapForever(t, records)
}

// A process is killed after each step of a compaction. All acknowledged records are there, the
// next writer continues, and no files are left.
func TestKilledCompaction(t *testing.T) {
	speedtest.Slow(t)
	for _, step := range []string{"copied", "synced", "renamed"} {
		root := t.TempDir()
		before := openRecords(t, root)
		if _, err := before.Create(t.Context(), "other", []byte("untouched")); err != nil {
			t.Fatal(err)
		}
		cmd := storagetest.Process("compact and die after "+step, root)
		acked, err := strconv.Atoi(storagetest.KillAfter(t, cmd, math.MaxInt))
		if err != nil {
			t.Fatal(err)
		}
		for _, records := range []*recordlog.Log{before, openRecords(t, root)} {
			checkHolds(t, records, map[string]string{"other": "untouched"})
			rec := checkCounted(t, records, acked)
			acked++
			if _, err := records.CompareAndSwap(t.Context(), "n", []byte(strconv.Itoa(acked)), rec.Version); err != nil {
				t.Errorf("CompareAndSwap after a compaction was killed at the step %q failed: %v", step, err)
			}
		}
		entries, err := os.ReadDir(root)
		if err != nil || len(entries) != 2 {
			t.Errorf("%s: in the folder: %v, %v", step, entries, err)
		}
	}
}

// checkCounted checks that the stored number is acked, the last acknowledged value, or acked+1.
func checkCounted(t *testing.T, records storage.RecordStore, acked int) storage.Record {
	t.Helper()
	rec, err := records.Get(t.Context(), "n")
	if err != nil {
		t.Fatal(err)
	}
	text, _, _ := strings.Cut(string(rec.Body), " ")
	if n, err := strconv.Atoi(text); err != nil || n < acked || n > acked+1 {
		t.Fatalf("acknowledged %d, found %q", acked, text)
	}
	return rec
}

// swapForever writes 1, 2, 3, … and prints each number once it is
// acknowledged.
func swapForever(t *testing.T, records storage.RecordStore) {
	version, err := records.Create(t.Context(), "n", []byte("0"))
	for n := 1; err == nil; n++ {
		fmt.Printf("ack %d\n", n-1)
		body := append([]byte(strconv.Itoa(n)+" "), make([]byte, 64<<10)...)
		version, err = records.CompareAndSwap(t.Context(), "n", body, version)
	}
	t.Fatal(err)
}

// A process is killed while it writes. The last acknowledged record is there, or the one after it;
// no partial write and no lock is left.
func TestRecordsAfterAKill(t *testing.T) {
	speedtest.Slow(t)
	for _, acks := range []int{1, 7, 40} {
		root := t.TempDir()
		acked, err := strconv.Atoi(storagetest.KillAfter(t, storagetest.Process("swap until killed", root), acks))
		if err != nil {
			t.Fatal(err)
		}
		records := openRecords(t, root)
		rec := checkCounted(t, records, acked)
		if _, err := records.CompareAndSwap(t.Context(), "n", []byte("next"), rec.Version); err != nil {
			t.Fatal(err)
		}
	}
}
