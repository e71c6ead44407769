package admission

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"godwit/internal/hostgate"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the scenarios in testdata")

// TestBreakerScenarios runs the scheduler against simulated hosts. A scenario is a text file with these commands:
//
//	> node command|service     only the node of a command abandons hosts
//	> host NAME OUTCOME        sets the outcome of all further requests; the host "local" stands for local disks
//	> submit N HOST [OPTION…]  adds downloads of a list, which retry without a limit
//	> resume                   ends the backoff of all waiting downloads, as a user can
//	> cancel                   removes all downloads
//	> wait DURATION
//
// An outcome is an error code, an HTTP status, or one of these:
//
//	ok          a success after 1 s
//	slow        a response whose body never ends
//	silent      no response to a request that was sent
//	throttled   a refusal, followed by a wait in the host limiter
//	unsent      a request that the host limiter never admits
//	no-route    an unreachable host
//	to:NAME     a redirect to a host that resets the connection
//
// The options are long-retry, second-list, and single for a download that is in no list and is never abandoned.
//
// Each wait is followed by the transitions of the breakers, indented, and by a summary of each host. Lines that begin
// with "#" are comments. To accept changed output, pass -rewrite.
func TestBreakerScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d scenarios: %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			want, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			var got string
			synctest.Test(t, func(t *testing.T) { got = runScenario(t, string(want)) })
			if *rewrite {
				if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
					t.Fatal(err)
				}
			} else if got != string(want) {
				t.Errorf("the output differs from %s:\n%s", file, got)
			}
		})
	}
}

type scenario struct {
	t      *testing.T
	s      *scheduler
	out    strings.Builder
	start  time.Time
	hosts  map[string]*scenarioHost
	jobs   map[string]*scenarioJob
	lastID int
	// states holds the last printed state of each breaker.
	states map[string]breakerState
}

type scenarioHost struct {
	outcome                     string
	requests, completed, failed int
}

type scenarioJob struct {
	Request
	host         *scenarioHost
	list         string // empty for a single download
	failures     int
	failingSince time.Time
	// outcome and pass describe the current attempt.
	outcome string
	pass    *hostgate.Pass
}

func runScenario(t *testing.T, script string) string {
	sc := &scenario{
		t:     t,
		s:     newScheduler(32, 32),
		start: time.Now(),
		hosts: map[string]*scenarioHost{},
		jobs:  map[string]*scenarioJob{},
	}
	for line := range strings.Lines(script) {
		if strings.HasPrefix(line, "#") {
			sc.out.WriteString(line)
		} else if command, ok := strings.CutPrefix(line, "> "); ok {
			sc.out.WriteString(line)
			sc.execute(strings.Fields(command))
		}
	}
	sc.execute([]string{"cancel"})
	return strings.TrimSuffix(sc.out.String(), "\n")
}

func (sc *scenario) execute(words []string) {
	switch words[0] {
	case "node":
		sc.s.breakers.abandonsHosts = words[1] == "command"
	case "host":
		if sc.hosts[words[1]] == nil {
			sc.hosts[words[1]] = &scenarioHost{}
		}
		sc.hosts[words[1]].outcome = words[2]
	case "submit":
		n, err := strconv.Atoi(words[1])
		if err != nil {
			sc.t.Fatal(err)
		}
		for range n {
			j := sc.newJob(words[2], words[3:])
			sc.jobs[j.ID] = j
			sc.s.add(j.Request)
		}
	case "resume":
		for _, id := range slices.Sorted(maps.Keys(sc.s.byID)) {
			sc.jobs[id].NotBefore = time.Time{}
			sc.s.add(sc.jobs[id].Request)
		}
	case "cancel":
		for _, j := range sc.jobs {
			sc.remove(j)
		}
	case "wait":
		d, err := time.ParseDuration(words[1])
		if err != nil {
			sc.t.Fatal(err)
		}
		sc.wait(time.Now().Add(d))
		sc.printHosts()
	default:
		sc.t.Fatalf("unknown command %q", words[0])
	}
}

func (sc *scenario) newJob(host string, options []string) *scenarioJob {
	sc.lastID++
	j := &scenarioJob{Request: Request{ID: fmt.Sprint(sc.lastID), ReplyTo: shardPID(1), Host: host}, host: sc.hosts[host], list: "first"}
	if host == "local" {
		j.Host = localDisks
	}
	for _, option := range options {
		switch option {
		case "long-retry":
			j.LongRetry = true
		case "second-list":
			j.list = "second"
		case "single":
			j.list = ""
		default:
			sc.t.Fatalf("unknown option %q", option)
		}
	}
	return j
}

// wait simulates the slots actor and the transfers until the given time.
func (sc *scenario) wait(end time.Time) {
	for time.Now().Before(end) {
		for _, id := range slices.Sorted(maps.Keys(sc.s.running)) {
			sc.continueAttempt(sc.jobs[id])
			sc.printTransitions()
		}
		abandoned := sc.s.abandonedJobs(time.Now())
		for _, msg := range abandoned {
			if j := sc.jobs[msg.ID]; j.list != "" {
				sc.fail(j)
			}
		}
		sc.s.requeueBlocked(time.Now())
		for _, r := range sc.s.admit(time.Now()) {
			sc.startAttempt(&r)
		}
		sc.printTransitions()
		sc.s.checker.Step(sc.s.recount)
		pause := time.Until(end)
		if len(sc.s.running)+len(sc.s.queuedIn) > 0 {
			pause = min(pause, tickInterval)
		}
		if next := sc.s.next(); !next.IsZero() {
			pause = min(pause, time.Until(next))
		}
		time.Sleep(pause)
	}
}

