package file

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"

	"pgregory.net/rapid"

	_ "godwit/internal/seedtest"
	"godwit/storage/backend"
	"godwit/transfer/errcode"
)

// While one sync runs, all later callers share the next one, which begins after their calls.
func TestDirSyncMerges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		started := make(chan string)
		finish := make(chan error)
		syncs := newDirSync()
		syncs.sync = func(dir string) error {
			started <- dir
			return <-finish
		}
		var wg sync.WaitGroup
		errs := make([]error, 9)
		call := func(i int) { wg.Go(func() { errs[i] = syncs.Sync("d") }) }
		call(0)
		<-started
		for i := 1; i < 8; i++ {
			call(i)
		}
		synctest.Wait()
		finish <- nil
		<-started // the seven that came meanwhile
		call(8)
		synctest.Wait()
		broken := errors.New("broken")
		finish <- broken
		<-started // the one that came after the second had begun
		finish <- nil
		wg.Wait()
		for i, err := range errs {
			if want := i > 0 && i < 8; errors.Is(err, broken) != want {
				t.Errorf("call %d: %v", i, err)
			}
		}
		if len(syncs.queues) != 0 {
			t.Errorf("%d directories are still known", len(syncs.queues))
		}
	})
}

// Different directories do not wait for each other.
func TestDirSyncOfSeveralDirectories(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		syncs := newDirSync()
		syncs.sync = func(dir string) error {
			if dir == "slow" {
				<-release
			}
			return nil
		}
		slow := make(chan error, 1)
		go func() { slow <- syncs.Sync("slow") }()
		synctest.Wait()
		if err := syncs.Sync("fast"); err != nil {
			t.Error(err)
		}
		close(release)
		if err := <-slow; err != nil {
			t.Error(err)
		}
	})
}

func drawPart(t *rapid.T) backend.Part {
	part := backend.Part{
		Number: rapid.IntRange(1, maxParts).Draw(t, "number"),
		Offset: rapid.Int64Range(0, 1<<50).Draw(t, "offset"),
		Size:   rapid.Int64Range(0, maxPart).Draw(t, "size"),
		CRC64:  rapid.Uint64().Draw(t, "crc"),
	}
	part.ETag = partETag(part.CRC64)
	return part
}

// Valid entries are read back even between damaged ones.
func TestJournalSurvivesBrokenEntries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var journal []byte
		var want []backend.Part
		for range rapid.IntRange(0, 20).Draw(t, "entries") {
			part := drawPart(t)
			entry := encodeEntry(part)
			if cut := rapid.IntRange(0, 3*entrySize).Draw(t, "cut"); cut < entrySize {
				// Omit the checksum, because bytes of the next entry might complete a partial
				// checksum.
				journal = append(journal, entry[:min(cut, entrySize-8)]...)
				continue
			}
			journal = append(journal, entry...)
			want = append(want, part)
		}
		if got := decodeJournal(journal); !slices.Equal(got, want) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
	})
}

func FuzzDecodeJournal(f *testing.F) {
	entry := encodeEntry(backend.Part{Number: 3, Offset: 1 << 30, Size: 1 << 20, CRC64: 7})
	f.Add(entry)
	f.Add(append(entry[:17:17], entry...))
	f.Fuzz(func(t *testing.T, journal []byte) {
		for _, part := range decodeJournal(journal) {
			if reason := checkPart(part.Number, part.Offset, part.Size); reason != "" {
				t.Fatalf("decodeJournal returns the part %+v, which checkPart refuses: %s", part, reason)
			}
			if !strings.Contains(string(journal), string(encodeEntry(part))) {
				t.Fatalf("%+v is not in the journal", part)
			}
		}
	})
}

func FuzzParseACL(f *testing.F) {
	f.Add([]byte("\x02\x00\x00\x00\x01\x00\x07\x00\xff\xff\xff\xff\x10\x00\xff\x00\xff\xff\xff\xff"))
	f.Add([]byte("\x02\x00\x00\x00\x01"))
	f.Fuzz(func(t *testing.T, acl []byte) {
		if mode, found := parseACL(acl); mode != mode.Perm() || (mode != 0 && !found) {
			t.Fatalf("parseACL = %v, %v", mode, found)
		}
	})
}

// The names of partial files fit the length limit, are hidden, and differ whenever the base name or
// the token differs.
func TestPartialNames(t *testing.T) {
	name := rapid.StringMatching(`[a-zü. ]{1,250}`)
	rapid.Check(t, func(t *rapid.T) {
		base := name.Draw(t, "base")
		token := rapid.StringMatching(`[A-Za-z0-9-]{1,128}`).Draw(t, "token")
		id := partialName(base, token)
		if len(journalName(id)) > maxName || len(id) > maxName || id[0] != '.' {
			t.Fatalf("%q (%d bytes)", id, len(id))
		}
		if err := checkUpload("test", backend.Upload{Name: "/x", ID: id}); err != nil {
			t.Fatal(err)
		}
		if other := partialName(base, token+"x"); other == id {
			t.Fatalf("two tokens share %q", id)
		}
		if other := partialName(base+"x", token); other == id {
			t.Fatalf("two names share %q", id)
		}
	})
}

func TestRefusedNameIsNoOutage(t *testing.T) {
	for _, c := range []struct {
		err  error
		want errcode.Code
	}{
		{&fs.PathError{Op: "openat", Err: syscall.EINVAL}, errcode.StoreInvalid},
		{&fs.PathError{Op: "open", Err: syscall.EILSEQ}, errcode.StoreInvalid},
		{&fs.PathError{Op: "mkdirat", Err: syscall.EINVAL}, errcode.StoreInvalid},
		{&os.LinkError{Op: "renameat", Err: syscall.EINVAL}, errcode.StoreInvalid},
		{os.NewSyscallError("renameat", syscall.EINVAL), errcode.StoreInvalid},
		{&fs.PathError{Op: "openat", Err: syscall.EIO}, errcode.StoreUnavailable},
		{&fs.PathError{Op: "openat", Err: syscall.ENOTCONN}, errcode.StoreUnavailable},
		{&fs.PathError{Op: "sync", Err: syscall.EINVAL}, errcode.StoreUnavailable},
		{&fs.PathError{Op: "write", Err: syscall.EINVAL}, errcode.StoreUnavailable},
		{os.NewSyscallError("fallocate", syscall.EINVAL), errcode.StoreUnavailable},
	} {
		if got := backend.StoreError(new(Backend).fail("put", "/usb/10:11.png", c.err)); got.Code != c.want {
			t.Errorf("%v becomes %v, want %s", c.err, got, c.want)
		}
	}
}
