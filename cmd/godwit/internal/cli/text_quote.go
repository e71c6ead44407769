package cli

import (
	"slices"
	"strconv"
	"strings"

	"godwit/transfer/chars"
	"godwit/transfer/place"
)

// SameCommand returns the command line that resumes an interrupted get or put: the original command, quoted for a
// shell. If it may contain a secret, a generic instruction is returned instead.
func SameCommand(args []string) string {
	if slices.ContainsFunc(args, mayBeSecret) {
		return "run the same command again"
	}
	return "godwit " + QuoteAll(args)
}

// maskArguments redacts passwords and queries from any arguments that appear in message. All arguments are checked,
// because a user may put a URL in place of a command, a file or a number.
func maskArguments(message string, args []string) string {
	for _, arg := range args {
		value := flagValue(arg)
		if !secretInURL().MatchString(value) || place.SchemeOf(value).IsStore() {
			continue
		}
		shown := place.RedactURL(value)
		if !strings.Contains(value, "://") {
			_, shown, _ = strings.Cut(place.RedactURL("http://"+value), "://")
		}
		message = strings.NewReplacer(strconv.Quote(value), strconv.Quote(shown), value, shown).Replace(message)
	}
	return message
}

// QuoteAll quotes arguments with [Quote] and joins them.
func QuoteAll(args []string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = Quote(arg)
	}
	return strings.Join(quoted, " ")
}

// Quote quotes an argument of a suggested command; see [chars.ShellQuote].
func Quote(arg string) string { return chars.ShellQuote(arg) }
