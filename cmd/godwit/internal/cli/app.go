package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"
)

// These errors are the causes with which a command's context ends.
var (
	ErrInterrupted = errors.New("interrupted")
	ErrTimedOut    = errors.New("timed out")
)

// WithTimeout returns a context that ends after the command's --timeout. A timeout of 0 means no
// limit.
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout <= 0 {
		return ctx, func() {}
	}
	return context.WithTimeoutCause(ctx, timeout, timeoutError(timeout))
}

// timeoutError is ErrTimedOut with the duration.
type timeoutError time.Duration

func (e timeoutError) Error() string { return "timed out after " + time.Duration(e).String() }
func (e timeoutError) Unwrap() error { return ErrTimedOut }

// StoppedWaiting reports whether an error only says that a command was interrupted or timed out.
func StoppedWaiting(err error) bool {
	return errors.Is(err, ErrInterrupted) || errors.Is(err, ErrTimedOut) || errors.Is(err, context.Canceled)
}

// App has the streams, the environment and the output format of a command.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Lookup         func(string) (string, bool)
	Args           []string
	// Command is the command that runs, once its flags are parsed.
	Command *cobra.Command
	// RootFor returns a root that has the command of other arguments. The root of Command lacks the other top commands.
	RootFor func(args []string) *cobra.Command
	// Version is that of this program.
	Version string
	// Format is the value of -o: Table, JSON or YAML. Commands bind the flag to this field.
	Format string
	// HTTPClient sends the requests to --server. It is nil except in a simulation.
	HTTPClient *http.Client

	// files has a function for each path that ReadOnce was called with.
	files sync.Map
	// layouts has the layouts that SetHelpLayout was called with.
	layouts map[*cobra.Command]HelpLayout
}

// ReadOnce returns the content of a file. Only the first call for a path reads the file, because it
// may be a pipe.
func (a *App) ReadOnce(path string) ([]byte, error) {
	type reader = func() ([]byte, error)
	stored, _ := a.files.LoadOrStore(path, sync.OnceValues(func() ([]byte, error) { return os.ReadFile(path) }))
	read, _ := stored.(reader)
	return read()
}

// Warn prints a warning on standard error.
func (a *App) Warn(text string) {
	fmt.Fprintln(a.Stderr, "godwit: warning: "+Printable(a.WithTarget(text)))
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Columns returns the width for text on a stream: the value of the variable COLUMNS, else the width
// of the terminal, else 0.
func (a *App) Columns(stream any) int {
	value, _ := a.Lookup("COLUMNS")
	if columns, err := strconv.Atoi(value); err == nil && columns > 0 {
		return columns
	}
	return TerminalWidth(stream)
}

// TerminalWidth returns the number of columns of a terminal, or 0 for other streams.
func TerminalWidth(stream any) int {
	if f, ok := stream.(*os.File); ok {
		if columns, _, err := term.GetSize(int(f.Fd())); err == nil {
			return columns
		}
	}
	return 0
}

// Colored tells whether words on the stream may have colours; see
// https://no-color.org.
func (a *App) Colored(stream any) bool {
	value, set := a.Lookup("NO_COLOR")
	kind, _ := a.Lookup("TERM")
	return IsTerminal(stream) && (!set || value == "") && kind != "dumb"
}
