package sftp_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/faulttest"
	"godwit/internal/hostgate"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/backend/upload"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

const rtt = 100 * time.Millisecond

// distant is a server in virtual time, and a client that has a session on it.
type distant struct {
	*sftptest.Server
	t      *testing.T
	dir    string
	client *sftp.Client
	mode   place.SFTPMode
	// requests counts the requests, and refuse may answer them.
	requests atomic.Int32
	refuse   func(sftptest.Request) sftptest.Status
}

func withDistant(t *testing.T, openSSH bool, test func(*distant)) {
	withServer(t, func(d *distant) {
		d.LikeOpenSSH.Store(openSSH)
		d.OpenSSHExtensions.Store(openSSH)
	}, test)
}

// withServer is like withDistant, and calls setUp before the first connection.
func withServer(t *testing.T, setUp, test func(*distant)) {
	synctest.Test(t, func(t *testing.T) {
		d := &distant{t: t, dir: t.TempDir()}
		d.Server = sftptest.NewDistant(t, d.dir, rtt)
		setUp(d)
		hits := faulttest.ExpectField(t, &d.refuse)
		d.Intercept(faulttest.Optional(t, func(r sftptest.Request, serve func()) sftptest.Status {
			d.requests.Add(1)
			if d.refuse != nil {
				status := d.refuse(r)
				hits.Count(d.refuse, status)
				if status != sftptest.OK {
					return status
				}
			}
			serve()
			return sftptest.OK
		}))
		d.client = sftp.New(sftp.Config{Endpoint: network.Config{Policy: network.ForegroundPolicy(), Dial: d.Dial}})
		t.Cleanup(d.client.Close)
		if _, err := d.client.Stat(t.Context(), d.at("none")); !errcode.IsMissing(err) {
			t.Fatal(err)
		}
		test(d)
	})
}

func (d *distant) at(name string) backend.Location {
	return backend.Location{End: place.End{
		Place:   place.Of("sftp://" + d.Addr + "/~/" + name),
		Headers: login(sftptest.User, sftptest.Password),
		Network: place.Network{HostKey: ssh.FingerprintSHA256(d.HostKey), SFTPMode: d.mode},
	}}
}

// put creates files whose content is their name, and returns the names.
func (d *distant) put(format string, n int) (names []string) {
	for i := range n {
		name := fmt.Sprintf(format, i)
		if err := os.MkdirAll(filepath.Dir(filepath.Join(d.dir, name)), 0o700); err != nil {
			d.t.Fatal(err)
		}
		write(d.t, filepath.Join(d.dir, name), []byte(name))
		names = append(names, name)
	}
	return names
}

// get reads a file whose listing has the given size, and compares it with want.
func (d *distant) get(ctx context.Context, name string, listed int, want []byte) error {
	r, err := d.client.Open(backend.WithSmallFile(ctx, int64(listed)), d.at(name).Request())
	if err != nil {
		return err
	}
	defer r.Body.Close()
	got, err := io.ReadAll(r.Body)
	if err == nil && !bytes.Equal(got, want) {
		d.t.Errorf("%s has %d bytes that differ from the %d wanted", name, len(got), len(want))
	}
	return err
}

func (d *distant) getSmall(name string) error {
	return d.get(d.t.Context(), name, len(name), []byte(name))
}

// send uploads a file as a sync does.
func (d *distant) send(name string, replace bool) error {
	at := d.at(name)
	up := newSending(d.client, at.URL(), []byte(name))
	up.Network = at.Network
	up.Replace = replace
	up.Session.URL = at.URL() + ".godwit-part"
	ctx := backend.WithSmallFile(d.t.Context(), up.Size)
	if _, f := d.client.Send(ctx, &up.Upload, 0, upload.Progress{Confirmed: func(int64, time.Time) {}}); f != nil {
		return f.Err
	}
	path := filepath.Join(d.dir, name)
	got, _ := os.ReadFile(path)
	if info, err := os.Stat(path); err != nil || string(got) != name || !info.ModTime().Equal(made) {
		d.t.Errorf("%s has %q: %v, %v", name, got, info, err)
	}
	return nil
}

