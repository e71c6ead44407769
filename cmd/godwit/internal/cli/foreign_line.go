package cli

import (
	"cmp"
	"slices"
	"strings"

	"godwit/internal/lazyregexp"
)

// This file detects flags from other tools on the command line, so that a single error can list all their godwit
// equivalents.

// foreignFlag holds a flag from another tool, as typed but without its value, and the hint to show for it.
type foreignFlag struct{ typed, advice string }

// foreignError returns a usage error for a flag from another tool. It adds a hint line for every other such flag on the
// command line.
func (a *App) foreignError(cause, advice string) error {
	others := a.foreignFlags()
	if i := slices.IndexFunc(others, func(f foreignFlag) bool { return strings.Contains(advice, f.advice) }); i >= 0 {
		others = slices.Delete(others, i, i+1)
	}
	var lines []string
	for _, f := range others {
		lines = append(lines, Printable(f.typed+": "+f.advice))
	}
	return &Error{Code: CodeUsage, Message: cause + "; " + advice, Advice: strings.Join(lines, "\n  ")}
}

func (a *App) seeHelp() string { return "see '" + a.Command.CommandPath() + " --help-all'" }

// foreignFlags returns the flags on an invalid command line that the command does not support or would misread.
func (a *App) foreignFlags() (all []foreignFlag) {
	args := append(a.flagArguments(), "")
	for i := 0; i < len(args)-1; i++ {
		arg := args[i]
		next := args[i+1]
		if misread := a.misreadFlag(arg, next); misread != nil {
			all = append(all, misread...)
			continue
		}
		name, _, joined := strings.Cut(arg, "=")
		own, rest := valueFlag(a.Command.Flags(), arg)
		switch {
		case own == nil && strings.HasPrefix(arg, "-"):
			all = append(all, a.unknownFlags(arg, next)...)
			if !joined && strings.Contains(name, "pass") { // a password may look like a flag
				i++
			}
		case own != nil && rest == "":
			i++
		}
	}
	return slices.Compact(all)
}

// misreadFlag returns the flag in arg if it appears to come from another tool but means something different in godwit.
// It returns nil if the user may have meant the godwit flag.
func (a *App) misreadFlag(arg, next string) []foreignFlag {
	for _, l := range lookalikes {
		advice := a.lookalikeAdvice(l, arg, next)
		switch {
		case advice == "", l.certain != nil && !l.certain(a, next):
		case l.flag == "namespace" && a.Given("server"):
		case hasWord("user header proxy", l.flag) && strings.Contains(next, ":"):
		case strings.HasPrefix(arg, "--"), l.flag == "namespace":
			return []foreignFlag{{arg, advice}}
		default:
			return []foreignFlag{{arg[:2], advice}}
		}
	}
	return nil
}

// groupedSwitches are the single-letter flags of other tools that users often combine in one argument, as in rsync's
// -avze and wget's -Nc.
const groupedSwitches = "acefghilnopqrtuvxzADHLNPSX"

// longInGroup maps single-letter rsync flags to their long names, for letters that mean something else in godwit.
var longInGroup = map[rune]string{'n': "dryrun", 'h': "human-readable", 'o': "owner", 'u': "update", 'H': "hard-links", 'x': "one-file-system"}

// unknownFlags returns the flags in arg that the command does not support.
func (a *App) unknownFlags(arg, next string) (all []foreignFlag) {
	add := func(typed, name, value string) {
		if !strings.HasPrefix(next, "-") || next == "-" {
			value = cmp.Or(value, next)
		}
		all = append(all, foreignFlag{typed, cmp.Or(a.foreignFlagAdvice(name, value), a.seeHelp())})
	}
	if typed, value, _ := strings.Cut(arg, "="); strings.HasPrefix(typed, "--") {
		if !a.isOwnFlag(typed) {
			add(typed, typed[2:], value)
		}
		return all
	}
	letters := strings.TrimLeftFunc(arg[1:], func(r rune) bool { return a.isOwnFlag("-" + string(r)) })
	if letters == "" {
		return nil
	}
	add("-"+letters[:1], letters[:1], letters[1:])
	if strings.Trim(letters, groupedSwitches) != "" || arg[1] == 'p' { // the rest is a value, which may be a secret
		return all
	}
	for _, r := range letters[1:] {
		if typed := "-" + string(r); !a.isOwnFlag(typed) || r == 'h' || (a.isOneOf("sync") && longInGroup[r] != "") {
			add(typed, cmp.Or(longInGroup[r], string(r)), "")
		}
	}
	return all
}

// sampleValue matches the {placeholder} in a hint. It captures the preceding flag, an optional header name and the
// sample value.
var sampleValue = lazyregexp.New(`(?:--([a-z-]+) )?\{([\w-]+: )?(.*?)}`)

// withValue substitutes the user's value for the sample value in a hint. The sample is kept if the value is missing,
// may be a secret, or is invalid for the suggested flag.
func (a *App) withValue(advice, value string) string {
	m := sampleValue().FindStringSubmatch(advice)
	if m == nil {
		return advice
	}
	header := m[2]
	sample := m[3]
	value = likeSample(sample, value)
	if flag := a.Command.Flag(m[1]); value == "" || mayBeSecret(value) || (flag != nil && flag.Value.Set(header+value) != nil) {
		value = sample
	}
	return strings.Replace(advice, "{"+header+sample+"}", Quote(header+value), 1)
}

// likeSample converts the value that the user gave to another tool's flag so that it can replace sample, the example
// value in a hint. It returns "" if the value cannot be converted.
func likeSample(sample, value string) string {
	switch {
	case value == "", sample == "URL" && !strings.Contains(value, "://"), sample == "USER" && strings.Contains(value, ":"):
		return ""
	case sample == "PATTERN" && strings.Contains(value, ","): // wget's comma-separated list
		return ""
	case sample == "PATTERN" && !strings.ContainsAny(value, "*?["): // wget treats a plain value as a suffix
		return "*" + value
	case sample == "5000K" && strings.Trim(value, "0123456789.") == "":
		return value + "K"
	}
	return value
}
