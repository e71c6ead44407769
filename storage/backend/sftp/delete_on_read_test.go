package sftp_test

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/internal/faulttest"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/transfer/errcode"
)

func TestDescribingDoesNotOpen(t *testing.T) {
	s := newSite(t)
	s.Intercept(faulttest.Optional(t, func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "open" {
			t.Error("the file was opened")
		}
		serve()
		return sftptest.OK
	}))
	head := s.all()
	head.Method = http.MethodHead
	r, err := s.client.Open(t.Context(), head)
	if err != nil || r.Size != int64(len(s.content)) || !r.Validator.Strong() {
		t.Fatalf("Open with HEAD = %+v, %v; want the size %d and a strong validator", r, err, len(s.content))
	}
}

func TestServerRemovesFileWhenItIsClosed(t *testing.T) {
	s := newSite(t)
	closed := make(chan struct{})
	s.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		serve()
		if r.Type == "close" && os.Remove(s.path) == nil {
			faulttest.Hit(t)
			close(closed)
		}
		return sftptest.OK
	})
	download, end := context.WithCancel(t.Context())
	defer end()
	var got bytes.Buffer
	for got.Len() < len(s.content) {
		req := s.all()
		req.Offset = int64(got.Len())
		req.Length = 1 << 20
		req.Retain = true
		r, err := s.client.Open(download, req)
		if err != nil {
			t.Fatalf("at byte %d: %v", got.Len(), err)
		}
		if _, err := got.ReadFrom(r.Body); err != nil {
			t.Fatal(err)
		}
		r.Body.Close()
	}
	if !bytes.Equal(got.Bytes(), s.content) {
		t.Error("other bytes have arrived")
	}
	end()
	<-closed
}

func TestEarlyEndIsNotTheEnd(t *testing.T) {
	s := newSite(t)
	write(t, s.path, s.content[:100_000])
	const endOfFile sftptest.Status = 1
	var reads atomic.Int32
	s.Intercept(func(r sftptest.Request, serve func()) sftptest.Status {
		if r.Type == "read" && reads.Add(1) == 2 {
			return endOfFile
		}
		serve()
		return sftptest.OK
	})
	r, err := s.client.Open(t.Context(), s.all())
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	if n, err := new(bytes.Buffer).ReadFrom(r.Body); err == nil || r.Size != 100_000 {
		t.Errorf("%d of %d bytes were delivered as the file", n, r.Size)
	}
}

func TestMailboxDeliversEachFileOnce(t *testing.T) {
	for name, mailbox := range map[string]*sftptest.DeleteOnRead{
		"refuses to describe an open file": {RefusesOpenFile: true},
		"loses a file that is described":   {LosesOpenFile: true},
		"one handle for each session":      {OneHandle: true},
		"no sizes":                         {NoSizes: true},
		"empties a file":                   {Empties: true},
	} {
		t.Run(name, func(t *testing.T) {
			withDistant(t, false, func(d *distant) {
				t := d.t
				d.client.Close()
				d.ServeDeleteOnRead(mailbox)
				names := d.put("f%d", 30)
				d.succeed(each(names, d.getSmall)...)
				large := pattern(backend.SmallFile + 1)
				write(t, filepath.Join(d.dir, "large"), large)
				d.succeed(d.get(t.Context(), "large", len(large), large))
				for _, name := range append(names, "large") {
					if n := mailbox.Opens(name); n != 1 {
						t.Errorf("%s was opened %d times", name, n)
					}
				}
			})
		})
	}
}

func TestFileThatIsTruncatedAtItsReportedSize(t *testing.T) {
	faulttest.Total(t) // at some sizes, an earlier read already reveals the change
	for _, size := range []int{1, 32<<10 - 1, 32 << 10, 32<<10 + 1, 300_000} {
		withDistant(t, false, func(d *distant) {
			path := filepath.Join(d.dir, "f")
			d.refuse = func(r sftptest.Request) sftptest.Status {
				switch {
				case r.Type == "open":
					write(d.t, path, pattern(size+10))
				case r.Type == "read" && r.Offset >= int64(size):
					faulttest.Hit(d.t)
					write(d.t, path, nil)
				}
				return sftptest.OK
			}
			if err := d.download(pattern(size)); !errcode.Has(err, errcode.SourceChanged) {
				t.Errorf("%d bytes: got %v", size, err)
			}
		})
	}
}

// refusePaths is a server that describes only open files.
func refusePaths(r sftptest.Request) sftptest.Status {
	if r.Type == "stat" || r.Type == "lstat" || r.Type == "opendir" {
		return sftptest.Denied
	}
	return sftptest.OK
}

func TestChangeOnServerThatDescribesOnlyOpenFiles(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "read" && r.Offset == 32<<10 {
				write(d.t, filepath.Join(d.dir, "f"), make([]byte, 100_001))
			}
			return refusePaths(r)
		}
		if err := d.download(pattern(100_000)); !errcode.Has(err, errcode.SourceChanged) {
			t.Errorf("got %v", err)
		}
	})
}