// each calls do for all names at once, and returns the errors.
func each(names []string, do func(string) error) []error {
	errs := make([]error, len(names))
	var all sync.WaitGroup
	for i, name := range names {
		all.Go(func() { errs[i] = do(name) })
	}
	all.Wait()
	return errs
}

func (d *distant) succeed(errs ...error) {
	d.t.Helper()
	for _, err := range errs {
		if err != nil {
			d.t.Fatal(err)
		}
	}
}

// costs checks the round trips and the requests of some work, and that it needs no further login.
func (d *distant) costs(trips, requests int, work func()) {
	d.t.Helper()
	d.requests.Store(0)
	began := time.Now()
	work()
	took := time.Since(began)
	time.Sleep(rtt) // for the requests that nobody waits for
	if took > time.Duration(trips)*rtt || int(d.requests.Load()) > requests || d.Accepted.Load() != 1 {
		d.t.Errorf("%d round trips, %d requests and %d logins, want at most %d, %d and 1",
			took/rtt, d.requests.Load(), d.Accepted.Load(), trips, requests)
	}
}

func TestCostOfSmallDownloads(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 32)
		d.costs(2, 32*6, func() { d.succeed(each(names, d.getSmall)...) })
	})
	withDistant(t, false, func(d *distant) {
		name := d.put("f%d", 1)[0]
		d.costs(6, 6, func() { d.succeed(d.getSmall(name)) })
	})
}

func TestCostOfSmallUploads(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := []string{"a", "b", "c", "d"}
		send := func(replace bool) func() {
			return func() { d.succeed(each(names, func(name string) error { return d.send(name, replace) })...) }
		}
		d.costs(4, 4*12, send(false))
		d.costs(5, 4*13, send(true)) // replacing a private file waits until the temporary file is private too
		for _, name := range names {
			d.succeed(os.Chmod(filepath.Join(d.dir, name), 0o644))
		}
		d.costs(4, 4*13, send(true))
	})
}

// A transfer has no listing that tells it the size of its file.
func TestSmallTransfersShareASession(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 16)
		d.costs(3, 16*7, func() {
			d.succeed(each(names, func(name string) error {
				if got := readAll(d.t, d.client, d.at(name).Request()); string(got) != name {
					return fmt.Errorf("%s has %q", name, got)
				}
				return nil
			})...)
		})
		d.costs(4, 4*12, func() {
			d.succeed(each(names[:4], func(name string) error {
				up := newSending(d.client, d.at(name+"-up").URL(), []byte(name))
				up.Network = d.at(name).Network
				up.Session.URL = up.URL + ".godwit-part"
				if _, f := d.client.Send(d.t.Context(), &up.Upload, 0, upload.Progress{Confirmed: func(int64, time.Time) {}}); f != nil {
					return f.Err
				}
				return nil
			})...)
		})
	})
}

func TestFilesThatStartTogetherReadTheClockOnce(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		var created atomic.Int32
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "open" {
				faulttest.Hit(d.t)
				created.Add(1)
			}
			return sftptest.OK
		}
		d.succeed(each(d.put("%d/f", 20), func(name string) error {
			_, known, err := d.client.ClockOffset(d.t.Context(), d.at(name))
			if !known {
				return fmt.Errorf("%s: the clock is unknown: %w", name, err)
			}
			return nil
		})...)
		if created.Load() != 1 {
			d.t.Errorf("%d files were created, want 1", created.Load())
		}
	})
}

