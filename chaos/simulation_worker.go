package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"godwit/chaos/nodes"
)

const (
	// simulationVariable is the environment variable that turns a process into a [Simulate] worker. It holds a
	// simulatedMix as JSON.
	simulationVariable = "GODWIT_SIMULATION"
	// reportFile is the file to which a worker writes its MixReport.
	reportFile = "report.json"
	// aborted is the prefix of the error that a worker prints when it exits without a report.
	aborted = "aborted: "
)

// ServeSimulation runs one simulation and exits if this process was started by [Simulate]. Otherwise it does nothing.
func ServeSimulation() {
	text := os.Getenv(simulationVariable)
	if text == "" {
		return
	}
	var seconds atomic.Int64
	go watchClock(&seconds)
	bubble := func(t *testing.T) {
		go func() {
			for range time.Tick(time.Second) {
				seconds.Add(1)
			}
		}()
		// Call os.Exit here, because synctest.Test would otherwise wait for the goroutines of killed nodes.
		if err := simulate(t.Context(), text); err != nil {
			fmt.Fprintln(os.Stderr, aborted+err.Error())
			os.Exit(1)
		}
		os.Exit(0)
	}
	// A synctest bubble can only be started from a test.
	test := testing.InternalTest{Name: "Simulation", F: func(t *testing.T) { synctest.Test(t, bubble) }}
	testing.Main(nil, []testing.InternalTest{test}, nil, nil)
}

// simulate decodes text as a JSON simulatedMix, runs the simulation, and writes its report.
func simulate(ctx context.Context, text string) error {
	var job simulatedMix
	if err := json.Unmarshal([]byte(text), &job); err != nil {
		return err
	}
	time.AfterFunc(job.Mix.Duration+time.Hour, func() { panic("the mix does not end") })
	began := time.Now()
	job.Mix.Driver = nodes.NewSimulation(job.Mix.Seed, job.Tuning)
	job.Mix.Logf = func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "%7.1f s  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
	}
	report, err := RunMix(ctx, job.Mix)
	if err != nil {
		return err
	}
	fmt.Fprint(os.Stderr, report.String())
	encoded, err := json.Marshal(report)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(job.Mix.Folder, reportFile), encoded, 0o600)
}

// watchClock panics, dumping all goroutines, if virtual time stops advancing. It runs outside the synctest bubble. It
// uses no wall-clock timeout, because a busy machine may starve the process.
func watchClock(seconds *atomic.Int64) {
	const (
		idleLooks = 3
		busyFor   = time.Minute
	)
	var (
		last  int64
		idle  int
		since time.Duration
	)
	for range time.Tick(time.Second) {
		now := seconds.Load()
		switch {
		case now != last:
			last = now
			idle = 0
			since = usedCPU()
		case usedCPU()-since > busyFor:
			panic("virtual time has stopped: a goroutine never waits")
		case !allWait():
			idle = 0
		case idle < idleLooks:
			idle++
			runtime.GC() // on a busy machine, a goroutine waiting for GC would look stuck
		default:
			panic("virtual time has stopped: a goroutine waits for a mutex whose holder sleeps, or for something outside the bubble")
		}
	}
}

// allWait reports whether all other goroutines are blocked, that is, none is runnable or in a system call.
func allWait() bool {
	counts := []metrics.Sample{
		{Name: "/sched/goroutines/runnable:goroutines"},
		{Name: "/sched/goroutines/not-in-go:goroutines"},
	}
	metrics.Read(counts)
	return counts[0].Value.Uint64()+counts[1].Value.Uint64() == 0
}

// usedCPU returns the CPU time used by this process.
func usedCPU() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // it fails only for wrong arguments
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
