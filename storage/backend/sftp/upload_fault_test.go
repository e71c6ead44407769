package sftp_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"

	"godwit/internal/faulttest"
	"godwit/internal/panics"
	"godwit/internal/speedtest"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
)

// inbox is a server with an empty folder, and an upload of the file "f" to it.
type inbox struct {
	*sftptest.Server
	*sending
	t       *testing.T
	dir     string
	content []byte
}

// pattern returns size bytes without zeros, in which no two blocks are equal.
func pattern(size int) []byte {
	period := make([]byte, 251)
	for i := range period {
		period[i] = byte(i + 1)
	}
	return bytes.Repeat(period, size/len(period)+1)[:size]
}

func newInbox(t *testing.T, size int) *inbox {
	dir := t.TempDir()
	b := &inbox{Server: sftptest.New(t, dir, nil), t: t, dir: dir, content: pattern(size)}
	client := newClient(t, write(t, filepath.Join(t.TempDir(), "known_hosts"), []byte(b.KnownHost())))
	b.sending = newSending(client, "sftp://"+b.Addr+"/~/f", b.content)
	return b
}

func (b *inbox) file(name string) string { return filepath.Join(b.dir, name) }

// send retries as long as the error allows a retry, and returns the last error's code, or "" for
// success.
func (b *inbox) send() errcode.Code {
	b.t.Helper()
	for n := 0; ; n++ {
		f := b.once(b.t)
		if f == nil {
			return ""
		}
		if n == 5 || (f.Err.Code.Class() != errcode.Transient && f.Err.Code != errcode.SessionLost) {
			b.t.Log(f.Err)
			return f.Err.Code
		}
	}
}

// want checks the result of send and the content of the destination; nil stands for no file.
func (b *inbox) want(code errcode.Code, content []byte) {
	b.t.Helper()
	if got := b.send(); got != code {
		b.t.Errorf("the upload ended with %q, want %q", got, code)
	}
	if got, err := os.ReadFile(b.file("f")); !bytes.Equal(got, content) || (err != nil) != (content == nil) {
		b.t.Errorf("the destination has %d bytes that differ from the %d wanted: %v", len(got), len(content), err)
	}
}

// interrupt makes an attempt whose connection breaks at the first matching request. If served is
// set, the request is executed and only its response is lost.
func (b *inbox) interrupt(served bool, match func(sftptest.Request) bool) {
	b.t.Helper()
	var cut atomic.Bool
	b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		switch {
		case cut.Load():
		case !match(r):
			serve()
			return sftptest.OK
		case served:
			serve()
		}
		cut.Store(true)
		b.Cut()
		return sftptest.Failure
	})
	if f := b.once(b.t); f == nil || f.Err.Code.Class() != errcode.Transient {
		b.t.Fatalf("the interrupted attempt ended with %+v", f)
	}
	b.Intercept(nil)
}

func writeAt(offset int64) func(sftptest.Request) bool {
	return func(r sftptest.Request) bool { return r.Type == "write" && r.Offset >= offset }
}

func ofType(name string) func(sftptest.Request) bool {
	return func(r sftptest.Request) bool { return r.Type == name }
}

// refuse makes the server respond to some types of requests with a status.
func (b *inbox) refuse(status sftptest.Status, types ...string) {
	b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if slices.Contains(types, r.Type) {
			return status
		}
		serve()
		return sftptest.OK
	})
}

// partial returns the path of the file that is being written.
func (b *inbox) partial() string {
	if b.Outgoing.InPlace {
		return b.file("f")
	}
	return b.file(filepath.Base(b.Session.URL))
}

// appendAll makes the server append every write, whatever its offset.
func (b *inbox) appendAll() {
	var mu sync.Mutex
	b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type != "write" {
			serve()
			return sftptest.OK
		}
		mu.Lock()
		defer mu.Unlock()
		f, err := os.OpenFile(b.file(r.Path), os.O_WRONLY|os.O_APPEND, 0)
		if err != nil {
			return sftptest.Failure
		}
		defer f.Close()
		if _, err := f.Write(r.Data); err != nil {
			return sftptest.Failure
		}
		return sftptest.OK
	})
}