func TestOnlySharedSessionsAllowMoreTransfers(t *testing.T) {
	for openSSH, want := range map[bool]int{false: 1, true: 4} {
		withDistant(t, openSSH, func(d *distant) {
			name := d.put("f%d", 1)[0]
			gates := hostgate.New()
			d.succeed(d.get(gates.Context(d.t.Context(), hostgate.Call{Host: "host"}), name, len(name), []byte(name)))
			if got := gates.StreamsPerConnection("host"); got != want {
				d.t.Errorf("OpenSSH %v: %d transfers count as one connection, want %d", openSSH, got, want)
			}
		})
	}
}

func TestCostOfListing(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("%02d/sub/f", 16)
		const levels, folders = 3, 1 + 2*16
		d.costs(2*levels, 4*folders, func() {
			var got []string
			for entry, err := range d.client.List(d.t.Context(), d.at(""), backend.ListOptions{Recursive: true}) {
				d.succeed(err)
				got = append(got, entry.Path)
			}
			if strings.Join(got, " ") != strings.Join(names, " ") {
				d.t.Errorf("the listing is %v", got)
			}
		})
	})
}

func TestDescribingAFolderKeepsTheSession(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		d.put("sub/f%d", 1)
		for range 2 {
			d.costs(1, 1, func() {
				if _, err := d.client.Stat(d.t.Context(), d.at("sub")); !errcode.Has(err, errcode.Status) {
					d.t.Errorf("got %v", err)
				}
			})
		}
	})
}

func TestListedSizeIsOnlyAHint(t *testing.T) {
	for _, openSSH := range []bool{false, true} {
		withDistant(t, openSSH, func(d *distant) {
			for _, size := range []int{0, 10, 1000, backend.SmallFile + 1} {
				write(d.t, filepath.Join(d.dir, "f"), pattern(size))
				d.succeed(d.get(d.t.Context(), "f", 10, pattern(size)))
			}
		})
	}
}

func TestSmallFileThatChangesWhileItIsRead(t *testing.T) {
	for _, openSSH := range []bool{false, true} {
		withDistant(t, openSSH, func(d *distant) {
			name := d.put("f%d", 1)[0]
			d.refuse = func(r sftptest.Request) sftptest.Status {
				if r.Type == "read" {
					faulttest.Hit(d.t)
					_ = os.Chtimes(filepath.Join(d.dir, name), made, made)
				}
				return sftptest.OK
			}
			if err := d.getSmall(name); !errcode.Has(err, errcode.SourceChanged) {
				d.t.Errorf("got %v", err)
			}
		})
	}
}

func TestPipelinedUploadKeepsItsChecks(t *testing.T) {
	for refused, want := range map[string]errcode.Code{"write": errcode.StatusRetry, "close": errcode.SessionLost} {
		withDistant(t, true, func(d *distant) {
			d.refuse = func(r sftptest.Request) sftptest.Status {
				return map[string]sftptest.Status{refused: sftptest.Failure}[r.Type]
			}
			err := d.send("f", false)
			if _, missing := os.Stat(filepath.Join(d.dir, "f")); !errcode.Has(err, want) || missing == nil {
				d.t.Errorf("after a refused %s: %v, %v", refused, err, missing)
			}
		})
	}
	withDistant(t, true, func(d *distant) {
		if err := d.send(d.put("f%d", 1)[0], false); !errcode.Has(err, errcode.DestExists) {
			d.t.Errorf("a file that exists: %v", err)
		}
	})
}

func TestLimitsOfServer(t *testing.T) {
	speedtest.Slow(t)
	for name, c := range map[string]struct {
		openSSH              bool
		connections, handles int32
	}{
		"no limits":               {},
		"one connection":          {connections: 1},
		"one handle":              {handles: 1},
		"one of each":             {connections: 1, handles: 1},
		"OpenSSH with few files":  {openSSH: true, handles: 3},
		"OpenSSH, one connection": {openSSH: true, connections: 1},
	} {
		t.Run(name, func(t *testing.T) {
			withDistant(t, c.openSSH, func(d *distant) {
				d.MaxConnections.Store(c.connections)
				d.MaxHandles.Store(c.handles)
				names := d.put("f%d", 40)
				d.succeed(each(names, d.getSmall)...)
				d.succeed(each(names, func(name string) error { return d.send(name, true) })...)
				if n := d.Logins.Load(); n > 4 {
					d.t.Errorf("%d logins", n)
				}
			})
		})
	}
}