func TestVersionOnServerThatDescribesOnlyOpenFiles(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		d.refuse = refusePaths
		req := d.at(d.put("f%d", 1)[0]).Request()
		first, err := d.client.Open(d.t.Context(), req)
		d.succeed(err)
		d.succeed(first.Body.Close())

		req.Length = 0
		req.Size = first.Size
		req.Validator = first.Validator
		same, err := d.client.Open(d.t.Context(), req)
		d.succeed(err)
		d.succeed(same.Body.Close())

		req.Size++
		if _, err := d.client.Open(d.t.Context(), req); !errcode.Has(err, errcode.SourceChanged) {
			t.Errorf("got %v", err)
		}
	})
}

func TestUndescribedFileCanBeDeclined(t *testing.T) {
	withDistant(t, false, func(d *distant) {
		mailbox := &sftptest.DeleteOnRead{}
		d.client.Close()
		d.ServeDeleteOnRead(mailbox)
		d.refuse = refusePaths
		name := d.put("f%d", 1)[0]
		req := d.at(name).Request()
		req.BeforeOpen = func(backend.Info) *errcode.Error { return errcode.Errorf(errcode.DestExists, "the name is taken") }
		_, err := d.client.Open(d.t.Context(), req)
		if !errcode.Has(err, errcode.DestExists) || mailbox.Opens(name) > 0 {
			t.Errorf("got %v after %d opens", err, mailbox.Opens(name))
		}
	})
}

func TestMailboxThatDescribesNoPath(t *testing.T) {
	for _, mailbox := range []*sftptest.DeleteOnRead{{}, {Empties: true}, {RefusesOpenFile: true}, {LosesOpenFile: true}} {
		withDistant(t, false, func(d *distant) {
			d.client.Close()
			d.ServeDeleteOnRead(mailbox)
			d.refuse = refusePaths
			err := d.download(pattern(100_000))
			if (err != nil) != mailbox.LosesOpenFile || errcode.IsMissing(err) {
				t.Errorf("%+v: got %v", mailbox, err)
			}
		})
	}
}

func TestRequestsOfDownload(t *testing.T) {
	for openSSH, want := range map[bool]string{
		true:  "open fstat read read fstat close",
		false: "stat open read read close stat",
	} {
		withDistant(t, openSSH, func(d *distant) {
			var mu sync.Mutex
			var requests []string
			d.refuse = func(r sftptest.Request) sftptest.Status {
				faulttest.Hit(d.t)
				mu.Lock()
				defer mu.Unlock()
				requests = append(requests, r.Type)
				return sftptest.OK
			}
			d.succeed(d.getSmall(d.put("f%d", 1)[0]))
			time.Sleep(rtt) // nobody waits for the close
			mu.Lock()
			defer mu.Unlock()
			if got := strings.Join(requests, " "); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestEarlyEndNeedsASecondHandle(t *testing.T) {
	const size, end = 100_000, 32 << 10
	for name, c := range map[string]struct {
		// cutOpens is for how many opens the file ends early.
		cutOpens int32
		mailbox  bool
		want     errcode.Code
	}{
		"the reported size is too large": {cutOpens: 2},
		"the first handle was given up":  {cutOpens: 1, want: errcode.Reset},
		"the file is gone afterwards":    {cutOpens: 2, mailbox: true, want: errcode.SizeShort},
	} {
		withDistant(t, false, func(d *distant) {
			if c.mailbox {
				d.client.Close()
				d.ServeDeleteOnRead(&sftptest.DeleteOnRead{})
			}
			var opens atomic.Int32
			d.refuse = func(r sftptest.Request) sftptest.Status {
				if r.Type == "open" {
					opens.Add(1)
				}
				if r.Type == "read" && r.Offset+r.Length > end && opens.Load() <= c.cutOpens {
					return sftptest.EOF
				}
				return sftptest.OK
			}
			write(t, filepath.Join(d.dir, "f"), pattern(size))
			err := d.get(d.t.Context(), "f", size, pattern(size)[:end])
			if (err == nil) != (c.want == "") || (err != nil && !errcode.Has(err, c.want)) {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}

func TestFileThatIsRemovedWhileItIsReadIsNotMissing(t *testing.T) {
	for _, openSSH := range []bool{false, true} {
		withDistant(t, openSSH, func(d *distant) {
			d.refuse = func(r sftptest.Request) sftptest.Status {
				return map[string]sftptest.Status{"read": sftptest.NoSuchFile}[r.Type]
			}
			if err := d.getSmall(d.put("f%d", 1)[0]); !errcode.Has(err, errcode.Reset) {
				t.Errorf("got %v", err)
			}
		})
	}
}