func (sc *scenario) startAttempt(r *Request) {
	j := sc.jobs[r.ID]
	switch {
	case r.hostErr != nil:
		sc.retry(j)
	case sc.s.abandonErr(r, false) != nil:
		sc.fail(j)
	default:
		j.host.requests++
		j.outcome = j.host.outcome
		if j.outcome == "silent" || j.outcome == "throttled" {
			j.pass, _ = hostgate.Enter(sc.s.limiters.Context(sc.t.Context(), hostgate.Call{Host: hostlimit.Key(j.Host)}), hostgate.Request{})
		}
		if j.outcome == "throttled" {
			j.pass.Report(hostlimit.TooManyRequests)
		}
	}
}

// continueAttempt finishes an attempt once it is due. A timeout takes 30 s, and a success takes 1 s.
func (sc *scenario) continueAttempt(j *scenarioJob) {
	began := sc.s.running[j.ID].since
	durations := map[string]time.Duration{"ok": time.Second, string(errcode.Timeout): 30 * time.Second}
	if time.Since(began) < durations[j.outcome] {
		return
	}
	switch j.outcome {
	case "silent", "throttled", "unsent":
		return
	case "slow":
		sc.s.setProgress(&Progress{ID: j.ID})
		return
	case "ok":
		sc.s.setProgress(&Progress{ID: j.ID})
	}
	a := j.report(began)
	broken := false
	if j.LongRetry || j.list != "" || a.Responded { // as in the transfer actor
		broken, _ = sc.s.lists.record(a, time.Now())
		sc.s.recordAttempt(a, time.Now())
	}
	switch {
	case a.Delivered:
		j.host.completed++
		sc.remove(j)
	case broken:
		sc.fail(j)
	default:
		sc.retry(j)
	}
}

// report returns what a transfer would report after the current attempt.
func (j *scenarioJob) report(began time.Time) *Attempt {
	a := &Attempt{ID: j.ID, Host: j.Host, LongRetry: j.LongRetry, Began: began, List: j.list}
	status, _ := strconv.Atoi(j.outcome)
	target, redirected := strings.CutPrefix(j.outcome, "to:")
	switch {
	case j.outcome == "ok":
		a.Delivered = true
	case status != 0:
		a.Responded = true
		a.MayBeBroken = true
		if j.LongRetry {
			a.Err = &errcode.Error{Code: errcode.StatusRetry, Status: status}
		}
	case redirected:
		a.Responded = true
		a.FailedHost = target
		a.Err = &errcode.Error{Code: errcode.Reset}
	case j.outcome == "no-route":
		a.Err = &errcode.Error{Code: errcode.Connect, Reason: errcode.NoRoute}
	default:
		a.Err = &errcode.Error{Code: errcode.Code(j.outcome)}
	}
	a.Abandonable = a.Err != nil && !a.Responded && j.list != ""
	return a
}

func (sc *scenario) retry(j *scenarioJob) {
	j.failures++
	if j.failures == 1 {
		j.failingSince = time.Now()
	}
	delay := errcode.Backoff(j.failures, 1)
	if j.LongRetry {
		delay = min(delay, errcode.LongestPause(time.Since(j.failingSince)))
	}
	j.NotBefore = time.Now().Add(delay)
	sc.s.remove(j.ID)
	sc.s.add(j.Request)
}

func (sc *scenario) fail(j *scenarioJob) {
	if j.outcome == "" {
		sc.t.Errorf("job %s failed without an attempt", j.ID)
	}
	j.host.failed++
	sc.remove(j)
}

func (sc *scenario) remove(j *scenarioJob) {
	if j.pass != nil {
		j.pass.Leave()
	}
	sc.s.remove(j.ID)
	delete(sc.jobs, j.ID)
}

func (sc *scenario) printTransitions() {
	states := map[string]breakerState{}
	for key, b := range sc.s.breakers.byKey {
		name := key.host
		if key.longRetry {
			name += " (long-retry)"
		}
		states[name] = b.state
	}
	all := maps.Clone(states)
	maps.Copy(all, sc.states)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if states[name] != sc.states[name] {
			state := []string{"closed", "open", "abandoned"}[states[name]]
			fmt.Fprintf(&sc.out, "    %v %s %s\n", time.Since(sc.start).Round(time.Second), name, state)
		}
	}
	sc.states = states
}

func (sc *scenario) printHosts() {
	for _, name := range slices.Sorted(maps.Keys(sc.hosts)) {
		h := sc.hosts[name]
		fmt.Fprintf(&sc.out, "%s: requests %d, completed %d, failed %d, unfinished %d\n", name, h.requests, h.completed, h.failed, sc.s.host(name).jobs)
	}
	sc.out.WriteString("\n")
}