func TestUsersDoNotHoldUpEachOther(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 8)
		write(d.t, filepath.Join(d.dir, "large"), pattern(1<<20))
		abandoned, err := d.client.Open(backend.WithSmallFile(d.t.Context(), 1), d.at("large").Request())
		d.succeed(err)
		defer abandoned.Body.Close()
		_, err = abandoned.Body.Read(make([]byte, 1))
		d.succeed(err)
		time.Sleep(rtt)
		canceled, cancel := context.WithTimeout(d.t.Context(), rtt/4)
		defer cancel()
		d.costs(2, 8*6, func() {
			errs := each(names, func(name string) error {
				if name == names[0] {
					return d.get(canceled, name, len(name), nil)
				}
				return d.getSmall(name)
			})
			if errs[0] == nil {
				d.t.Error("the canceled request has succeeded")
			}
			d.succeed(errs[1:]...)
		})
	})
}

func TestLostConnectionFailsEachUser(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 8)
		time.AfterFunc(rtt*5/4, d.Cut)
		for _, err := range each(names, d.getSmall) {
			if !errcode.Has(err, errcode.Reset) {
				d.t.Errorf("got %v", err)
			}
		}
		d.succeed(each(names, d.getSmall)...)
	})
}

func TestSlowServerIsNoStall(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		d.refuse = func(sftptest.Request) sftptest.Status {
			faulttest.Hit(d.t)
			time.Sleep(20 * time.Second)
			return sftptest.OK
		}
		d.succeed(each(d.put("f%d", 8), d.getSmall)...)
	})
}

func TestFileThatBlocksItsSession(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 8)
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "open" && r.Path == names[0] {
				faulttest.Hit(d.t)
				<-d.t.Context().Done()
			}
			return sftptest.OK
		}
		for _, err := range each(names, d.getSmall) {
			if err == nil || backend.AsError(err).Code.Class() != errcode.Transient {
				d.t.Errorf("in the blocked session: %v", err)
			}
		}
		d.succeed(each(names, d.getSmall)[1:]...)
	})
}

func TestLargeFileOutwaitsOtherUsers(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		d.MaxConnections.Store(1)
		d.MaxChannels.Store(2)
		content := pattern(backend.SmallFile + 1)
		write(d.t, filepath.Join(d.dir, "large"), content)
		for range 65 { // the last one finds that there can be no third session
			slow, err := d.client.Open(backend.WithSmallFile(d.t.Context(), 1), d.at("large").Request())
			d.succeed(err)
			d.t.Cleanup(func() { _ = slow.Body.Close() })
		}
		d.succeed(d.get(d.t.Context(), "large", len(content), content))
	})
}

func TestDeliveredFileIsNotDescribed(t *testing.T) {
	for _, status := range []sftptest.Status{sftptest.NoSuchFile, sftptest.Failure} {
		testDeleteOnRead(t, status)
	}
}

func testDeleteOnRead(t *testing.T, stat sftptest.Status) {
	t.Helper()
	withDistant(t, false, func(d *distant) {
		var delivered sync.Map
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "read" {
				delivered.Store(r.Path, true)
			}
			if _, gone := delivered.Load(r.Path); !gone {
				return sftptest.OK
			}
			return map[string]sftptest.Status{"fstat": sftptest.Failure, "stat": stat}[r.Type]
		}
		d.succeed(each(d.put("f%d", 4), d.getSmall)...)
	})
}

