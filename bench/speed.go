package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"godwit/storage/backend/webtest"
)

const (
	kib = 1 << 10
	mib = 1 << 20
	gib = 1 << 30
	gb  = 1_000_000_000
)

// row is one comparison: a job that several tools do.
type row struct {
	name, title string
	// size is the size of the file, or of each of the count files of a batch.
	size  int64
	count int
	// sparse files are all zeros and take no space at the origin.
	sparse bool
	// distant rows go through the relay, which counts their bytes.
	distant bool
	// onRequest rows run only when -row names them.
	onRequest bool
	tools     func() []tool
	// base returns the URL of the origin's folder, with a trailing slash. It returns "" if the
	// program that the field server names is not installed.
	base   func(s *stage) string
	server string
	// target is where S3 results go; nil means disk.
	target func(s *stage) *s3Target
	// origin returns the S3 server that holds the files of a batch. If origin is nil, the files are
	// served at the URL that base returns.
	origin func(s *stage) *s3Target
}

// rows returns the rows of the speed scenario, in the order of the report.
func rows() []row {
	plain := func(s *stage) string { return "http://" + s.origin.plain + "/" }
	return append([]row{
		{
			name:  "disk",
			title: "One file to disk",
			size:  2 * gib,
			base:  plain,
			tools: func() []tool { return append(fileTools(), syncedTools()...) },
		},
		{
			name:  "tls",
			title: "One file to disk over TLS",
			size:  2 * gib,
			tools: fileTools,
			base:  func(s *stage) string { return "https://" + s.origin.tls + "/" },
		},
		{
			name:  "capped",
			title: "One file, origin capped at 20 MiB/s a connection",
			size:  512 * mib,
			tools: fileTools,
			base:  func(s *stage) string { return "http://" + s.origin.capped + "/" },
		},
		{
			name:    "rtt",
			title:   "One file from a distant origin",
			size:    256 * mib,
			distant: true,
			tools:   fileTools,
			base:    func(s *stage) string { return "http://" + s.distant.addr() + "/" },
		},
		{name: "one-small", title: "One small file", size: 64 * kib, tools: fileTools, base: plain},
		{
			name:  "one-small-rtt",
			title: "One small file from a distant origin",
			size:  mib,
			tools: fileTools,
			base:  func(s *stage) string { return "http://" + s.distant.addr() + "/" },
		},
		{
			name:  "small",
			title: "Many small files in one batch",
			size:  64 * kib,
			count: 10_000,
			tools: func() []tool { return batchTools(16) },
			base:  plain,
		},
		{
			name:  "parallel",
			title: "Large files, 64 at a time",
			size:  64 * mib,
			count: 64,
			tools: parallelTools,
			base:  plain,
		},
		{
			name:   "s3-discard",
			title:  "One file to an S3 server that discards",
			size:   2 * gib,
			tools:  discardTools,
			base:   plain,
			target: func(s *stage) *s3Target { return s.discard },
		},
		{
			name:      "huge",
			title:     "One huge file to an S3 server that discards",
			size:      100 * gb,
			sparse:    true,
			onRequest: true,
			tools:     discardTools,
			base:      plain,
			target:    func(s *stage) *s3Target { return s.discard },
		},
		{
			name:   "s3-versity",
			title:  "One file to versitygw",
			size:   2 * gib,
			tools:  s3Tools,
			base:   plain,
			target: func(s *stage) *s3Target { return s.versity },
		},
		{
			name:   "put",
			title:  "One file sent with PUT to a server that discards",
			size:   2 * gib,
			tools:  putTools,
			base:   plain,
			target: func(s *stage) *s3Target { return s.discard },
		},
	}, append(fileServerRows(), syncRows()...)...)
}

func rowNames() []string {
	var names []string
	for _, r := range rows() {
		names = append(names, r.name)
	}
	return names
}

