package cli

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/spf13/pflag"

	"godwit/internal/lazyregexp"
)

// switchLetters are the boolean short flags that users of rsync, rclone, cp and rm commonly combine.
const switchLetters = "acfghilnpqrtuvxyzDHLPR"

// flagShape matches an argument that looks like a flag or the "--" terminator.
var flagShape = lazyregexp.New(`^(--|(--[a-z][a-z0-9-]*|-[A-Za-z]+)(=.*)?)$`)

// curlSwitches matches the switches that curl users write after -O, which takes no value in curl. Letters that could
// also form a file name, such as "svg" or "f4", match only in combination with L, J or #. "C-" ends a group such as
// -OLC-.
var curlSwitches = lazyregexp.New(`^([fksvRS]+|[fksvRS]*C-|[gqIN]|[fgiknqsvINRSZ46]*[JL#][fgiknqsvIJLNRSZ46#]*(C-?)?)$`)

// swallowed describes a flag that was probably consumed by mistake as the value of the preceding flag, because the user
// omitted that flag's value.
type swallowed struct {
	flag  *pflag.Flag
	value string
	// attached reports whether the value directly follows a short flag, as in -un.
	attached bool
	// afterO reports whether the value follows -O, which takes no value in curl.
	afterO bool
}

// swallowedFlags returns the flag values that look like flags. Values given with "=" are never included.
func swallowedFlags(flags *pflag.FlagSet, args []string) (all []swallowed) {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		flag, rest := valueFlag(flags, args[i])
		afterO := flag != nil && flag.Shorthand == "O" && !strings.HasPrefix(args[i], "--")
		switch {
		case flag == nil:
		case rest == "" && i+1 < len(args):
			i++
			if flagShape().MatchString(args[i]) {
				all = append(all, swallowed{flag: flag, value: args[i], afterO: afterO})
			}
		case rest != "" && strings.Trim(rest, switchLetters) == "", afterO && curlSwitches().MatchString(rest):
			all = append(all, swallowed{flag: flag, value: rest, attached: true, afterO: afterO})
		}
	}
	return all
}

// isCurlGroup reports whether the flag and its value are really curl switches, as in -OL or -O -L.
func (s swallowed) isCurlGroup() bool {
	return s.afterO && (s.value == "-C" || curlSwitches().MatchString(strings.TrimPrefix(s.value, "-")))
}

// valueFlag returns the flag in arg that requires a value, if any, and the text that follows it.
func valueFlag(flags *pflag.FlagSet, arg string) (flag *pflag.Flag, rest string) {
	if name, long := strings.CutPrefix(arg, "--"); long {
		if flag = flags.Lookup(name); flag == nil || flag.NoOptDefVal != "" {
			return nil, ""
		}
		return flag, ""
	}
	if !strings.HasPrefix(arg, "-") {
		return nil, ""
	}
	for i := 1; i < len(arg); i++ {
		if flag = flags.ShorthandLookup(arg[i : i+1]); flag == nil || flag.NoOptDefVal == "" {
			return flag, arg[i+1:]
		}
	}
	return nil, ""
}

// checkSwallowed checks for flag values that look like flags, which suggests that the user omitted a value. Commands
// that can remove or replace files reject all such values, because the consumed flag might be --dry-run. Other commands
// reject only values that match one of their own flags, and warn about the rest.
func (a *App) checkSwallowed() error {
	destroys := a.isOneOf("cp mv sync") || a.Command.Name() == "rm"
	for _, s := range swallowedFlags(a.Command.Flags(), a.Args) {
		switch isOwn := !s.attached && a.isOwnFlag(s.value); {
		case s.isCurlGroup():
			if err := a.setSwitches(s); err != nil {
				return err
			}
		case destroys, isOwn:
			return a.swallowedError(s, isOwn)
		case !s.attached: // in curl, -uann is common
			a.Warn(s.cause(false) + "; " + s.remedy())
		}
	}
	return nil
}

// setSwitches interprets the value of -O as curl switches and sets the corresponding flags. curl's -O itself needs no
// handling, because get behaves that way by default.
func (a *App) setSwitches(s swallowed) error {
	flags := a.Command.Flags()
	for letter := range strings.SplitSeq(strings.TrimPrefix(s.value, "-"), "") {
		flag := flags.ShorthandLookup(letter)
		if flag == nil || flag.NoOptDefVal == "" || flags.Set(flag.Name, flag.NoOptDefVal) != nil {
			advice := cmp.Or(a.foreignFlagAdvice(letter, ""), "omit it")
			return Usagef("unknown flag -%s after -O; %s; to specify a file name, use --out=NAME", letter, advice)
		}
	}
	if s.flag.Value.String() != s.value { // a later -O set the file name
		return nil
	}
	s.flag.Changed = false
	return s.flag.Value.Set("")
}

// checkDashes rejects a flag whose hyphens were replaced with a Unicode dash by a word processor. It would otherwise be
// treated as a file name.
func (a *App) checkDashes() error {
	isDash := func(r rune) bool { return unicode.Is(unicode.Dash, r) }
	for _, arg := range a.Command.Flags().Args() {
		name, _, _ := strings.Cut(strings.TrimLeftFunc(arg, isDash), "=")
		flag := "--" + name
		if len(name) == 1 {
			flag = "-" + name
		}
		if strings.IndexFunc(arg, isDash) == 0 && arg[0] != '-' && a.isOwnFlag(flag) {
			return Usagef("argument starts with a Unicode dash; use %s for the flag, or prefix a file name with ./", flag)
		}
	}
	return nil
}

// isOwnFlag reports whether arg is exactly one of the command's flags.
func (a *App) isOwnFlag(arg string) bool {
	if name, long := strings.CutPrefix(arg, "--"); long {
		return a.Command.Flags().Lookup(name) != nil
	}
	return len(arg) == 2 && a.Command.Flags().ShorthandLookup(arg[1:]) != nil
}

func (a *App) swallowedError(s swallowed, isOwn bool) error {
	advice := s.remedy()
	if lookalike := a.lookalikeError(func(flag string, _ bool) bool { return flag == s.flag.Name }); lookalike != nil {
		advice = lookalike.Error() + ", or " + advice
	}
	return a.foreignError(s.cause(isOwn), advice)
}

// cause describes the problem. It includes the value only if it is known to be a flag, because other values may be
// secrets.
func (s swallowed) cause(isFlag bool) string {
	switch {
	case s.attached:
		return "-" + s.flag.Shorthand + " requires a value, but the letters after it look like flags"
	case isFlag:
		return "--" + s.flag.Name + " requires a value, but is followed by the flag " + s.value
	}
	return "--" + s.flag.Name + " requires a value, but the next argument looks like a flag"
}

func (s swallowed) remedy() string {
	if s.afterO {
		return "omit curl's -O, since get uses the remote file name by default, or use --out=VALUE to set a name"
	}
	return "to pass it as a value, use --" + s.flag.Name + "=VALUE"
}
