package cli

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// ForeignFlags returns the names of the flags of other programs for which there is a hint.
func ForeignFlags() (names []string) {
	for _, h := range flagHints {
		names = append(names, strings.Fields(h.names)...)
	}
	return names
}

// ForeignCommands returns the commands of other programs for which there is a hint.
func ForeignCommands() (names []string) {
	for _, c := range foreignCommands {
		names = append(names, strings.Fields(c.names)...)
	}
	return names
}

func hasWord(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

// isOneOf reports whether the command is among names, in which "sync" includes "sync create".
func (a *App) isOneOf(names string) bool {
	_, path, _ := strings.Cut(a.Command.CommandPath(), " ")
	return hasWord(names, strings.TrimSuffix(path, " create"))
}

// foreignFlagAdvice returns the advice for a flag of another program, or "" for an unknown name. The value may be "".
func (a *App) foreignFlagAdvice(name, value string) string {
	none := ""
	for _, h := range flagHints {
		if !hasWord(h.names, name) {
			continue
		}
		if advice := a.adapt(h.in, h.advice); advice != "" {
			return a.withValue(advice, value)
		}
		if a.isOneOf(anyPlaces) {
			none = fmt.Sprintf("'%s' has no equivalent", a.Command.CommandPath())
		}
	}
	return none
}

// adapt returns an advice as it applies to the command line, or "" if it does not apply.
func (a *App) adapt(in, advice string) string {
	if in != "" && !a.isOneOf(in) {
		return ""
	}
	flag, namesFlag := strings.CutPrefix(advice, "use --")
	if end := strings.IndexAny(flag, " ,;="); end >= 0 {
		flag = flag[:end]
	}
	switch {
	case !namesFlag, a.Offers(flag):
		return advice
	case a.Given(flag):
		return "this flag is not needed because --" + flag + " is already set"
	case a.scopeOf(flag) == ForFolders:
		return "with -r, " + advice
	}
	return ""
}

// CheckLookalikes returns an error if an argument is a flag of another program that godwit would
// misread, or a flag that has become the value of another. With invalid,
// the command has too few or too many arguments.
func (a *App) CheckLookalikes(cmd *cobra.Command, invalid bool) error {
	a.Command = cmd
	err := a.lookalikeError(func(flag string, certain bool) bool {
		needsServer := flag == "namespace" && !a.Given("server") && a.namesNamespace()
		return cmd.Flags().Changed(flag) && (certain || invalid || needsServer)
	})
	if err != nil {
		return err
	}
	return cmp.Or(a.checkDashes(), a.checkSwallowed())
}

// namesNamespace reports whether the command line has a namespace other than that of the environment.
func (a *App) namesNamespace() bool {
	flag := a.Command.Flag("namespace")
	variable, _ := a.Lookup(EnvVariable("namespace"))
	return flag != nil && flag.Value.String() != "" && flag.Value.String() != variable
}

// isNoDestination reports whether an argument cannot be DEST, as 16 is in "get URL -s 16".
func isNoDestination(a *App, arg string) bool {
	args := a.Command.Flags().Args()
	hasSource := len(args) > 1 || a.Given("input-file")
	return !hasSource || len(args) == 0 || args[len(args)-1] != arg
}

// isNoList reports whether a file that is named like a private key is one, or is missing.
func isNoList(_ *App, name string) bool {
	const header = "-----BEGIN "
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return err != nil && !strings.Contains(name, ":") // a URL or a pipe is read only once
	}
	f, err := os.Open(name)
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }()
	start, _ := io.ReadAll(io.LimitReader(f, 1024)) // the command reports an unreadable list
	return strings.Contains(string(start), header)
}

// lookalikeError returns the error for the first of the suspected lookalikes that was typed, or nil.
func (a *App) lookalikeError(suspected func(flag string, certain bool) bool) error {
	args := append(a.flagArguments(), "")
	for _, l := range lookalikes {
		if !suspected(l.flag, l.certain != nil) {
			continue
		}
		for i, arg := range args[:len(args)-1] {
			advice := a.lookalikeAdvice(l, arg, args[i+1])
			switch flag := a.Command.Flag(l.flag); {
			case advice == "":
			case !suspected(l.flag, l.certain != nil && l.certain(a, args[i+1])):
			case flag == nil:
				return a.foreignError(fmt.Sprintf("unknown flag: %.2s", arg), advice)
			case l.flag == "namespace" && !a.Given("server"):
				return a.foreignError("-n is short for --namespace, which requires --server", advice)
			case flag.Shorthand == "":
				return a.foreignError("--"+flag.Name+" requires a value", advice)
			default:
				return a.foreignError("-"+flag.Shorthand+" is short for --"+flag.Name, advice)
			}
		}
	}
	return nil
}

// lookalikeAdvice returns the advice of a lookalike for an argument and the next one, or "" if they are something else.
func (a *App) lookalikeAdvice(l lookalike, arg, next string) string {
	if !regexp.MustCompile("^" + l.typed).MatchString(arg + " " + next) {
		return ""
	}
	return a.withValue(a.adapt(l.in, l.advice), cmp.Or(arg[2:], next))
}
