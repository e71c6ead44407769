//go:build integration

package protocols

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"godwit/actors"
	"godwit/actors/actorstest"
	"godwit/internal/network"
	"godwit/internal/seedtest"
	"godwit/internal/speedtest"
	"godwit/storage/backend"
	"godwit/storage/backend/backendtest"
	"godwit/storage/backend/file"
	"godwit/storage/storagetest"
	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var (
	firstSeed = flag.Uint64("seed", seedtest.Seed(), "seed of the first case")
	caseCount = flag.Int("cases", 0, "number of cases for each protocol and direction")
)

// atOnce is how many cases run at a time. Most of them wait for a retry.
const atOnce = 100

// subject is one protocol in one direction.
type subject struct {
	name   string
	upload bool
	// draw draws the faults of a case.
	draw func(r *rand.Rand) faults
	// mustComplete reports whether a transfer has to overcome the faults.
	mustComplete func(f *faults) bool
	// start starts the server and adds its client to the configuration. The returned function sets
	// the remote end of a transfer.
	start func(w *world, cfg *actors.Config) func(s *scenario, spec *request.Spec)
}

// world has the cases of a protocol that are running.
type world struct {
	*testing.T
	folder    string
	network   network.Config
	scenarios sync.Map
	// result, if not nil, reads and removes the file that an upload has left on the server.
	result func(s *scenario) ([]byte, bool)
}

var caseName = regexp.MustCompile(`case\d+`)

// scenarioOf returns the case that a path belongs to, or nil.
func (w *world) scenarioOf(path string) *scenario {
	found, _ := w.scenarios.Load(caseName.FindString(path))
	s, _ := found.(*scenario)
	return s
}

func TestProperty(t *testing.T) {
	cases := speedtest.Cases(t, 8, 60, speedtest.Sample(10_000))
	if *caseCount > 0 {
		cases = *caseCount
	}
	for _, p := range []subject{httpDown, httpUp, s3Down, s3Up, sftpDown, sftpUp, ftpDown, ftpUp} {
		t.Run(p.name, func(t *testing.T) { p.run(t, cases) })
	}
}

