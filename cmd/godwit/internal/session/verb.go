package session

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
)

// Verb describes a command that applies one action to an object, such as a group or a task, and prints its new state.
// If Use ends in "...", the command accepts several objects and continues after an error.
type Verb[T any] struct {
	Use, Short, Example string
	Do                  func(*Session, context.Context, string) (T, error)
	Print               func(*cli.App, T) error
	// Resolve, if not nil, replaces an abbreviated argument; see [Session.ResolveTransfers].
	Resolve func(*Session, context.Context, []string) error
	Role    Role
}

// NewVerb returns the cobra command for v.
func NewVerb[T any](a *cli.App, v Verb[T]) *cobra.Command {
	return (&Target{Role: v.Role}).Command(a, v.command(), v.run(a))
}

// NewClusterVerb is like NewVerb, for commands that require a server.
func NewClusterVerb[T any](a *cli.App, v Verb[T]) *cobra.Command {
	return new(Target).ClusterCommand(a, v.command(), v.run(a))
}

func (v Verb[T]) command() *cobra.Command {
	args := cli.Arguments(1, 1)
	if strings.HasSuffix(v.Use, "...") {
		args = cli.Arguments(1, -1)
	}
	return &cobra.Command{Use: v.Use, Short: v.Short, Example: v.Example, Args: args}
}

func (v Verb[T]) run(a *cli.App) func(context.Context, *Session, []string) error {
	return func(ctx context.Context, s *Session, args []string) error {
		if v.Resolve != nil {
			if err := v.Resolve(s, ctx, args); err != nil {
				return err
			}
		}
		var last error
		for _, arg := range args {
			found, err := v.Do(s, ctx, arg)
			if err == nil {
				err = v.Print(a, found)
			}
			if err != nil {
				a.ReportError(last)
				last = err
			}
		}
		return last
	}
}

// Removal returns the Verb for a command that removes an object by calling do. gone is the response to print for JSON
// or YAML output.
func Removal(use, short, example string, gone proto.Message, do func(*Session, context.Context, string) error) Verb[string] {
	return Verb[string]{
		Use:     use,
		Short:   short,
		Example: example,
		Do:      func(s *Session, ctx context.Context, name string) (string, error) { return name, do(s, ctx, name) },
		Print: func(a *cli.App, name string) error {
			return a.Print(gone, func(w io.Writer) { fmt.Fprintf(w, "%s removed\n", cli.Printable(name)) })
		},
	}
}
