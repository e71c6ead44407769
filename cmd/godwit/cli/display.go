package cli

import (
	"io"
	"time"

	"github.com/spf13/pflag"

	"godwit/cmd/godwit/progress"
)

// Verbosity says how much is shown.
type Verbosity struct {
	Quiet, NoProgress bool
}

// Add adds the flags.
func (q *Verbosity) Add(fs *pflag.FlagSet) {
	fs.BoolVarP(&q.Quiet, "quiet", "q", false, "print only errors")
	fs.BoolVar(&q.NoProgress, "no-progress", false, "do not show progress")
}

// NewDisplay chooses the display for standard error. Expected is the number of transfers, 0 if
// unknown.
func NewDisplay(a *App, q Verbosity, expected int) progress.Display {
	switch {
	case q.Quiet:
		return &progress.Silent{Notes: io.Discard, Errors: a.Stderr}
	case q.NoProgress:
		return &progress.Silent{Notes: a.Stderr, Errors: a.Stderr}
	case IsTerminal(a.Stderr):
		return progress.NewBars(a.Stderr, a.Columns(a.Stderr), expected)
	default:
		return progress.NewLines(a.Stderr, expected, progress.LineInterval, time.Now)
	}
}
