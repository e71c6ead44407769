package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"godwit/internal/lazyregexp"
)

// targetFlags are the flags that select the server or data folder a command uses.
var targetFlags = []string{"server", "namespace", "data-dir", "keys-dir", "api-token-file", "tls-ca", "tls-cert", "tls-key"}

// advisedCommand matches a subcommand in quotes or after a colon, up to the punctuation that follows it.
var advisedCommand = lazyregexp.New(`(?m)('|: |then )godwit ([a-z]+ [a-z]+(?: [^\s',;]+)*)('|[,;] |$)`)

// WithTarget rewrites the godwit commands suggested in text so that they use the same server or data folder as the
// current command. It does so by appending flags such as --server.
func (a *App) WithTarget(text string) string {
	if a.Command == nil || a.RootFor == nil {
		return text
	}
	return advisedCommand().ReplaceAllStringFunc(text, func(match string) string {
		parts := advisedCommand().FindStringSubmatch(match)
		flags := a.missingTargetFlags(strings.Fields(parts[2]))
		if len(flags) == 0 {
			return match
		}
		return parts[1] + "godwit " + parts[2] + " " + QuoteAll(flags) + parts[3]
	})
}

// CommandLine formats a subcommand, such as "transfer", "retry", ID, and adds the flags needed to use the same server
// or data folder as this command.
func (a *App) CommandLine(words ...string) string {
	if a.Command != nil {
		words = slices.Concat(words, a.givenTargetFlags(a.Command, words))
	}
	return "godwit " + QuoteAll(words)
}

func (a *App) missingTargetFlags(words []string) []string {
	advised, _, err := a.RootFor(words).Find(words[:2])
	if err != nil || advised.Name() != words[1] || slices.Contains(words, "--help") {
		return nil
	}
	return a.givenTargetFlags(advised, words)
}

// givenTargetFlags returns the flags on the current command line that select the server or data folder. It includes
// only flags that the suggested command accepts and that are not already in words.
func (a *App) givenTargetFlags(advised *cobra.Command, words []string) (flags []string) {
	args := a.flagArguments() // parsing may have failed
	for i, arg := range args {
		typed, value, joined := strings.Cut(arg, "=")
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
		if flag == nil || !slices.Contains(targetFlags, name) || slices.Contains(words, "--"+name) || slices.Contains(words, "-"+flag.Shorthand) {
			continue
		}
		if name == "server" && strings.ContainsAny(value, "@?") { // the URL may contain a secret
			value = "URL"
		}
		flags = append(flags, typed, value)
	}
	return flags
}