func (p subject) run(t *testing.T, cases int) {
	w := &world{T: t, folder: t.TempDir(), network: network.Config{Policy: network.ForegroundPolicy()}}
	buffers := backend.NewBufferPool(256 << 20)
	files, err := file.New(file.Config{Buffers: buffers})
	if err != nil {
		t.Fatal(err)
	}
	cfg := actors.Config{
		Node: "n1", Incarnation: "1", Records: storagetest.NewMemory(), Sealer: actorstest.Sealer{},
		Backends: &backend.Resolver{}, Buffers: buffers,
		Slots: atOnce, HostRules: actorstest.HostConnections(4 * atOnce), LeaseTimeout: time.Hour, Random: func() float64 { return 0 },
	}
	local := files.Bind
	if p.upload {
		local = backendtest.Unguarded(stableFiles{files, w})
	}
	cfg.Backends.Register(local, "file")
	address := p.start(w, &cfg)
	sys, err := actors.Start(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer sys.Stop(context.Background())

	var next, completed, wrong atomic.Int64
	var running sync.WaitGroup
	for range atOnce {
		running.Go(func() {
			for n := next.Add(1); n <= int64(cases) && wrong.Load() < 5; n = next.Add(1) {
				seed := *firstSeed + uint64(n) - 1
				s := newScenario(seed, p.draw(rand.New(rand.NewPCG(seed, 0))))
				w.scenarios.Store(s.name, s)
				if done, err := p.play(w, sys, s, address); err != nil {
					wrong.Add(1)
					t.Errorf("-seed %d: %v\n%+v", seed, err, s.faults)
				} else if done {
					completed.Add(1)
				}
				w.scenarios.Delete(s.name)
			}
		})
	}
	running.Wait()
	t.Logf("%d cases: %d completed, the others failed with an error", cases, completed.Load())
}

// play runs the transfer of a case and checks its outcome.
func (p subject) play(w *world, sys *actors.System, s *scenario, address func(*scenario, *request.Spec)) (completed bool, err error) {
	local := filepath.Join(w.folder, s.name)
	defer os.Remove(local)
	spec := request.Spec{ID: s.name, Direction: request.Download, Size: content.UnknownSize, Retries: 6, Connections: s.Connections}
	if s.Checksum {
		sum := sha256.Sum256(s.versions[0])
		spec.SHA256 = hex.EncodeToString(sum[:])
	}
	if p.upload {
		spec.Direction = request.Upload
		spec.Source.Place = place.Of("file://" + local)
		if err := writeSource(s, local); err != nil {
			return false, err
		}
	} else {
		spec.Destination.Place = place.Of("file://" + local)
		spec.PartSize = partSize
	}
	address(s, &spec)
	state, err := transferOnce(w.Context(), sys, spec)
	if err != nil {
		return false, err
	}
	if !p.upload {
		defer sys.Command(w.Context(), s.name, transfer.Purge{}, "") // frees the disk
	}

	got, err := os.ReadFile(local)
	exists := err == nil
	if p.upload {
		got, exists = w.result(s)
	}
	whole := bytes.Equal(got, s.versions[0]) || (s.current() == 1 && !s.Checksum && bytes.Equal(got, s.versions[1]))
	completed = state.Phase == transfer.PhaseCompleted
	switch {
	case completed && (!exists || !whole):
		return true, fmt.Errorf("success with %d other bytes", len(got))
	case exists && !whole:
		return false, fmt.Errorf("%d other bytes are published, after %w", len(got), state.Err)
	case !completed && p.mustComplete(&s.faults):
		return false, fmt.Errorf("the transfer has failed: %w", state.Err)
	}
	return completed, nil
}

// writeSource writes the source of an upload, and arranges for the change to overwrite it.
func writeSource(s *scenario, path string) error {
	s.onChange = func() {
		target := path
		if !s.InPlace {
			target += ".new"
		}
		// Errors are ignored: if the source stays unchanged, the case is easier but still valid.
		if os.WriteFile(target, s.versions[1], 0o600) == nil && !s.InPlace {
			_ = os.Rename(target, path)
		}
	}
	return errors.Join(os.WriteFile(path, s.versions[0], 0o600), os.Chtimes(path, time.Time{}, s.began.Add(-time.Hour)))
}

// stableFiles opens a source either before or after its change, never during the change. A file
// that is being rewritten is briefly empty or half written. An upload that started and ended within
// that moment would correctly send this third version. Files that are already open still see every
// step of the change.
type stableFiles struct {
	*file.Backend
	world *world
}

func (f stableFiles) Stat(ctx context.Context, at backend.Location) (backend.Info, error) {
	defer f.holdChange(at.Name())()
	return f.Backend.Stat(ctx, at)
}

func (f stableFiles) Open(ctx context.Context, req backend.Request) (*backend.Response, error) {
	defer f.holdChange(place.NameInStore(req.URL))()
	return f.Backend.Open(ctx, req)
}

func (f stableFiles) holdChange(name string) (release func()) {
	s := f.world.scenarioOf(name)
	if s == nil {
		return func() {}
	}
	s.mu.Lock()
	return s.mu.Unlock
}

// transferOnce creates a transfer and returns its last state.
func transferOnce(ctx context.Context, sys *actors.System, spec request.Spec) (*transfer.State, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	spec, invalid := request.Normalize(spec)
	if invalid != nil {
		return nil, invalid
	}
	last, _, err := sys.Create(ctx, spec, true)
	if refusal, ok := errors.AsType[*errcode.Error](err); ok {
		return &transfer.State{Phase: transfer.PhaseFailed, Err: refusal}, nil
	} else if err != nil {
		return nil, err
	}
	watch := sys.Watch([]string{spec.ID})
	defer watch.Close()
	for {
		snapshot, err := watch.Next(ctx)
		if errors.Is(err, io.EOF) {
			return &last.State, nil
		}
		if err != nil {
			return nil, fmt.Errorf("the transfer is %s after %w: %w", last.State.Phase, last.State.Err, err)
		}
		last = snapshot
	}
}
