package cli

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"godwit/internal/lazyregexp"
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

// secretShorthand matches -H, -F, -b, -u and -x, also after other short flags, as in -qu.
var secretShorthand = lazyregexp.New(`^-[A-Za-z]*[HFbux]`)

// mayBeSecret reports whether an argument can carry a credential: headers, cookies, bodies, form parts, logins,
// proxies, resolvers, and URLs with a query or userinfo.
func mayBeSecret(arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	name = strings.NewReplacer("--source-", "--", "--dest-", "--").Replace(name)
	if hasWord("--header --s3-header --cookie --data-raw --data-binary --form --user --proxy --resolver", name) ||
		secretShorthand().MatchString(arg) {
		return true
	}
	value := flagValue(arg)
	if !strings.Contains(value, "://") {
		return secretInURL().MatchString(value)
	}
	u, err := url.Parse(value)
	return err != nil || u.User != nil || u.RawQuery != "" || u.Fragment != ""
}

// flagValue returns the value of "--name=value", and other arguments unchanged.
func flagValue(arg string) string {
	if _, value, found := strings.Cut(arg, "="); found && strings.HasPrefix(arg, "--") {
		return value
	}
	return arg
}

// secretInURL matches a URL with a password or a query, even if it has no scheme.
var secretInURL = lazyregexp.New(`^[^/]*://([^/@]*:.*@|.*\?)|^[^/@\s]*:[^/]*@|^[^/\s]+/.*\?.*=`)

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

// QuoteAll quotes arguments so that a POSIX shell parses them back unchanged.
func QuoteAll(args []string) string {
	quoted := make([]string, len(args))
	for i, arg := range args {
		quoted[i] = Quote(arg)
	}
	return strings.Join(quoted, " ")
}

// Quote quotes an argument as one word for a POSIX shell.
func Quote(arg string) string {
	if arg != "" && chars.Only(arg, "%+,-./:=@_") {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}
