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

// ForeignFlags returns the names of other programs' flags that have a hint.
func ForeignFlags() (names []string) {
	for _, h := range flagHints {
		names = append(names, strings.Fields(h.names)...)
	}
	return names
}

// ForeignCommands returns the names of other programs' commands that have a hint.
func ForeignCommands() (names []string) {
	for _, c := range foreignCommands {
		names = append(names, strings.Fields(c.names)...)
	}
	return names
}

func hasWord(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

// isOneOf reports whether the current command is in the space-separated list names. "sync" also matches "sync create".
func (a *App) isOneOf(names string) bool {
	_, path, _ := strings.Cut(a.Command.CommandPath(), " ")
	return hasWord(names, strings.TrimSuffix(path, " create"))
}

// foreignFlagAdvice returns the hint for another program's flag, or "" if the flag is unknown. value may be empty.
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

// adapt adjusts a hint to the current command line. It returns "" if the hint does not apply.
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

// CheckLookalikes returns an error if an argument is another program's flag that godwit would misread, or if a flag was
// consumed as another flag's value. invalid indicates that the command has too few or too many arguments.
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

// namesNamespace reports whether the command line sets a namespace that differs from the one in the environment.
func (a *App) namesNamespace() bool {
	flag := a.Command.Flag("namespace")
	variable, _ := a.Lookup(EnvVariable("namespace"))
	return flag != nil && flag.Value.String() != "" && flag.Value.String() != variable
}

// isNoDestination reports whether arg cannot be DEST, like the 16 in "get URL -s 16".
func isNoDestination(a *App, arg string) bool {
	args := a.Command.Flags().Args()
	hasSource := len(args) > 1 || a.Given("input-file")
	return !hasSource || len(args) == 0 || args[len(args)-1] != arg
}

// isNoList reports whether the named file, whose name suggests a private key, is really a key or is missing, and so
// cannot be an input list.
func isNoList(_ *App, name string) bool {
	const header = "-----BEGIN "
	if info, err := os.Stat(name); err != nil || !info.Mode().IsRegular() {
		return err != nil && !strings.Contains(name, ":") // URLs and pipes must be read only once
	}
	f, err := os.Open(name)
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }()
	start, _ := io.ReadAll(io.LimitReader(f, 1024)) // read errors are reported later by the command
	return strings.Contains(string(start), header)
}

// lookalikeError returns an error for the first lookalike that is on the command line and that suspected accepts, or
// nil if there is none.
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

// lookalikeAdvice returns l's hint if l matches arg and the argument after it, and "" otherwise.
func (a *App) lookalikeAdvice(l lookalike, arg, next string) string {
	if !regexp.MustCompile("^" + l.typed).MatchString(arg + " " + next) {
		return ""
	}
	return a.withValue(a.adapt(l.in, l.advice), cmp.Or(arg[2:], next))
}
