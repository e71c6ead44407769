package root

import (
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
)

// These tables select the shell completion for each positional argument. An argument is identified by the parent
// command's name and its placeholder in the usage line, as in "transfer ID".
var (
	placeArguments = []string{"godwit SRC", "godwit DST", "godwit DEST", "godwit URL", "godwit PLACE", "sync SRC", "sync DST"}
	nameArguments  = map[string]session.NameKind{
		"transfer ID":         session.TransferIDs,
		"group ID":            session.TransferIDs,
		"completion TRANSFER": session.TransferIDs,
		"sync NAME":           session.SyncNames,
		"remote NAME":         session.RemoteNames,
		"node NAME":           session.NodeNames,
	}
)

// completeArguments enables shell completion for the arguments of all commands below parent.
func completeArguments(a *cli.App, parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		completeArguments(a, cmd)
		if cmd.ValidArgs == nil && cmd.ValidArgsFunction == nil {
			cmd.ValidArgsFunction = completer{a}.argument
		}
	}
}

// completer finds completion candidates for a partially typed argument.
type completer struct{ app *cli.App }

func (c completer) argument(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	argument := cmd.Parent().Name() + " " + placeholderAt(cmd, len(args))
	kind, isName := nameArguments[argument]
	isPlace := slices.Contains(placeArguments, argument)
	firstSegment, _, hasSlash := strings.Cut(prefix, "/")
	switch {
	case isName && cmd.Name() == "create":
		return nil, cobra.ShellCompDirectiveNoFileComp
	case isName:
		names := session.Names(c.app, cmd, kind, prefix)
		return slices.DeleteFunc(names, func(name string) bool { return slices.Contains(args, name) }), cobra.ShellCompDirectiveNoFileComp
	case isPlace && strings.Contains(firstSegment, ":") && len(filesWithPrefix(firstSegment)) == 0:
		// Disable file completion. Otherwise bash and fish would insert local file names after the colon of a remote or
		// URL.
		return nil, cobra.ShellCompDirectiveNoFileComp
	case isPlace && !hasSlash:
		return c.place(cmd, args, prefix)
	}
	return nil, cobra.ShellCompDirectiveDefault
}

// place returns the completions for a source or destination argument, starting with remote names. Shells complete file
// names only if there are no other candidates, so matching files are added explicitly when a remote or subcommand
// matches.
func (c completer) place(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	var places []string
	for _, name := range session.Names(c.app, cmd, session.RemoteNames, prefix) {
		places = append(places, name+":")
	}
	matches := func(sub *cobra.Command) bool { return strings.HasPrefix(sub.Name(), prefix) }
	offersSubcommands := len(args) == 0 && slices.ContainsFunc(cmd.Commands(), matches)
	if len(places) > 0 || offersSubcommands {
		places = append(places, filesWithPrefix(prefix)...)
	}
	if len(places) == 0 {
		return nil, cobra.ShellCompDirectiveDefault
	}
	return places, cobra.ShellCompDirectiveNoSpace
}

// placeholderAt returns the usage line's placeholder for the argument at position, or "" if cmd takes fewer arguments.
func placeholderAt(cmd *cobra.Command, position int) string {
	for i, word := range strings.Fields(cmd.Use)[1:] {
		if i == position || strings.Contains(word, "...") {
			return strings.Trim(word, "[].")
		}
	}
	return ""
}

// filesWithPrefix returns the non-hidden names in the current folder that start with prefix. Folder names end with a
// slash.
func filesWithPrefix(prefix string) (names []string) {
	entries, _ := os.ReadDir(".") // completion cannot show errors
	for _, entry := range entries {
		name := entry.Name()
		if !strings.HasPrefix(name, prefix) || strings.HasPrefix(name, ".") || cli.Printable(name) != name {
			continue
		}
		if entry.IsDir() {
			name += "/"
		}
		names = append(names, name)
	}
	return names
}
