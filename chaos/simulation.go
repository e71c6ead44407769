package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"godwit/chaos/history"
	"godwit/chaos/nodes"
	"godwit/chaos/proxy"
	"godwit/storage/backend/s3/s3test"
)

// SimulationOptions configures a batch of simulated chaos runs. Zero values select the defaults.
type SimulationOptions struct {
	// Program is the executable that runs each seed. It must call [ServeSimulation], and defaults to the current
	// executable.
	Program string
	// Env holds additional environment variables for Program.
	Env []string
	// Folder is where each run's subfolder is created. Subfolders are kept only for failed runs, unless Keep is set.
	Folder string
	Keep   bool
	// Seed is the first seed, and Seeds is the number of consecutive seeds to run. Each is run Repeat times, because
	// goroutine scheduling is not determined by the seed.
	Seed          uint64
	Seeds, Repeat int
	// Mix holds the settings shared by all runs. Fields left at zero are chosen from the seed.
	Mix MixOptions
	// Workers is the number of seeds to run concurrently. It defaults to the number of CPUs.
	Workers int
	// Ended, if not nil, is called after each run. The calls are serialized.
	Ended func(SimulatedRun)
}

// faultsPerSeed is the default number of faults in a simulated run.
const faultsPerSeed = 100

// Simulate runs chaos tests in virtual time. Each runs in its own process, so that a panic or hang does not affect the
// others.
func Simulate(ctx context.Context, opts SimulationOptions) (SimulationReport, error) {
	if opts.Program == "" {
		var err error
		if opts.Program, err = os.Executable(); err != nil {
			return SimulationReport{}, fmt.Errorf("simulate: %w", err)
		}
	}
	var (
		mu     sync.Mutex // guards report
		report SimulationReport
		group  errgroup.Group
	)
	group.SetLimit(cmp.Or(opts.Workers, runtime.GOMAXPROCS(0)))
	repeat := max(opts.Repeat, 1)
	for i := range max(opts.Seeds, 1) * repeat {
		group.Go(func() error {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			run, err := opts.run(ctx, opts.Seed+uint64(i/repeat))
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			report.Runs = append(report.Runs, run)
			if opts.Ended != nil {
				opts.Ended(run)
			}
			return nil
		})
	}
	err := group.Wait()
	slices.SortStableFunc(report.Runs, func(a, b SimulatedRun) int { return cmp.Compare(a.Seed, b.Seed) })
	return report, err
}

// run runs one seed. It returns an error only if the run's outcome could not be determined.
func (o SimulationOptions) run(ctx context.Context, seed uint64) (SimulatedRun, error) {
	run := SimulatedRun{Seed: seed}
	var err error
	if run.Folder, err = os.MkdirTemp(o.Folder, fmt.Sprintf("seed-%d-", seed)); err != nil {
		return run, fmt.Errorf("simulate: %w", err)
	}
	job := mixOf(seed, o.Mix)
	job.Mix.Folder = run.Folder
	text, err := json.Marshal(job)
	if err != nil {
		return run, fmt.Errorf("simulate: %w", err)
	}
	log, err := os.Create(filepath.Join(run.Folder, "harness.log"))
	if err != nil {
		return run, fmt.Errorf("simulate: %w", err)
	}
	defer log.Close()
	fmt.Fprintf(log, "%s\n", text)
	worker, err := nodes.StartTo(log, o.Program, nil, slices.Concat(o.Env, []string{
		simulationVariable + "=" + string(text),
		"HOME=" + run.Folder,
		"AWS_ACCESS_KEY_ID=" + s3test.AccessKey,
		"AWS_SECRET_ACCESS_KEY=" + s3test.SecretKey,
		"AWS_ENDPOINT_URL=" + nodes.SimulatedS3,
		"AWS_CA_BUNDLE=",
		"GOMAXPROCS=1",
		"GODEBUG=gcshrinkstackoff=1,tlsmlkem=0",
		"GOGC=400",
		"GOTRACEBACK=all",
	}))
	if err != nil {
		return run, err
	}
	code, err := worker.Wait(ctx)
	if err != nil {
		worker.Kill()
		return run, errors.Join(err, os.RemoveAll(run.Folder))
	}
	run.CPU = worker.CPU()
	if code != 0 {
		run.Err = fmt.Errorf("exit code %d: %s", code, cause(log.Name()))
		return run, nil
	}
	if text, err = os.ReadFile(filepath.Join(run.Folder, reportFile)); err != nil {
		return run, fmt.Errorf("simulate: %w", err)
	}
	if err := json.Unmarshal(text, &run.Report); err != nil {
		return run, fmt.Errorf("simulate: %w", err)
	}
	if run.Failed() || o.Keep {
		return run, nil
	}
	return run, os.RemoveAll(run.Folder)
}

