// Package demo implements the demo command, which kills a node mid-download to show that its transfers resume.
package demo

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
)

const (
	mebibyte = 1 << 20
	// minSize is the minimum file size in bytes. A much smaller file would be fetched as a single part and lose all its
	// progress when the node is killed.
	minSize = 8 * mebibyte
	// maxTransfers is small enough for all transfers to run on one node.
	maxTransfers = 32
	// maxNodes limits the cluster to a size that one machine can run.
	maxNodes = 9
	// maxConnections is the number of parts fetched concurrently per file. A file has at least 16 parts, and only those
	// in flight are lost when a node is killed.
	maxConnections = 4
	// maxWaste is the number of bytes per transfer that may be sent twice even if its node is not killed. A connection
	// is closed when it reaches a range that another connection is fetching, and any data in its socket buffers is
	// lost.
	maxWaste = maxConnections * mebibyte / 2
	// defaultPace is how long the demo's web server takes to send a file. It is slow enough for a user to follow.
	defaultPace = 9 * time.Second
	// killAtPercent is the overall progress, in percent, at which a node is killed.
	killAtPercent = 40
)

// command holds the options of the "demo" command.
type command struct {
	a          *cli.App
	nodes      int
	transfers  int
	size       int64
	noProgress bool
	// ui also shows the demo in the web UI.
	ui bool
	// pace is how long the demo's web server takes to send a file. Tests shorten it.
	pace time.Duration
	// corrupt makes the demo's web server send a wrong byte, so that tests can verify that the corruption is detected.
	corrupt bool
}

// New returns the "demo" command.
func New(a *cli.App) *cobra.Command {
	d := &command{a: a, pace: defaultPace}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Watch downloads survive a kill -9",
		Long: `Start several nodes and kill one of them mid-download. The other nodes take over its downloads and
resume them. The demo takes about ten seconds.

Each node is a separate process that downloads from a built-in test server. Halfway through, the node
with the most downloads is killed with kill -9. The demo then verifies every file and counts the bytes
that were downloaded twice. The downloads belong to a completion group, which calls a webhook once
when they all finish. The nodes also sync a folder, which is verified too.

Use --ui to watch in a browser. The demo then takes under a minute, and the remaining nodes run
until you press Ctrl-C. With --nodes 1, the killed node is restarted with the same data folder and
resumes its downloads.

The demo uses only 127.0.0.1 and a temporary folder, which is removed on exit. The exit code is 0 only
if all checks pass.`,
		Example: `  godwit demo
  godwit demo --nodes 5 --transfers 8 --size 256MiB
  godwit demo --ui
  godwit demo -o json`,
		Args: cli.Arguments(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error { return d.run(cmd.Context()) },
	}
	fs := cmd.Flags()
	d.size = 64 * mebibyte
	fs.IntVar(&d.nodes, "nodes", 3, "number of nodes; if 1, the killed node is restarted")
	fs.IntVar(&d.transfers, "transfers", 4, "number of concurrent downloads")
	fs.Var((*cli.Bytes)(&d.size), "size", "size of each file")
	fs.BoolVar(&d.noProgress, "no-progress", false, "do not show progress")
	fs.BoolVar(&d.ui, "ui", false, "open the web UI and keep running until Ctrl-C")
	a.AddOutput(cmd)
	return cmd
}

// totalSize returns the combined size of all files in bytes.
func (d *command) totalSize() int64 { return int64(d.transfers) * d.size }

func (d *command) partSize() int64 { return min(d.size/16, 4*mebibyte) }

// connections returns the number of connections per download. With --ui it is 1, so that the web UI can show exactly
// which node fetched which bytes.
func (d *command) connections() int32 {
	if d.ui {
		return 1
	}
	return maxConnections
}

func (d *command) validate() error {
	switch {
	case d.nodes < 1 || d.nodes > maxNodes:
		return cli.Usagef("--nodes must be between 1 and %d", maxNodes)
	case d.transfers < 1 || d.transfers > maxTransfers:
		return cli.Usagef("--transfers must be between 1 and %d", maxTransfers)
	case d.ui && d.nodes == 1:
		return cli.Usagef("--ui requires at least 2 nodes: a surviving node must serve the web UI")
	case d.size < minSize:
		return cli.Usagef("--size must be at least %s so that downloads are still running when the node is killed", cli.Bytes(minSize))
	}
	return nil
}

// run executes the demo and prints the result. It always cleans up.
func (d *command) run(ctx context.Context) error {
	if err := d.validate(); err != nil {
		return err
	}
	timeout := time.Minute + time.Duration(d.totalSize()/(4*mebibyte))*time.Second // enough for slow machines
	if d.ui {
		timeout = pageTimeout
	}
	if d.ui && d.pace == defaultPace {
		d.pace = pagePace
	}
	ctx, stop := context.WithTimeoutCause(ctx, timeout, errorf("demo timed out"))
	defer stop()
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	p := &demoRun{
		command: d,
		display: progress.NewDisplay(d.a, progress.Verbosity{NoProgress: d.noProgress}, d.transfers),
		fail:    fail,
	}
	err := p.execute(ctx)
	if ctx.Err() != nil {
		err = context.Cause(ctx) // for example, a node exited unexpectedly
	}
	var report outcome
	if err == nil {
		report = p.report()
		p.keepPage(ctx)
	}
	p.close()
	if err != nil {
		return err
	}
	if err := d.a.Print(report, func(w io.Writer) { p.write(w, report, d.a.Colored(w)) }); err != nil {
		return err
	}
	if !report.OK {
		return errorf("some demo checks failed")
	}
	return nil
}

func errorf(format string, args ...any) error {
	return &cli.Error{Code: cli.CodeDemo, Message: fmt.Sprintf(format, args...)}
}

// open creates the temporary folder and starts the server. The folder's path has no symbolic links,
// because a node does not follow them.
func (p *demoRun) open() (err error) {
	if p.folder, err = os.MkdirTemp("", "godwit-demo-"); err == nil {
		p.folder, err = filepath.EvalSymlinks(p.folder)
	}
	if err == nil {
		err = os.Mkdir(p.path("files"), 0o700)
	}
	if err == nil {
		err = os.WriteFile(p.path("secrets.key"), randomBytes(32), 0o600)
	}
	if err != nil {
		return errorf("failed to create temporary folder: %v", err)
	}
	for n := 1; n <= p.transfers; n++ {
		p.downloads = append(p.downloads, &download{servedFile: newServedFile(fmt.Sprintf("file-%d.bin", n), p.size, p.pace)})
	}
	p.server, err = startOrigin(p.downloads, p.corrupt)
	return err
}

func (p *demoRun) path(name string) string { return filepath.Join(p.folder, name) }

// close kills the nodes and removes the temporary files.
func (p *demoRun) close() {
	p.display.Close()
	for _, n := range p.cluster {
		n.kill()
	}
	if p.server != nil {
		_ = p.server.http.Close()
	}
	if p.folder != "" {
		if err := os.RemoveAll(p.folder); err != nil {
			fmt.Fprintf(p.a.Stderr, "Failed to remove temporary folder: %v\n", err)
		}
	}
}
