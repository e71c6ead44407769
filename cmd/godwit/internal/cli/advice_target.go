package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/internal/lazyregexp"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// targetFlags are the flags that select the server or data folder a command uses.
var targetFlags = []string{"server", "namespace", "data-dir", "keys-dir", "api-token-file", "tls-ca", "tls-cert", "tls-key"}

// CommandLine formats a subcommand, such as "transfer", "retry", ID, and adds the flags needed to use the same server
// or data folder as this command.
func (a *App) CommandLine(words ...string) string {
	if a != nil && a.Command != nil {
		words = slices.Concat(words, a.givenTargetFlags(a.Command, words))
	}
	return "godwit " + QuoteAll(words)
}

// The hints of error codes and of nodes are written without knowing the flags of this command. A hint that cannot contain
// a file name gets those flags from completeHint. All other text is printed unchanged, followed by a TargetNote, because a
// name can look like a command.

// advisedCommand matches a subcommand in quotes, in parentheses or after a colon, up to the punctuation that follows it.
var advisedCommand = lazyregexp.New(`(['(]|: )godwit ([a-z]+ [a-z]+(?: [^\s',;)]+)*)([')]|[,;] |$)`)

// namelessHints lists the errors whose own hints mention only IDs and fingerprints.
var namelessHints = []errcode.Code{errcode.State, errcode.IDConflict, errcode.ShuttingDown, errcode.HostKey}

// separateHint returns an error's message and the hint to print below it. A node sends both as one text.
func (a *App) separateHint(m *pb.Error, advice string) (message, hint string) {
	code := errcode.Code(m.GetCode())
	message, hint = errcode.CutAdvice(m.GetMessage())
	cutAtName := errcode.WithoutNames(m.GetMessage(), a.Args...) != m.GetMessage()
	if slices.Contains(namelessHints, code) && !cutAtName && a.TargetNote(m.GetMessage()) != "" {
		return message, strings.TrimSpace(a.completeHint(hint) + "\n  " + advice)
	}
	if standard := outcomeOf(m.GetCode(), "").advice; standard != "" {
		advice = strings.Replace(advice, standard, a.completeHint(standard), 1)
	}
	return m.GetMessage(), advice
}

// completeHint adds flags such as --server to the commands in a hint. The hint must not contain a file name.
func (a *App) completeHint(hint string) string {
	return advisedCommand().ReplaceAllStringFunc(hint, func(match string) string {
		parts := advisedCommand().FindStringSubmatch(match)
		return parts[1] + strings.TrimSpace("godwit "+parts[2]+" "+a.missingTargetFlags(parts[2])) + parts[3]
	})
}

// TargetNote returns a sentence with the flags that a command in message lacks, or "" if it lacks none. The sentence does
// not refer to that command, which may be part of a name.
func (a *App) TargetNote(message string) string {
	_, hint := errcode.CutAdvice(errcode.WithoutNames(message, a.Args...))
	for _, parts := range advisedCommand().FindAllStringSubmatch(hint, -1) {
		if flags := a.missingTargetFlags(parts[2]); flags != "" {
			return "To reach the same jobs, other commands also need " + flags
		}
	}
	return ""
}

// missingTargetFlags returns the quoted flags that a subcommand needs to reach the target of this command.
func (a *App) missingTargetFlags(subcommand string) string {
	words := strings.Fields(subcommand)
	if a.RootFor == nil || strings.Contains(subcommand, " --help") {
		return ""
	}
	advised, _, err := a.RootFor(words).Find(words[:2])
	if err != nil || advised.Name() != words[1] {
		return ""
	}
	return QuoteAll(a.givenTargetFlags(advised, words))
}

// givenTargetFlags returns the flags on the current command line that select the server or data folder. It includes
// only flags that the suggested command accepts and that are not already in words.
func (a *App) givenTargetFlags(advised *cobra.Command, words []string) (flags []string) {
	args := a.flagArguments() // parsing may have failed
	for i, arg := range args {
		typed, value, joined := strings.Cut(arg, "=")
		if rest, found := strings.CutPrefix(typed, "-n"); found && rest != "" { // as in -nml
			typed = "-n"
			value = rest
			joined = true
		}
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		name, long := strings.CutPrefix(typed, "--")
		if typed == "-n" && a.Given("server") {
			name = "namespace"
		} else if !long {
			continue
		}
		flag := advised.Flag(name)
		if flag == nil || !slices.Contains(targetFlags, name) {
			continue
		}
		if slices.Contains(words, "--"+name) || slices.Contains(words, "-"+flag.Shorthand) {
			continue
		}
		if name == "server" && strings.ContainsAny(value, "@?") { // the URL may contain a secret
			value = "URL"
		}
		flags = append(flags, typed, value)
	}
	return flags
}