// cause returns the line of a worker's log that explains why it exited.
func cause(log string) string {
	text, err := os.ReadFile(log)
	if err != nil {
		return err.Error()
	}
	for line := range strings.Lines(string(text)) {
		for _, prefix := range []string{aborted, "panic: ", "fatal error: "} {
			if strings.HasPrefix(line, prefix) {
				return strings.TrimSpace(line)
			}
		}
	}
	return "see " + log
}

// simulatedMix is the configuration passed to a worker process.
type simulatedMix struct {
	Mix    MixOptions
	Tuning nodes.Tuning
}

// mixOf derives a run's settings from its seed. Most seeds disable half of the fault kinds, because some states are
// reachable only when few kinds are active.
func mixOf(seed uint64, o MixOptions) simulatedMix {
	dice := mathrand.New(mathrand.NewPCG(seed, 20))
	const ms = time.Millisecond
	o.Seed = seed
	o.Store = "memory"
	if o.Scenario.maintains() { // one maintenance round takes minutes
		o.Faults = cmp.Or(o.Faults, 1)
	}
	o.Faults = cmp.Or(o.Faults, faultsPerSeed)
	o.Duration = cmp.Or(o.Duration, time.Duration(o.Faults)*time.Minute)
	o.Pause = cmp.Or(o.Pause, oneOf(dice, 200*ms, 400*ms, 800*ms))
	o.Overlap = cmp.Or(o.Overlap, oneOf(dice, 4, 4, 6, 8))
	size := oneOf(dice, 3, 3, 3, 3, 3, 4, 5, 2)
	if o.Scenario.rollsBack() { // each rollback restarts every job, which is expensive
		size = oneOf(dice, 1, 2, 2, 3)
		o.Transfers = cmp.Or(o.Transfers, 4)
		o.Size = cmp.Or(o.Size, 64<<10)
	}
	if o.Permanent != "" || o.Everywhere != "" || o.Scenario.Name == faultBroken || o.Scenario.Name == faultOrdinary {
		size = max(size, 3)
	}
	o.Nodes = cmp.Or(o.Nodes, o.Scenario.Nodes, size)
	o.Objects = cmp.Or(o.Objects, oneOf(dice, 10, 50, 50, 90))
	o.Latency = cmp.Or(o.Latency, oneOf(dice, storeLatency, storeLatency, proxy.Delay{Min: ms, Max: 5 * ms}, proxy.Delay{Min: 10 * ms, Max: 300 * ms}))
	// Only large files use multipart uploads to S3. They dominate the simulation's cost, so use few of them, at a low
	// rate.
	if dice.IntN(8) == 0 {
		o.Size = cmp.Or(o.Size, 8*mib)
		o.Transfers = cmp.Or(o.Transfers, 3)
		o.Rate = cmp.Or(o.Rate, o.Size/40)
	}
	o.Size = cmp.Or(o.Size, oneOf[int64](dice, 64<<10, 128<<10, 256<<10))
	o.Transfers = cmp.Or(o.Transfers, oneOf(dice, 4, 6, 10))
	o.Rate = cmp.Or(o.Rate, o.Size/oneOf[int64](dice, 6, 12, 20))
	o.PartSize = cmp.Or(o.PartSize, o.Size/oneOf[int64](dice, 4, 8))
	tuning := nodes.Tuning{
		Slots:         oneOf(dice, 2, 4, 32, 32),
		ProbeInterval: oneOf(dice, 500*ms, time.Second, time.Second, 2*time.Second),
		ProbeTimeout:  oneOf(dice, 100*ms, 250*ms, 500*ms),
		Suspicion:     oneOf(dice, 1, 1, 2, 4),
		Retention:     o.Scenario.Retention,
	}
	if o.Everywhere != "" { // with few slots, load balancing would also move shards
		tuning.Slots = 32
	}
	o.Brevity = cmp.Or(o.Brevity, oneOf[float64](dice, 2, 4, 8, 8))
	if o.Scenario.rollsBack() && seed%4 != 0 { // restarting all nodes would hide bugs in running nodes
		o.Without = []string{history.FaultRestore}
	}
	if len(o.Scenario.Kinds) > 0 {
		return simulatedMix{o, tuning}
	}
	if seed%3 == 2 && o.OriginRate == 0 {
		o.OriginConnections = 2 * o.Nodes
		o.OriginRate = o.Nodes + 1
	}
	if seed%5 >= 3 {
		o.Secured = true
	}
	if seed%2 == 0 && o.Nodes >= 3 {
		o.Permanent = cmp.Or(o.Permanent, AnyPermanent)
	}
	if seed%4 != 1 {
		for _, n := range Nemeses {
			if dice.IntN(2) == 0 {
				o.Without = append(o.Without, n.Kind)
			}
		}
	}
	return simulatedMix{o, tuning}
}

func oneOf[T any](dice *mathrand.Rand, values ...T) T { return values[dice.IntN(len(values))] }
