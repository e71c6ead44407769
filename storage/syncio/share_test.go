package syncio_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ssh"

	"godwit/internal/network"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/file"
	"godwit/storage/backend/sftp"
	"godwit/storage/backend/sftp/sftptest"
	"godwit/storage/syncio"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/syncs"
)

func TestSmallFilesShareConnections(t *testing.T) {
	speedtest.Slow(t)
	const (
		rtt         = 100 * time.Millisecond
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
				w := &world{T: t, backends: &backend.Resolver{}}
				far := &side{world: w, folder: t.TempDir(), clock: time.Now().Add(-time.Hour)}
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
				if c.upload {
					p.from, p.to = p.to, p.from
				}
				template := request.Spec{Source: p.from.End, Destination: p.to.End, Direction: request.DirectionTo(p.to.Place)}
				template.Connections = c.limit
				p.spec = syncs.Spec{Name: "test", Template: template}
				var want []string
				for i := range files {
					name := fmt.Sprintf("f%02d", i)
					p.from.put(name, strings.Repeat("x", i))
					want = append(want, name+"="+syncs.New.String())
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
				case c.limit == 0 && !c.upload && trips > 2*c.trips: // tiny downloads need one wave after the first file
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
		spec := syncs.Spec{Name: "test", Template: template}
		spec.Template.Connections = limit
		syncer, err := syncio.New(w.backends, &spec, spec.Rules(1, time.Now()))
		must(t, err)
		if got := syncer.Concurrency(); got != want {
			t.Errorf("with %d connections, %d files are copied at a time, want %d", limit, got, want)
		}
	}
}