// takeOnClose makes the server remove each written file when it is closed, and returns those files.
func (b *inbox) takeOnClose() (taken func() map[string][]byte) {
	var mu sync.Mutex
	files := map[string][]byte{}
	b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		serve()
		if r.Type == "close" && r.Writes {
			faulttest.Hit(b.t)
			mu.Lock()
			defer mu.Unlock()
			files[r.Path], _ = os.ReadFile(b.file(r.Path))
			_ = os.Remove(b.file(r.Path))
		}
		return sftptest.OK
	})
	return func() map[string][]byte {
		mu.Lock()
		defer mu.Unlock()
		return files
	}
}

func TestUploadWritesInOrder(t *testing.T) {
	speedtest.Slow(t)
	const large = 17 << 20 // worth two streams
	for name, tc := range map[string]struct {
		banner, extensions bool
		connections        int
	}{
		"extensions of OpenSSH":    {extensions: true},
		"another program for SFTP": {banner: true},
		"one connection":           {banner: true, extensions: true, connections: 1},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, large)
			b.LikeOpenSSH.Store(tc.banner)
			b.OpenSSHExtensions.Store(tc.extensions)
			b.Connections = tc.connections
			b.appendAll()
			b.must(t, b.file("f"), b.content)
		})
	}
	t.Run("OpenSSH on a file system that appends", func(t *testing.T) {
		b := newInbox(t, large)
		b.LikeOpenSSH.Store(true)
		b.OpenSSHExtensions.Store(true)
		b.appendAll()
		b.want("", b.content)
	})
}

func TestUploadResumes(t *testing.T) {
	speedtest.Slow(t)
	const size, cut = 5 << 20, 3 << 20 // the first 2 MiB are synced
	const lost = 200_000               // where zeros begin after the synced bytes
	zero := func(b *inbox) {
		f, err := os.OpenFile(b.partial(), os.O_WRONLY, 0)
		if err != nil {
			b.t.Fatal(err)
		}
		defer f.Close()
		if _, err := f.WriteAt(make([]byte, 100), b.Session.Synced+lost); err != nil {
			b.t.Fatal(err)
		}
	}
	opensOnce := func(b *inbox) {
		b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
			if _, err := os.Stat(b.file(r.Path)); r.Type == "open" && r.Writes && err == nil {
				return sftptest.Denied
			}
			serve()
			return sftptest.OK
		})
	}
	// The server writes only from the start of a file to its end.
	sequential := func(b *inbox) {
		var next atomic.Int64
		b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
			if r.Type == "open" {
				next.Store(0)
			}
			if r.Type == "write" && !next.CompareAndSwap(r.Offset, r.Offset+int64(len(r.Data))) {
				return sftptest.Failure
			}
			serve()
			return sftptest.OK
		})
	}
	// The server replaces the file when the first write arrives.
	replaces := func(b *inbox) {
		var once sync.Once
		b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
			if r.Type == "write" {
				faulttest.Hit(b.t)
				once.Do(func() { _ = os.Truncate(b.file(r.Path), 0) })
			}
			serve()
			return sftptest.OK
		})
	}
	unreadable := func(b *inbox) { b.refuse(sftptest.Denied, "read") }
	released := func(b *inbox) { // such a record has an offset, but nothing is known to be synced
		b.Session.Offset = cut
		b.Session.Synced = 0
		zero(b)
	}
	for name, tc := range map[string]struct {
		noSync, inPlace bool
		then            func(*inbox)
		// sent is how many bytes are sent after the interruption; 0 if that does not matter.
		sent int64
	}{
		"after what is read back":      {then: func(*inbox) {}, sent: size - cut},
		"without fsync":                {noSync: true, then: func(*inbox) {}, sent: size - cut},
		"before bytes that were lost":  {then: zero, sent: size - 2<<20 - lost},
		"lost without fsync":           {noSync: true, then: zero, sent: size},
		"after synced bytes":           {then: unreadable, sent: size - 2<<20},
		"neither synced nor readable":  {noSync: true, then: unreadable, sent: size},
		"record of an older version":   {then: released, sent: size},
		"file that opens only once":    {then: opensOnce, sent: size},
		"server without random access": {then: sequential},
		"server that replaces":         {then: replaces},
		"without stat":                 {then: func(b *inbox) { b.Replace = true; b.refuse(sftptest.Denied, statRequests...) }, sent: size - cut},
		"in place":                     {inPlace: true, then: func(*inbox) {}, sent: size - cut},
		"in place, no random access":   {inPlace: true, then: sequential},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, size)
			b.NoSync.Store(tc.noSync)
			b.Outgoing.InPlace = tc.inPlace
			b.interrupt(false, writeAt(cut))
			tc.then(b)
			b.read.Store(0)
			b.want("", b.content)
			if got := b.read.Load(); tc.sent != 0 && got != tc.sent {
				t.Errorf("%d bytes were sent, want %d", got, tc.sent)
			}
		})
	}
}

