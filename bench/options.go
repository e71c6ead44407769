package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"
)

// options holds the settings of a run.
type options struct {
	// scenario is "speed", "kill", "read", "many", "week" or "scale-out".
	scenario string
	// rows and tools select the benchmarks and tools to run; an empty list selects all. Tool names are matched by
	// substring.
	rows, tools []string
	// rounds is the number of times each command is measured.
	rounds int
	// warmup adds an unmeasured run before each measurement.
	warmup bool
	// scale is a multiplier for the workload sizes in the "speed" scenario.
	scale float64
	// dir is where the work folder is created; keep preserves the folder after the run.
	dir  string
	keep bool
	// rtt is the simulated round-trip time to distant servers.
	rtt time.Duration
	// timeout limits the duration of each command.
	timeout time.Duration
	// killSize is the file size in MiB and killRate is the server's rate in MiB per second for the "kill" scenario.
	killSize, killRate int64
	// godwit is a binary to measure instead of building one.
	godwit string
	// against is a git revision or binary of godwit to compare against. If it is set, the other tools are not run.
	against string
	// flush writes all dirty pages of the machine to disk.
	flush func()
	// transfers is the number of transfers in the scenarios "many" and "week".
	transfers int
	// database is the state store URL for the "week" scenario, or "" for a temporary database.
	database string
	// serveDiscard runs this process as an S3 server that discards all uploaded data.
	serveDiscard bool
	// callAPI, if positive, runs this process as an API client that creates this many transfers per call.
	callAPI int
}

// parseOptions reads the command line.
func parseOptions(args []string, stderr io.Writer) (options, error) {
	o := options{flush: func() { syscall.Sync() }}
	var rows, tools string
	fs := flag.NewFlagSet("bench", flag.ContinueOnError)
	fs.SetOutput(stderr)
	fs.StringVar(&o.scenario, "scenario", "speed", "`what` to compare: speed, kill, read, many, week or scale-out")
	fs.StringVar(&rows, "row", "", "comma-separated `rows` of the speed scenario (default all): "+strings.Join(rowNames(), ", "))
	fs.StringVar(&tools, "tool", "", "comma-separated `parts` of the names of tools to run (default all)")
	fs.IntVar(&o.rounds, "rounds", 3, "how often each command is measured")
	fs.BoolVar(&o.warmup, "warmup", false, "run each command of the speed scenario once before each measurement, so that it does not depend on the tool before")
	fs.Float64Var(&o.scale, "scale", 1, "factor for the size of a single file and the number of files in the speed scenario, such as 0.01 for a smoke run")
	fs.StringVar(&o.dir, "dir", "", "existing `folder` to work in (default the system's temporary folder)")
	fs.BoolVar(&o.keep, "keep", false, "leave the work folder, with the logs of servers and tools, in place")
	fs.DurationVar(&o.rtt, "rtt", 40*time.Millisecond, "round trip time to distant servers")
	fs.DurationVar(&o.timeout, "timeout", 10*time.Minute, fmt.Sprintf("longest time for one command; the rows on sizing get %d times as long", longRows))
	fs.Int64Var(&o.killSize, "kill-size", 1024, "MiB of the file of the kill scenario")
	fs.Int64Var(&o.killRate, "kill-rate", 100, "MiB a second that the origin of the kill scenario serves in all")
	fs.IntVar(&o.transfers, "transfers", 1_000_000, fmt.Sprintf("transfers of the many scenario, or of the week scenario, whose default is %d", weekTransfers))
	fs.StringVar(&o.database, "database", "", "PostgreSQL `URL` for the week scenario, which adds to the transfers of earlier runs (default: a temporary server)")
	fs.StringVar(&o.godwit, "godwit", "", "`binary` to measure (default: built from ./cmd/godwit)")
	fs.StringVar(&o.against, "against", "", "compare with the godwit of this git `revision`, or with the binary at this absolute path, instead of other tools")
	fs.BoolVar(&o.serveDiscard, serveDiscardFlag, false, "internal: be the S3 server that discards")
	fs.IntVar(&o.callAPI, "call-api", 0, "internal: hand the list on standard input to a service, `n` downloads in each call")
	if err := fs.Parse(args); err != nil {
		return options{}, err
	}
	if fs.NArg() > 0 {
		return options{}, fmt.Errorf("there are no arguments, only flags: %q", fs.Arg(0))
	}
	hasTransfers := false
	fs.Visit(func(f *flag.Flag) { hasTransfers = hasTransfers || f.Name == "transfers" })
	if o.scenario == "week" && !hasTransfers {
		o.transfers = weekTransfers
	}
	o.rows = fields(rows)
	o.tools = fields(tools)
	return o, o.validate()
}

func (o *options) validate() error {
	switch {
	case !slices.Contains([]string{"speed", "kill", "read", "many", "week", "scale-out"}, o.scenario):
		return errors.New("-scenario: speed, kill, read, many, week or scale-out")
	case o.against != "" && (o.scenario != "speed" || len(o.tools) > 0):
		return errors.New("-against: only in the speed scenario, and not with -tool")
	case o.transfers < 1:
		return errors.New("-transfers: at least 1")
	case o.rounds < 1:
		return errors.New("-rounds: at least 1")
	case o.scale <= 0 || o.scale > 100:
		return errors.New("-scale: more than 0 and at most 100")
	case o.killSize < 1 || o.killRate < 1:
		return errors.New("-kill-size and -kill-rate: at least 1")
	case o.rtt < 0 || o.timeout <= 0:
		return errors.New("-rtt and -timeout: not negative")
	}
	for _, name := range o.rows {
		if !slices.Contains(rowNames(), name) {
			return fmt.Errorf("-row: there is no row %q", name)
		}
	}
	return nil
}

// fields splits a comma-separated list, trimming spaces and dropping empty items.
func fields(list string) []string {
	var out []string
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" {
			out = append(out, item)
		}
	}
	return out
}

// wants reports whether name is selected. Unless exact is set, a substring match is enough.
func wants(selected []string, name string, exact bool) bool {
	return len(selected) == 0 || slices.ContainsFunc(selected, func(s string) bool {
		return s == name || (!exact && strings.Contains(name, s))
	})
}
