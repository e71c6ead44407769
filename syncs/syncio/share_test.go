package syncio_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/faulttest"
	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/file"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/syncs/plan"
	"godwit/syncs/syncio"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const rtt = 100 * time.Millisecond

// newDistantPair connects a local folder and a server like OpenSSH in virtual time.
func newDistantPair(t *testing.T, upload bool) (*pair, *sftptest.Server) {
	w := &world{T: t, backends: &backend.Resolver{}}
	far := &side{world: w, folder: speedtest.MemoryDir(t), clock: time.Now().Add(-time.Hour)}
	server := sftptest.NewDistant(t, far.folder, rtt)
	server.LikeOpenSSH.Store(true)
	server.OpenSSHExtensions.Store(true)
	far.Place = place.Of("sftp://" + server.Addr + "/~/")
	far.Headers = backendtest.Login(sftptest.User, sftptest.Password)
	far.Network = place.Network{HostKey: ssh.FingerprintSHA256(server.HostKey)}
	local, err := file.New(file.Config{})
	must(t, err)
	w.backends.Register(local.Bind, "file")
	config := network.Config{Policy: network.ForegroundPolicy(), Dial: server.Dial}
	w.backends.RegisterClient(sftp.New(sftp.Config{Endpoint: config}), "sftp")
	t.Cleanup(w.backends.Close)

	p := &pair{world: w, from: far, to: w.side("file", "near")}
	if upload {
		p.from, p.to = p.to, p.from
	}
	template := request.Spec{Source: p.from.End, Destination: p.to.End, Direction: request.DirectionTo(p.to.Place)}
	p.spec = plan.Spec{Name: "test", Template: template}
	return p, server
}

func TestCostOfATree(t *testing.T) {
	speedtest.Slow(t)
	const files = 300
	for name, c := range map[string]struct {
		software        string
		upload          bool
		trips, requests int
		unshared        bool
	}{
		"to OpenSSH":             {software: "OpenSSH_9.2", upload: true, trips: 28, requests: 20},
		"to rclone":              {software: "rclone/v1.60.1", upload: true, trips: 85, requests: 16},
		"from OpenSSH":           {software: "OpenSSH_9.2", trips: 8, requests: 7},
		"from rclone":            {software: "rclone/v1.60.1", trips: 27, requests: 7},
		"from SFTPGo":            {software: "SFTPGo_2.6.4", trips: 64, requests: 8},
		"from an unknown server": {software: "Go", trips: 300, requests: 8, unshared: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, server := newDistantPair(t, c.upload)
				server.Software.Store(&c.software)
				var requests atomic.Int32
				server.Intercept(func(_ sftptest.Request, serve func()) sftptest.Status {
					faulttest.Hit(t)
					requests.Add(1)
					serve()
					return sftptest.OK
				})
				var want []string
				for i := range files {
					name := fmt.Sprintf("a%d/b%02d/c%02d/f%03d", i/100, i/25, i/8, i)
					p.from.put(name, name)
					want = append(want, name+"=new")
				}
				entries := p.plan()
				requests.Store(0)
				began := time.Now()
				var unshared atomic.Bool
				p.finish(entries, syncio.Hooks{Unshared: func() { unshared.Store(true) }}, want...)
				if trips := int(time.Since(began) / rtt); trips > c.trips || int(requests.Load()) > c.requests*files {
					t.Errorf("the copy took %d round trips and %d requests, want at most %d and %d", trips, requests.Load(), c.trips, c.requests*files)
				}
				if unshared.Load() != c.unshared {
					t.Errorf("the hook Unshared was called: %v, want %v", unshared.Load(), c.unshared)
				}
				p.to.expect(p.from.files())
			})
		})
	}
}

func TestDownloadsDoNotWaitForFolderModes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := newDistantPair(t, false)
		var want []string
		for i := range 16 {
			name := fmt.Sprintf("a/b/c/d%d/e/f%02d", i/8, i)
			p.from.put(name, name)
			want = append(want, name+"=new")
		}
		const private = "a/b/c/d1"
		must(t, os.Chmod(filepath.Join(p.from.folder, private), 0o700))
		entries := p.plan()
		began := time.Now()
		p.finish(entries, syncio.Hooks{}, want...)
		if trips := int(time.Since(began) / rtt); trips > 2 {
			t.Errorf("copying took %d round trips, want 2: one to open the files and one to read them", trips)
		}
		p.to.expect(p.from.files())
		info, err := os.Stat(filepath.Join(p.to.folder, private))
		must(t, err)
		if mode := info.Mode().Perm(); mode != 0o700 {
			t.Errorf("private folder has mode %o, want 700", mode)
		}
	})
}

