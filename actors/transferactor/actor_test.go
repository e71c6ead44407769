package transferactor

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/actorstest"
	"godwit/actors/internal/base/message"
	"godwit/actors/internal/base/owner"
	"godwit/actors/internal/copying/ends"
	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/copying/spool"
	"godwit/actors/internal/scheduling/admission"
	"godwit/actors/internal/sharding/ownership"
	"godwit/actors/record"
	recordpb "godwit/protos/godwit/record/v1"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const partSize = 64 << 10

// meter records how long hosts asked for no requests, and the times of the ticks.
type meter struct {
	mu     sync.Mutex
	paused time.Duration
	ticks  []time.Time
}

// tick is a Config.LeaseIsLate, which each tick calls.
func (m *meter) tick() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ticks = append(m.ticks, time.Now())
	return false
}

func (m *meter) HostFailed(_ string, wait time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.paused += wait
}
func (*meter) Received(string, string, int64)                 {}
func (*meter) Sent(string, string, int64)                     {}
func (*meter) Refetched(string, int64)                        {}
func (*meter) Takeover(string, time.Duration)                 {}
func (*meter) Waited(string, request.Priority, time.Duration) {}
func (*meter) Ended(Outcome)                                  {}
func (*meter) Fenced()                                        {}
func (*meter) StateWrite(string, string, time.Duration)       {}

// shard starts one transfer, and grants it a slot when it requests one.
type shard struct {
	cfg   *Config
	given *Created
	pid   *actor.PID
	sent  int
}

func (s *shard) Receive(ctx actor.Context) {
	switch msg := ctx.Message().(type) {
	case *actor.Started:
		s.cfg.Admission = ctx.Self()
		id := s.given.View.State.Spec.ID
		start := Start{ID: id, Reports: ctx.Self(), NewRecord: s.given, AcquiredAt: time.Now()}
		s.pid = ctx.Spawn(actor.PropsFromProducer(func() actor.Actor { return New(s.cfg, start) }))
		ctx.Send(ctx.Self(), &admission.Granted{ID: id, Connections: 2})
	case *admission.Request:
		owner.SendLater(ctx, max(0, time.Until(msg.NotBefore)), &admission.Granted{ID: msg.ID, Connections: 2})
	case *admission.Granted:
		s.sent++
		ctx.Send(s.pid, &message.Numbered{Number: s.sent, Message: msg})
	}
}

// run runs a download of two parts for a minute of virtual time, and returns the log.
func run(t *testing.T, source *actorstest.Source, m *meter, spec request.Spec, changes ...func(*Config)) []string {
	t.Helper()
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	store := actorstest.Records()
	state := actorstest.Transfer(spec, transfer.PhaseQueued)
	rec := actorstest.Write(store, &state, &recordpb.Owner{Node: "n", Incarnation: "1"})
	objects := actorstest.NewObjects(backend.Limits{MinPart: 1, MaxPart: 1 << 30, Preferred: partSize, MaxParts: 100, Checkpoint: time.Second})
	system := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
	defer system.Shutdown()
	parent := &shard{given: &Created{Record: rec, View: rec.View()}, cfg: &Config{
		Self: ownership.Owner{Node: "n", Incarnation: "1"}, Started: time.Now(), Alone: true, Records: store,
		Stores: ends.Stores{Backends: actorstest.Backends(source, map[string]backend.PartWriter{"file": objects})},
		Spool:  &spool.Spool{}, Meter: m, Logger: logger, Random: store.Random, Readers: &fetch.Readers{},
		Claims:      &ownership.Claims{Serves: func(ownership.Owner) bool { return true }},
		NewScope:    func() *owner.Scope { return owner.NewScope(t.Context()) },
		Postpone:    func(string) bool { return false },
		Publish:     func(string, *record.View) {},
		Cordoned:    func() bool { return false },
		Shortage:    func(*request.Spec) string { return "" },
		Transferred: func(string, request.Kind, int64) {},
		Links:       admission.NewLinks(),
	}}
	parent.cfg.LeaseIsLate = m.tick
	for _, change := range changes {
		change(parent.cfg)
	}
	pid := system.Root.Spawn(actor.PropsFromProducer(func() actor.Actor { return parent }))
	<-time.After(time.Minute)
	synctest.Wait()
	_ = system.Root.StopFuture(pid).Wait()
	synctest.Wait()
	return strings.Split(strings.TrimSpace(log.String()), "\n")
}