// scaled returns a copy of r with its sizes multiplied by factor. For a batch, it scales the number
// of files instead of their size.
func (r row) scaled(factor float64) row {
	if r.count > 0 {
		r.count = max(1, int(float64(r.count)*factor))
	} else {
		r.size = max(int64(float64(r.size)*factor)/kib*kib, kib)
	}
	return r
}

// isSmall reports whether a run takes only milliseconds, mostly independent of the size.
func (r row) isSmall() bool { return r.bytes() <= mib }

// hasSmallFiles reports whether the number of files matters more than their size.
func (r row) hasSmallFiles() bool { return r.count > 0 && r.size < mib }

// bytes is how much one run moves.
func (r row) bytes() int64 { return r.size * int64(max(r.count, 1)) }

// compareSpeed runs the selected rows and writes a table for each as soon as
// it is known.
func compareSpeed(ctx context.Context, o options, s *stage, w io.Writer) error {
	for _, r := range rows() {
		if !wants(o.rows, r.name, true) || (r.onRequest && len(o.rows) == 0) {
			continue
		}
		r = r.scaled(o.scale)
		results, err := r.run(ctx, o, s)
		if err != nil {
			return fmt.Errorf("row %s: %w", r.name, err)
		}
		r.report(w, results)
	}
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		return fmt.Errorf("ask for our own memory: %w", err)
	}
	fmt.Fprintf(w, "\nPeaks of %d MiB and less cannot be told apart.\n", own.Maxrss>>10)
	return nil
}

// result holds the measurements of one tool in one row.
type result struct {
	tool    string
	samples []sample
	// failed has the errors of runs that failed or left a wrong result.
	failed []error
	// missing is a program that is not installed.
	missing string
}

// run measures every tool in every round. The order rotates by one each round, so that no tool
// always has the same predecessor.
func (r row) run(ctx context.Context, o options, s *stage) ([]*result, error) {
	if (r.target != nil && r.target(s) == nil) || (r.origin != nil && r.origin(s) == nil) {
		return []*result{{tool: "all", missing: "versitygw"}}, nil
	}
	if r.base(s) == "" {
		return []*result{{tool: "all", missing: r.server}}, nil
	}
	template, err := r.stageFiles(s)
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(template.source) //nolint:errcheck // the work folder goes in the end
	if r.origin != nil {
		template.target = r.origin(s)
		if err := r.upload(ctx, s, template); err != nil {
			return nil, err
		}
	}
	var tools []tool
	var results []*result
	for _, t := range r.tools() {
		if wants(o.tools, t.name, false) {
			tools = append(tools, t)
			results = append(results, &result{tool: t.name, missing: s.programs.lacks(t.needs)})
		}
	}
	for round := range o.rounds {
		for i := range tools {
			at := (i + round) % len(tools)
			if results[at].missing != "" {
				continue
			}
			took, err := r.once(ctx, o, s, tools[at], template)
			if o.warmup && err == nil {
				took, err = r.once(ctx, o, s, tools[at], template)
			}
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
			results[at].add(took, err)
			s.progress(r.name, round, tools[at].name, took, err)
		}
	}
	return results, nil
}

func (r *result) add(took sample, err error) {
	if err != nil {
		r.failed = append(r.failed, err)
		return
	}
	r.samples = append(r.samples, took)
}

// stageFiles creates the files that the row serves and returns the job without the paths of a
// particular run.
func (r row) stageFiles(s *stage) (job, error) {
	j := job{
		base:    r.base(s),
		name:    r.name + ".bin",
		out:     s.path("out"),
		state:   s.path("state"),
		cert:    s.cert.certFile,
		ssh:     s.ssh,
		key:     r.name + ".bin",
		content: webtest.Content{Seed: 1, Generation: 1, Size: r.size},
	}
	if r.target != nil {
		j.target = r.target(s)
	}
	if r.count == 0 {
		j.url = j.base + j.name
		j.dest = filepath.Join(j.out, j.name)
		j.source = filepath.Join(s.files, j.name)
		if r.sparse {
			return j, makeSparseFile(j.source, r.size)
		}
		return j, makeFile(j.source, j.content)
	}
	j.name = r.name + "/"
	j.source = filepath.Join(s.files, r.name)
	if err := os.Mkdir(j.source, 0o755); err != nil {
		return job{}, fmt.Errorf("make test files: %w", err)
	}
	if err := eachSmall(j.source, r.count, r.size, makeFile); err != nil {
		return job{}, err
	}
	var err error
	j.lists, err = makeLists(s.dir, j.base+j.name, j.out, r.count)
	return j, err
}

