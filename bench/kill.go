package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"

	"godwit/storage/backend/webtest"
)

// killTools returns the tools for the benchmark that kills a download and restarts it. Each is invoked as its manual
// recommends for resuming.
func killTools() []tool {
	return []tool{
		godwitGet,
		{"aria2c -c", []string{"aria2c"}, func(p programs, work workload) []string {
			return []string{p["aria2c"], "-q", "--no-conf", "-c", "-d", work.to.folder, "-o", fileName, work.url()}
		}},
		{"aria2c -c -x4", []string{"aria2c"}, func(p programs, work workload) []string {
			return []string{p["aria2c"], "-q", "--no-conf", "-c", "-x4", "-s4", "-d", work.to.folder, "-o", fileName, work.url()}
		}},
		{"curl -C -", []string{"curl"}, func(p programs, work workload) []string {
			return []string{p["curl"], "-q", "-sSf", "-C", "-", "-o", work.dest(), work.url()}
		}},
		{"wget2 -c", []string{"wget2"}, func(p programs, work workload) []string {
			return []string{p["wget2"], "-q", "-c", "-P", work.to.folder, work.url()}
		}},
		{"rclone copy", []string{"rclone"}, rcloneCopy},
		{"rclone copyurl", []string{"rclone"}, func(p programs, work workload) []string {
			return []string{p["rclone"], "copyurl", work.url(), work.dest()}
		}},
	}
}

// revival is the outcome of a download that was killed and restarted.
type revival struct {
	// firstBytes and secondBytes count the bytes that the origin served to each process.
	firstBytes, secondBytes int64
	// outcome describes the second process's exit status and output file.
	outcome string
}

// compareKills measures how each tool resumes a download after being killed, both when the file is unchanged and when
// it changes before the restart. It writes the results as a table.
func compareKills(ctx context.Context, o options, s *stage, w io.Writer) error {
	origin, err := startCounter(ctx, o.killSize*mib, o.killRate*mib)
	if err != nil {
		return err
	}
	defer origin.stop()
	t := table{head: []string{
		"tool", "same file: fetched again, MB", "same file: ends with",
		"changed file: fetched after the change, MB", "changed file: ends with",
	}}
	for _, tool := range killTools() {
		if !wants(o.tools, tool.name, false) {
			continue
		}
		if err := s.programs.require(tool.needs...); err != nil {
			t.add(tool.name, "", err.Error(), "", "")
			continue
		}
		same := reviveAll(ctx, o, s, origin, tool, false)
		changed := reviveAll(ctx, o, s, origin, tool, true)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		again := func(r revival) int64 { return r.firstBytes + r.secondBytes - origin.size }
		anew := func(r revival) int64 { return r.secondBytes }
		t.add(tool.name, megabytes(medianOf(same, again)), outcomes(same), megabytes(medianOf(changed, anew)), outcomes(changed))
	}
	fmt.Fprintf(w, "\n### kill -9 at half of a download, the same command again (%d MiB at %d MiB/s)\n\n%s", o.killSize, o.killRate, t.String())
	return nil
}

// reviveAll runs the kill-and-restart benchmark for one tool and returns the outcome of each round. If a round cannot
// be run, its outcome is the error.
func reviveAll(ctx context.Context, o options, s *stage, origin *counter, t tool, change bool) []revival {
	var all []revival
	for round := range o.rounds {
		r, err := revive(ctx, o, s, origin, t, change)
		if err != nil {
			r.outcome = "not carried out: " + err.Error()
		}
		s.note("kill: round %d: %s: changed %v: %d + %d bytes: %s", round+1, t.name, change, r.firstBytes, r.secondBytes, r.outcome)
		all = append(all, r)
	}
	return all
}

// revive starts a download tool, kills it once the server has sent half of the file, and then runs it again.
func revive(ctx context.Context, o options, s *stage, origin *counter, t tool, change bool) (revival, error) {
	work := workload{
		from:  webSite("", "http://"+origin.addr+"/"),
		to:    localSite(s.path("out")),
		state: s.path("state"),
		cert:  s.cert.certFile,
	}
	if err := work.reset(); err != nil {
		return revival{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	c := command{argv: t.command(s.programs, work), env: environment(work), dir: work.to.folder}
	half := origin.reset(origin.size / 2)
	if err := killAt(ctx, c, half); err != nil {
		return revival{}, err
	}
	r := revival{firstBytes: origin.total()}
	want := uint64(before)
	if change {
		origin.change()
		want = after
	}
	_, err := measure(ctx, c)
	if ctx.Err() != nil {
		return revival{}, err
	}
	r.secondBytes = origin.total() - r.firstBytes
	r.outcome, err = judge(err, work.dest(), want, origin.size)
	return r, err
}

// killAt starts a command and kills it, along with its children, as soon as the given channel is closed.
func killAt(ctx context.Context, c command, half <-chan struct{}) error {
	var output tail
	cmd := c.prepare(ctx, &output)
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start: %w", err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	select {
	case err := <-ended:
		return fmt.Errorf("it ended before it could be killed: %w: %s", errors.Join(err, context.Cause(ctx)), output.String())
	case <-half:
	}
	err := killGroup(cmd)
	<-ended //nolint:errcheck // it ends by the signal
	return err
}

// judge summarizes the exit status and output file of a download that was restarted after being killed.
func judge(exit error, path string, want uint64, size int64) (string, error) {
	end := "exit 0"
	if exit != nil {
		end = "an error"
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return end + ", no file", nil
	}
	if err != nil {
		return "", fmt.Errorf("judge: %w", err)
	}
	defer f.Close()
	result, err := compare(f, want, size)
	return end + ", file " + result, err
}

// compare describes how a downloaded file differs from the expected version of the content.
func compare(f io.Reader, want uint64, size int64) (string, error) {
	right := 0
	other := 0
	total := int64(0)
	for block := make([]byte, webtest.BlockSize); ; {
		n, err := io.ReadFull(f, block)
		total += int64(n)
		if n == len(block) && webtest.GenerationIn(block) == want {
			right++
		} else if n == len(block) {
			other++
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			break
		}
		if err != nil {
			return "", fmt.Errorf("read the result: %w", err)
		}
	}
	switch {
	case other == 0 && total == size:
		return "right", nil
	case other > 0 && right > 0:
		return fmt.Sprintf("mixed (%d %% of another version)", 100*other/(right+other)), nil
	case total != size:
		return fmt.Sprintf("of %d bytes", total), nil
	}
	return "the old version", nil
}

func megabytes(n int64) string { return fmt.Sprintf("%.0f", float64(n)/1e6) }

func medianOf(rs []revival, quantity func(revival) int64) int64 {
	var values []int64
	for _, r := range rs {
		values = append(values, quantity(r))
	}
	return median(values, func(a, b int64) int64 { return a + (b-a)/2 })
}

// outcomes returns a summary of how often each outcome occurred.
func outcomes(rs []revival) string {
	times := map[string]int{}
	var order []string
	for _, r := range rs {
		times[r.outcome]++
		if !slices.Contains(order, r.outcome) {
			order = append(order, r.outcome)
		}
	}
	var out []string
	for _, o := range order {
		out = append(out, fmt.Sprintf("%s (%d of %d)", o, times[o], len(rs)))
	}
	return strings.Join(out, "; ")
}
