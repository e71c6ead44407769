package progress

import (
	"io"
	"time"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/internal/cli"
)

// Verbosity controls how much output is printed.
type Verbosity struct {
	Quiet, NoProgress bool
}

// ShowsHints reports whether hints are printed on standard error.
func (q *Verbosity) ShowsHints(a *cli.App) bool { return !q.Quiet && a.Format != cli.JSON }

// ShowsText reports whether the optional lines of the table format are printed.
func (q *Verbosity) ShowsText(a *cli.App) bool { return !q.Quiet && a.Format == cli.Table }

// Add registers --quiet and --no-progress.
func (q *Verbosity) Add(fs *pflag.FlagSet) {
	fs.BoolVarP(&q.Quiet, "quiet", "q", false, "print only errors and warnings")
	fs.BoolVar(&q.NoProgress, "no-progress", false, "do not show progress")
}

// NewDisplay returns a suitable progress display for standard error. expected is the number of transfers, or 0 if
// unknown.
func NewDisplay(a *cli.App, q Verbosity, expected int) Display {
	switch {
	case q.Quiet:
		return &Silent{Notes: io.Discard, Errors: a.Stderr}
	case q.NoProgress:
		return &Silent{Notes: a.Stderr, Errors: a.Stderr}
	case cli.IsTerminal(a.Stderr):
		return newBars(a.Stderr, a.Columns(a.Stderr), expected)
	default:
		return newLines(a.Stderr, expected, LineInterval, time.Now)
	}
}

// NewWatchDisplay is like [NewDisplay], but shows every state change, as watch commands require.
func NewWatchDisplay(a *cli.App, q Verbosity, expected int) Display {
	d := NewDisplay(a, q, expected)
	if lines, ok := d.(*Lines); ok {
		lines.everyState = true
	}
	return d
}

// NewListDisplay is like [NewDisplay], but for a command that prints failures itself and passes each completed transfer
// to Show only once.
func NewListDisplay(a *cli.App, q Verbosity, expected int) Display {
	d := NewDisplay(a, q, expected)
	switch d := d.(type) {
	case *Lines:
		d.omitsFailures = true
		d.sum.forgets = true
	case *Bars:
		d.sum.forgets = true
	}
	return d
}