func TestOneFileInASession(t *testing.T) {
	speedtest.Slow(t)
	for _, openSSH := range []bool{false, true} {
		for _, status := range []sftptest.Status{sftptest.Denied, sftptest.NoSuchFile, sftptest.Failure} {
			for _, uploads := range []bool{false, true} {
				withDistant(t, openSSH, func(d *distant) {
					d.MaxConnections.Store(1)
					d.MaxHandles.Store(1)
					d.HandleRefusal.Store(uint32(status))
					do := d.getSmall
					if uploads {
						do = func(name string) error { return d.send(name, true) }
					}
					d.succeed(each(d.put("f%d", 12), do)...)
				})
			}
		}
	}
}

func TestRefusedRenameIsRepeatedAlone(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		var unfinished atomic.Int32
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Path == "a.godwit-part" && strings.HasSuffix(r.Type, "rename") && unfinished.Load() > 1 {
				return sftptest.Denied
			}
			return sftptest.OK
		}
		write(d.t, filepath.Join(d.dir, "large"), pattern(1<<20))
		other, err := d.client.Open(backend.WithSmallFile(d.t.Context(), 1), d.at("large").Request())
		d.succeed(err)
		unfinished.Store(2)
		time.AfterFunc(50*rtt, func() {
			unfinished.Store(1)
			_ = other.Body.Close()
		})
		d.succeed(d.send("a", false))
	})
}

func TestForbiddenFileKeepsSessionsShared(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		names := d.put("f%d", 16)
		d.refuse = func(r sftptest.Request) sftptest.Status {
			if r.Type == "open" && r.Path == names[0] {
				return sftptest.Denied
			}
			return sftptest.OK
		}
		errs := each(names, d.getSmall)
		if !errcode.Has(errs[0], errcode.Status) {
			d.t.Errorf("the forbidden file: %v", errs[0])
		}
		d.succeed(errs[1:]...)
		d.costs(2, 15*6, func() { d.succeed(each(names[1:], d.getSmall)...) })
	})
}

// limitOpenFiles makes the server forbid more than so many open files in all its sessions.
func (d *distant) limitOpenFiles(most int32) {
	var open atomic.Int32
	d.refuse = func(r sftptest.Request) sftptest.Status {
		switch {
		case r.Type == "close":
			open.Add(-1)
		case r.Type == "open" && open.Add(1) > most:
			open.Add(-1)
			return sftptest.Denied
		}
		return sftptest.OK
	}
}

func TestOpenFilesOfAnAccount(t *testing.T) {
	speedtest.Slow(t)
	for _, openSSH := range []bool{false, true} {
		for _, most := range []int32{1, 3} {
			for _, uploads := range []bool{false, true} {
				withDistant(t, openSSH, func(d *distant) {
					d.limitOpenFiles(most)
					do := d.getSmall
					if uploads {
						do = func(name string) error { return d.send(name, true) }
					}
					d.succeed(each(d.put("f%d", 40), do)...)
				})
			}
		}
	}
}

func TestRefusalBesideLargeFileIsRetryable(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		d.limitOpenFiles(1)
		names := d.put("f%d", 8)
		d.succeed(each(names, d.getSmall)...) // the server shows its limit
		write(d.t, filepath.Join(d.dir, "large"), pattern(1<<20))
		large, err := d.client.Open(d.t.Context(), d.at("large").Request())
		d.succeed(err)
		for _, err := range each(names, d.getSmall) {
			if !errcode.Has(err, errcode.StatusRetry) {
				d.t.Errorf("got %v", err)
			}
		}
		d.succeed(large.Body.Close())
		d.succeed(each(names, d.getSmall)...)
	})
}

func TestManyForbiddenFiles(t *testing.T) {
	withDistant(t, true, func(d *distant) {
		d.limitOpenFiles(0)
		names := d.put("f%d", 80)
		began := time.Now()
		for _, err := range each(names, d.getSmall) {
			if !errcode.Has(err, errcode.Status) {
				d.t.Errorf("got %v", err)
			}
		}
		if trips := int(time.Since(began) / rtt); trips > 2*len(names) {
			d.t.Errorf("%d round trips", trips)
		}
	})
}