var statRequests = []string{"stat", "lstat", "fstat", "opendir"}

func TestUploadWithRefusedRequests(t *testing.T) {
	old := []byte("old")
	for _, tc := range []struct {
		refused string
		// These are the expected results if the destination is new, if it exists, and if it exists
		// but may be replaced.
		fresh, exists, replaced errcode.Code
		inPlace                 bool
	}{
		{refused: "lstat", exists: errcode.DestExists},
		{refused: "lstat stat fstat", exists: errcode.DestExists},
		{refused: "lstat stat fstat opendir", fresh: errcode.Status, exists: errcode.Status},
		{refused: "fsync setstat remove", exists: errcode.DestExists},
		{refused: "posix-rename", exists: errcode.DestExists},
		{refused: "rename posix-rename", fresh: errcode.UploadRename, exists: errcode.DestExists, replaced: errcode.UploadRename},
		{refused: "lstat stat fstat opendir fsync setstat remove rename posix-rename read", exists: errcode.Status, inPlace: true},
	} {
		t.Run(tc.refused, func(t *testing.T) {
			b := newInbox(t, 40<<10)
			b.Outgoing.InPlace = tc.inPlace
			for _, status := range []sftptest.Status{sftptest.Denied, sftptest.Unsupported} {
				b.refuse(status, strings.Fields(tc.refused)...)
				try := func(code errcode.Code, before []byte, replace bool) {
					t.Helper()
					_ = os.Remove(b.file("f"))
					if before != nil {
						if err := os.Chmod(write(t, b.file("f"), before), 0o644); err != nil {
							t.Fatal(err)
						}
					}
					b.Session = upload.Upload{}.Session
					b.Replace = replace
					if code == "" {
						before = b.content
					}
					b.want(code, before)
				}
				try(tc.fresh, nil, false)
				try(tc.exists, old, false)
				try(tc.replaced, old, true)
			}
		})
	}
}

// This server follows the protocol: a rename never replaces an existing file.
func TestUploadReplacesWithPlainRename(t *testing.T) {
	for _, works := range []bool{true, false} {
		b := newInbox(t, 10)
		b.Replace = true
		write(t, b.file("f"), []byte("old"))
		b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
			_, err := os.Stat(b.file("f"))
			if r.Type == "posix-rename" || (r.Type == "rename" && strings.HasSuffix(r.Path, "-part") && (err == nil || !works)) {
				return sftptest.Failure
			}
			serve()
			return sftptest.OK
		})
		if works {
			b.must(t, b.file("f"), b.content)
		} else {
			b.want(errcode.UploadRename, []byte("old"))
		}
	}
}

func TestUploadThatIsNotStored(t *testing.T) {
	// The server loses the last block. In the cases in which it reports an error, the file still
	// has the right size.
	for name, status := range map[string]map[string]sftptest.Status{
		"short file":  {},
		"close fails": {"close": sftptest.Failure},
		"fsync fails": {"fsync": sftptest.Failure},
	} {
		for inPlace, code := range map[bool]errcode.Code{false: errcode.SessionLost, true: errcode.UploadIncomplete} {
			t.Run(fmt.Sprint(name, inPlace), func(t *testing.T) {
				b := newInbox(t, 40<<10)
				b.Outgoing.InPlace = inPlace
				b.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
					if r.Type != "write" || r.Offset == 0 {
						serve()
					} else if len(status) > 0 {
						_ = os.Truncate(b.file(r.Path), b.Size)
					}
					return status[r.Type]
				})
				if got := b.send(); got != code {
					t.Errorf("the upload ended with %q, want %q", got, code)
				}
			})
		}
	}
	b := newInbox(t, 10)
	b.refuse(sftptest.Failure, "fsync") // the file is read back instead
	b.want("", b.content)
}

