package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/transfer/place"
	"godwit/transfer/request"
)

// maxSuggestions is the maximum number of similar commands suggested in an error.
const maxSuggestions = 2

// synonyms lists other words that users might type for each subcommand. If a word appears in several rows, the first
// one that names an existing subcommand is used.
var synonyms = []struct{ command, words string }{
	{"show", "status info describe inspect get view stat"},
	{"rm", "delete del remove destroy forget"},
	{"run", "start trigger restart rerun retry"},
	{"pause", "stop suspend disable"},
	{"cancel", "stop abort kill"},
	{"resume", "continue unpause enable"},
	{"set", "edit update change modify configure"},
	{"watch", "wait follow tail attach"},
	{"verify", "check"},
	{"create", "add"},
}

// Synonym returns the subcommand that word is a synonym for, or "" if there is none.
func Synonym(cmd *cobra.Command, word string) string {
	for _, s := range synonyms {
		isMeant := func(sub *cobra.Command) bool { return sub.Name() == s.command }
		if cmd.HasParent() && hasWord(s.words, word) && slices.ContainsFunc(cmd.Commands(), isMeant) {
			return s.command
		}
	}
	return ""
}

// SimilarCommands returns the subcommands that the user may have meant by word, either as a synonym or as a typo. A
// typo must have the right first letter, because edit distance alone would match almost any short word.
func SimilarCommands(cmd *cobra.Command, word string) []string {
	if meant := Synonym(cmd, word); meant != "" {
		return []string{meant}
	}
	cmd.SuggestionsMinimumDistance = 2
	return slices.DeleteFunc(cmd.SuggestionsFor(word), func(name string) bool {
		return !strings.HasPrefix(strings.ToLower(word), name[:1])
	})
}

// UnknownCommand returns an unknown-command error that suggests similar commands. rest holds the arguments after word.
func (a *App) UnknownCommand(cmd *cobra.Command, word string, rest ...string) error {
	for _, c := range foreignCommands {
		if !cmd.HasParent() && hasWord(c.names, word) {
			return Usagef("unknown command %q; %s", word, c.advice)
		}
	}
	var near []string
	for _, s := range SimilarCommands(cmd, word) {
		near = append(near, CorrectedCommand(cmd, s, rest))
	}
	for _, group := range cmd.Commands() {
		switch sub, _, err := group.Find([]string{word}); {
		case err != nil || sub == group:
		case group.Name() == "transfer": // the likeliest meaning of "godwit pause"
			near = slices.Insert(near, 0, sub.CommandPath())
		default:
			near = append(near, sub.CommandPath())
		}
	}
	hint := fmt.Sprintf("see '%s --help'", cmd.CommandPath())
	switch {
	case place.SchemeOf(word).HasHost():
		hint = fmt.Sprintf("to download it, use '%s get URL'", cmd.Root().Name())
	case cmd.Name() == "completion" && slices.Contains([]string{"bash", "zsh", "fish", "powershell"}, word):
		hint = fmt.Sprintf("for shell completion, use '%s completion-script %s'", cmd.Root().Name(), word)
	case len(near) > 0:
		hint = a.DidYouMean(near[:min(len(near), maxSuggestions)]...)
	}
	return Usagef("unknown command %q; %s", word, hint)
}

// DidYouMean returns a hint that suggests one of several command lines, which must not contain file names.
func (a *App) DidYouMean(lines ...string) string {
	return a.completeHint("did you mean '" + strings.Join(lines, "' or '") + "'?")
}

// CorrectedCommand returns the command line to suggest for the named subcommand. It includes args only if they consist
// of a single ID that the subcommand accepts, because other arguments may contain secrets.
func CorrectedCommand(cmd *cobra.Command, name string, args []string) string {
	sub, _, _ := cmd.Find([]string{name}) // the caller already found the subcommand
	list, _, _ := cmd.Find([]string{"ls"})
	switch {
	case !cmd.HasParent():
		return sub.CommandPath()
	case len(args) == 0 && name == "show" && list != cmd:
		return list.CommandPath()
	case len(args) == 1 && request.CheckID(args[0]) == nil && sub.ValidateArgs(args) == nil:
		return sub.CommandPath() + " " + args[0]
	}
	return cmd.CommandPath() + " " + sub.Use
}

// Group returns a command that only holds subcommands.
func (a *App) Group(use, short string, example string, subs ...*cobra.Command) *cobra.Command {
	cmd := &cobra.Command{
		Use:     use,
		Short:   short,
		Example: example,
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return a.UnknownCommand(cmd, args[0], args[1:]...)
			}
			return Usagef("missing command; see '%s --help'", cmd.CommandPath())
		},
	}
	cmd.AddCommand(subs...)
	return cmd
}

// ListCommand returns an "ls" subcommand, which takes no arguments.
func ListCommand(short, example string) *cobra.Command {
	return &cobra.Command{Use: "ls", Aliases: []string{"list"}, Short: short, Example: example, Args: Arguments(0, 0)}
}

// Arguments returns a cobra validator whose error describes the expected arguments.
func Arguments(least, most int) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		switch {
		case len(args) < least:
			return Usagef("missing argument: %s", cmd.UseLine())
		case most >= 0 && len(args) > most:
			return Usagef("unexpected argument %q; usage: %s", args[most], cmd.UseLine())
		}
		return nil
	}
}