func TestSpellingsOnSFTP(t *testing.T) {
	for name, c := range map[string]struct {
		ignoresCase bool
		existing    string
		collisions  int
	}{
		"case matters":           {},
		"only new names":         {ignoresCase: true, collisions: 2},
		"a folder that is there": {ignoresCase: true, existing: "docs/old", collisions: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, server := newDistantPair(t, true)
				server.IgnoresCase.Store(c.ignoresCase)
				server.Software.Store(new("rclone/v1.60.1"))
				for _, name := range []string{"0", "Docs/sub/a", "docs/sub/b", "Name", "name"} { // the first is copied alone
					p.from.put(name, name)
				}
				if c.existing != "" {
					p.to.put(c.existing, "x")
				}
				entries := p.plan()
				must(t, p.Apply(t.Context(), entries, syncio.Hooks{}))
				collisions := 0
				for _, e := range entries {
					if e.Err != nil && e.Err.Code == errcode.NameCollision {
						collisions++
					} else if e.Source != nil && p.to.files()[e.Path] != e.Path {
						t.Errorf("%s is not at the destination (%v), which has %v", e.Path, e.Err, p.to.files())
					}
				}
				if collisions != c.collisions {
					t.Errorf("%d files have collided, want %d", collisions, c.collisions)
				}
			})
		})
	}
}

func TestSmallFilesShareConnections(t *testing.T) {
	speedtest.Slow(t)
	const (
		files       = 1 + 32 // the first is copied alone
		connections = 2
		waves       = 1 + 32/(connections*8)
	)
	for name, c := range map[string]struct {
		upload bool
		// trips is the limit for the round trips of a wave of files.
		trips int
		// limit is the value of --connections.
		limit int
	}{
		"download":   {trips: 2},
		"upload":     {upload: true, trips: 7},
		"no sharing": {limit: 1},
		"two files":  {limit: 2},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, _ := newDistantPair(t, c.upload)
				p.spec.Template.Connections = c.limit
				var want []string
				for i := range files {
					name := fmt.Sprintf("f%02d", i)
					p.from.put(name, strings.Repeat("x", i))
					want = append(want, name+"="+plan.New.String())
				}
				entries := p.plan()

				var open, reserved atomic.Int32
				connect := func(context.Context) (func(), error) {
					reserved.Add(1)
					if open.Add(1) > connections {
						t.Error("too many connections are used")
					}
					return func() { open.Add(-1) }, nil
				}
				began := time.Now()
				p.finish(entries, syncio.Hooks{Concurrency: connections, Connection: connect}, want...)
				const opening = 16 // for the files that open three more sessions, one with a login
				switch trips := int(time.Since(began) / rtt); {
				case open.Load() != 0:
					t.Errorf("%d connections are not released", open.Load())
				case c.limit > 0 && reserved.Load() < files:
					t.Errorf("%d files have shared %d connections", files, reserved.Load())
				case c.limit == 0 && !c.upload && trips > 2*c.trips+1: // the first file, the mode of its new folder, and one wave
					t.Errorf("%d round trips", trips)
				case c.limit == 0 && trips > waves*c.trips+opening:
					t.Errorf("%d round trips", trips)
				}
				p.to.expect(p.from.files())
			})
		})
	}
}

func TestConnectionsOnlyLowerTheConcurrency(t *testing.T) {
	local, err := file.New(file.Config{})
	must(t, err)
	w := &world{T: t, backends: &backend.Resolver{}}
	w.backends.Register(local.Bind, "file")
	t.Cleanup(w.backends.Close)
	template := request.Spec{Source: w.side("file", "from").End, Destination: w.side("file", "to").End}
	for limit, want := range map[int]int{0: 32, 1: 1, 3: 3, 64: 32} {
		spec := plan.Spec{Name: "test", Template: template}
		spec.Template.Connections = limit
		syncer, err := syncio.New(w.backends, &spec, spec.Rules(1, time.Now()))
		must(t, err)
		if got := syncer.Concurrency(); got != want {
			t.Errorf("with %d connections, %d files are copied at a time, want %d", limit, got, want)
		}
	}
}
