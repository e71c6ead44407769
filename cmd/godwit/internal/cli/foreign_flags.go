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

// ForeignFlags returns the names of the flags from other tools for which godwit prints a hint.
func ForeignFlags() (names []string) {
	for _, h := range flagHints {
		names = append(names, strings.Fields(h.names)...)
	}
	return names
}

// ForeignCommands returns the names of the commands from other tools for which godwit prints a hint.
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

// adapt adjusts the hint for another tool's flag so that it does not suggest a godwit flag that is unavailable or
// already set. in lists the commands that the hint is meant for. It returns "" if the hint does not apply to the
// current command.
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

// CheckLookalikes returns an error if an argument is a flag from another tool that means something different in godwit,
// or if a flag was consumed as another flag's value. invalid indicates that the command has the wrong number of
// arguments.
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

// isNoDestination reports whether arg, such as the 16 in "get -s 16 URL", cannot be the destination. A destination must
// be the last argument, and there must also be a source.
func isNoDestination(a *App, arg string) bool {
	args := a.Command.Flags().Args()
	hasSource := len(args) > 1 || a.Given("input-file")
	return !hasSource || len(args) == 0 || args[len(args)-1] != arg
}

// isNoList reports whether a file passed as an input list was probably meant as a private key, as in scp. It is called
// for names that look like key files, and returns true if the file contains a PEM header or cannot be opened.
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

// lookalikeError looks for a flag on the command line that means something different in another tool, and returns an
// error that explains the difference. Only flags for which suspected returns true are considered. It returns nil if
// there are none.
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

// lookalikeAdvice returns the hint to show if arg, followed by next, is the other tool's flag that l describes.
// Otherwise it returns "".
func (a *App) lookalikeAdvice(l lookalike, arg, next string) string {
	if !regexp.MustCompile("^" + l.typed).MatchString(arg + " " + next) {
		return ""
	}
	return a.withValue(a.adapt(l.in, l.advice), cmp.Or(arg[2:], next))
}