func TestUploadToServerThatTakesFiles(t *testing.T) {
	for _, replace := range []bool{false, true} {
		b := newInbox(t, 100)
		b.Replace = replace
		taken := b.takeOnClose()
		f := b.once(t)
		if f == nil || f.Err.Code != errcode.MaybeDuplicate || !strings.Contains(f.Err.Message, "--inplace (to move a file: cp") {
			t.Errorf("with a temporary file: %+v", f)
		}
		b.Session = upload.Upload{}.Session
		b.Outgoing.InPlace = true
		b.want("", nil)
		if len(taken()) != 2 || !bytes.Equal(taken()["f"], b.content) {
			t.Errorf("the server took %q", taken())
		}
	}
}

func TestUploadWithUnknownOutcome(t *testing.T) {
	remove := func(b *inbox) { _ = os.Remove(b.file("f")) }
	other := func(b *inbox) { write(b.t, b.file("f"), []byte("other")) }
	const size = 100 << 10
	for name, tc := range map[string]struct {
		inPlace bool
		lost    func(sftptest.Request) bool
		then    func(*inbox)
		code    errcode.Code
		there   []byte
		resent  int64
	}{
		"closed":             {inPlace: true, lost: ofType("close"), there: pattern(size)},
		"closed and taken":   {inPlace: true, lost: ofType("close"), then: remove, code: errcode.MaybeDuplicate},
		"cut and taken":      {inPlace: true, lost: writeAt(1), then: remove, code: errcode.MaybeDuplicate},
		"cut and replaced":   {inPlace: true, lost: writeAt(1), then: other, code: errcode.UploadIncomplete, there: []byte("other")},
		"renamed":            {lost: ofType("rename"), there: pattern(size)},
		"renamed and taken":  {lost: ofType("rename"), then: remove, code: errcode.MaybeDuplicate},
		"repeated on demand": {inPlace: true, lost: ofType("close"), there: pattern(size), resent: size, then: func(b *inbox) { remove(b); b.Outgoing.RepeatUnsafe = true }},
		"replaced on demand": {inPlace: true, lost: writeAt(1), there: pattern(size), resent: size, then: func(b *inbox) { other(b); b.Replace = true }},
	} {
		t.Run(name, func(t *testing.T) {
			b := newInbox(t, size)
			b.Outgoing.InPlace = tc.inPlace
			b.interrupt(true, tc.lost)
			if tc.then != nil {
				tc.then(b)
			}
			b.read.Store(0)
			b.want(tc.code, tc.there)
			if b.read.Load() != tc.resent {
				t.Errorf("%d bytes were sent again, want %d", b.read.Load(), tc.resent)
			}
		})
	}
}

func TestUploadInPlaceOfChangedSource(t *testing.T) {
	faulttest.AllowMisses(t) // the file must not be closed
	b := newInbox(t, 100<<10)
	b.Outgoing.InPlace = true
	b.Open = func(context.Context, int64, int64) (io.ReadCloser, error) {
		changed := iotest.ErrReader(errcode.Errorf(errcode.SourceChanged, "changed"))
		return io.NopCloser(io.MultiReader(bytes.NewReader(b.content[:50<<10]), changed)), nil
	}
	taken := b.takeOnClose()
	b.want(errcode.SourceChanged, nil)
	if len(taken()) > 0 {
		t.Error("the partial file was closed")
	}
}

func TestUploadSurvivesPanic(t *testing.T) {
	b := newInbox(t, 10)
	b.Finishing = func() bool { panic("broken") }
	var first *panics.Error
	ctx := panics.WithSupervisor(t.Context(), func(e *panics.Error) { first = e })
	b.Session.URL = b.URL + ".godwit-part"
	_, f := b.client.Send(ctx, &b.Upload, 0, upload.Progress{})
	if f == nil || f.Err.Code != errcode.Internal || first == nil || !bytes.Contains(first.Stack, []byte("TestUploadSurvivesPanic")) {
		t.Errorf("after a panic Send fails with %+v and the supervisor gets %v; want the code %s and a stack that names this test",
			f, first, errcode.Internal)
	}
}