// TestLogTellsWhatBecameOfATransfer checks the log lines of each transfer.
func TestLogTellsWhatBecameOfATransfer(t *testing.T) {
	for name, tc := range map[string]struct {
		spec request.Spec
		want []string
	}{
		"completed": {
			request.Spec{ID: "good", Source: place.EndAt("http://user.example/f?token=SECRET")},
			[]string{`level=INFO msg="transfer started" transfer=good host=user.example`, `level=INFO msg="transfer completed" transfer=good host=user.example bytes=131072 seconds=`},
		},
		"failed": {
			request.Spec{ID: "bad", Source: place.EndAt("https://origin.example/f"), SHA256: strings.Repeat("0", 64)},
			[]string{
				`level=INFO msg="transfer started" transfer=bad host=`,
				`level=INFO msg="transfer will be retried" transfer=bad host=`,
				`level=WARN msg="transfer failed" transfer=bad host=origin.example bytes=131072 seconds=`,
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := run(t, actorstest.NewSource(t, 2*partSize), &meter{}, tc.spec)
				told := slices.DeleteFunc(slices.Clone(log), func(line string) bool { return !strings.Contains(line, " host=") })
				if !slices.EqualFunc(told, tc.want, strings.Contains) {
					t.Fatalf("the log is %q, want lines with a host that contain %q", log, tc.want)
				}
				if strings.Contains(strings.Join(log, " "), "SECRET") {
					t.Errorf("a secret is logged: %q", log)
				}
				if name == "failed" && !strings.Contains(told[2], "code=checksum.mismatch") {
					t.Errorf("no reason in %q", told[2])
				}
			})
		})
	}
}

// TestMeterHearsOfHostsThatThrottle: the first response asks for a pause.
func TestMeterHearsOfHostsThatThrottle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := actorstest.NewSource(t, 2*partSize)
		m := &meter{}
		source.Script = func(request int, _ backend.Request) actorstest.Answer {
			if request == 1 {
				return actorstest.Answer{Err: &errcode.Error{Code: errcode.StatusRetry, Status: 429, RetryAfter: 10 * time.Second}}
			}
			return actorstest.Answer{}
		}
		log := run(t, source, m, request.Spec{ID: "t", Source: place.EndAt("https://origin.example/f")})
		if m.paused != 10*time.Second || !strings.Contains(log[len(log)-1], "transfer completed") {
			t.Errorf("paused for %s: %q", m.paused, log)
		}
	})
}

func TestDownloadTicksSeldomUntilItsResponse(t *testing.T) {
	const ms = time.Millisecond
	for name, tc := range map[string]struct {
		answer  actorstest.Answer
		maxTime time.Duration
		first   []time.Duration
	}{
		"small file":   {actorstest.Answer{Delay: 500 * ms}, 0, []time.Duration{700 * ms}},
		"slow server":  {actorstest.Answer{Delay: 2500 * ms}, 0, []time.Duration{1000 * ms, 2000 * ms, 2700 * ms}},
		"maximum time": {actorstest.Answer{Delay: 2500 * ms}, time.Hour, []time.Duration{200 * ms, 400 * ms, 600 * ms}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				source := actorstest.NewSource(t, partSize)
				source.Script = func(int, backend.Request) actorstest.Answer { return tc.answer }
				m := &meter{}
				began := time.Now()
				run(t, source, m, request.Spec{ID: "t", Source: place.EndAt("http://origin.example/f"), MaxTime: tc.maxTime})
				var first []time.Duration
				for _, at := range m.ticks[:min(len(m.ticks), 3)] {
					first = append(first, at.Sub(began))
				}
				if !slices.Equal(first, tc.first) {
					t.Errorf("the first ticks come after %v, want %v", first, tc.first)
				}
			})
		})
	}
}
