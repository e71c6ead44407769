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

// Cancellation causes for a command's context.
var (
	ErrInterrupted = errors.New("interrupted")
	ErrTimedOut    = errors.New("timed out")
)

// WithTimeout returns a context that expires after the command's --timeout. A timeout of 0 means no limit.
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if timeout <= 0 {
		return ctx, func() {}
	}
	return context.WithTimeoutCause(ctx, timeout, timeoutError(timeout))
}

// timeoutError wraps ErrTimedOut and adds the duration to the message.
type timeoutError time.Duration

func (e timeoutError) Error() string { return "timed out after " + time.Duration(e).String() }
func (e timeoutError) Unwrap() error { return ErrTimedOut }

// StoppedWaiting reports whether err indicates that the command was interrupted or timed out.
func StoppedWaiting(err error) bool {
	return errors.Is(err, ErrInterrupted) || errors.Is(err, ErrTimedOut) || errors.Is(err, context.Canceled)
}

// App holds a command's I/O streams, environment and output format.
type App struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Lookup         func(string) (string, bool)
	Args           []string
	// Command is the running command. It is set once the flags are parsed.
	Command *cobra.Command
	// RootFor builds a root command that includes the subcommand selected by args. Command.Root cannot be used for
	// this, because it contains only the top-level command that is running.
	RootFor func(args []string) *cobra.Command
	// Version is the program version.
	Version string
	// Format is the value of -o: Table, JSON or YAML. Commands bind the flag to this field.
	Format string
	// HTTPClient sends the requests to --server. It is nil except in a simulation.
	HTTPClient *http.Client

	// loaded maps each key of Once to a function that returns the cached result.
	loaded sync.Map
	// layouts holds the layouts registered with SetHelpLayout.
	layouts map[*cobra.Command]HelpLayout
}

// Once returns the result of load, which runs only for the command's first call with that key.
func (a *App) Once[T any](key string, load func() T) T {
	stored, _ := a.loaded.LoadOrStore(key, sync.OnceValue(load))
	return stored.(func() T)()
}

// Warn prints a warning on standard error.
func (a *App) Warn(text string) {
	fmt.Fprintln(a.Stderr, "godwit: warning: "+Printable(text))
	a.printHint(a.TargetNote(text))
}

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// Columns returns the output width for a stream: $COLUMNS if set, otherwise the terminal width, otherwise 0.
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

// Colored reports whether output to the stream may use color. See https://no-color.org.
func (a *App) Colored(stream any) bool {
	noColor, set := a.Lookup("NO_COLOR")
	kind, _ := a.Lookup("TERM")
	optedOut := set && noColor != ""
	wantsColor := !optedOut && kind != "dumb"
	return IsTerminal(stream) && wantsColor
}