// once runs one tool in empty folders and checks its result. Dirty pages of earlier runs are
// flushed before the measurement starts.
func (r row) once(ctx context.Context, o options, s *stage, t tool, j job) (sample, error) {
	for _, dir := range []string{j.out, j.state} {
		if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
			return sample{}, fmt.Errorf("make a place for a run: %w", err)
		}
	}
	syscall.Sync()
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	s.distant.sent.Store(0)
	took, err := measure(ctx, command{argv: t.command(s.programs, j), env: environment(j), dir: j.out})
	if err != nil {
		return sample{}, err
	}
	took.relayed = s.distant.sent.Load()
	switch {
	case r.target != nil:
		err = j.target.check(ctx, j.key, j.content)
	case r.count > 0:
		err = eachSmall(j.out, r.count, r.size, holds)
	default:
		err = holds(j.dest, j.content)
	}
	return took, err
}

// report writes a row's table, fastest first.
func (r row) report(w io.Writer, results []*result) {
	what := fmt.Sprintf("%d KiB", r.size/kib)
	if r.count > 0 {
		what = fmt.Sprintf("%d files of %s", r.count, what)
	}
	fmt.Fprintf(w, "\n### %s (%s)\n\n", r.title, what)
	t := table{head: []string{"tool", "wall s", "MB/s", "CPU s/GB", "peak RSS MiB", "runs"}}
	if r.hasSmallFiles() {
		t.head[2] = "files/s"
	}
	if r.isSmall() {
		t.head[3] = "CPU s"
	}
	if r.distant {
		t.head = append(t.head, "served in vain, %")
	}
	slices.SortStableFunc(results, func(a, b *result) int {
		return int(medianSample(a.samples).wall - medianSample(b.samples).wall)
	})
	var notes []string
	for _, res := range results {
		switch {
		case res.missing != "":
			notes = append(notes, fmt.Sprintf("%s: not run, %s is not installed", res.tool, res.missing))
		case len(res.samples) > 0:
			t.add(r.cells(res)...)
		}
		for _, err := range res.failed {
			notes = append(notes, fmt.Sprintf("%s: a run failed: %v", res.tool, err))
		}
	}
	fmt.Fprint(w, t.String())
	for _, note := range notes {
		fmt.Fprintf(w, "\n- %s\n", note)
	}
}

func (r row) cells(res *result) []string {
	m := medianSample(res.samples)
	rate := megabytesPerSecond(r.bytes(), m.wall)
	if r.hasSmallFiles() {
		rate = float64(r.count) / max(m.wall.Seconds(), 1e-9)
	}
	wall := fmt.Sprintf("%.2f", m.wall.Seconds())
	cpu := fmt.Sprintf("%.2f", cpuPerGigabyte(m.cpu, r.bytes()))
	if r.isSmall() {
		wall = fmt.Sprintf("%.3f", m.wall.Seconds())
		cpu = fmt.Sprintf("%.3f", m.cpu.Seconds())
	}
	cells := []string{
		res.tool, wall, fmt.Sprintf("%.0f", rate), cpu, fmt.Sprintf("%.0f", float64(m.rss)/float64(mib)), fmt.Sprint(len(res.samples)),
	}
	if r.distant {
		cells = append(cells, fmt.Sprintf("%.1f", 100*float64(m.relayed-r.bytes())/float64(r.bytes())))
	}
	return cells
}
