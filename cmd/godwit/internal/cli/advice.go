package cli

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"godwit/transfer/errcode"
)

// Scope specifies whether a flag applies with or without -r. The empty Scope applies to both.
type Scope string

// Flag scopes.
const (
	ForFiles   Scope = "files"
	ForFolders Scope = "folders"
)

const scopeAnnotation = "scope"

// SetScope sets a flag's scope, so that hints suggest the flag only where it applies.
func SetScope(fs *pflag.FlagSet, name string, scope Scope) {
	_ = fs.SetAnnotation(name, scopeAnnotation, []string{string(scope)}) // a missing flag is never suggested
}

func (a *App) scopeOf(name string) Scope {
	flag := a.Command.Flag(name)
	if flag == nil || a.Command.Flag("recursive") == nil || a.isOneOf("ls") {
		return ""
	}
	return Scope(strings.Join(flag.Annotations[scopeAnnotation], ""))
}

// flagArguments returns a copy of the arguments before "--".
func (a *App) flagArguments() []string {
	if end := slices.Index(a.Args, "--"); end >= 0 {
		return slices.Clone(a.Args[:end])
	}
	return slices.Clone(a.Args)
}

// Given reports whether the user set the named flag, even if parsing stopped before reaching it.
func (a *App) Given(name string) bool {
	if a.Command == nil || a.Command.Flag(name) == nil {
		return false
	}
	flag := a.Command.Flag(name)
	variable, _ := a.LookupFor(a.Command)(EnvVariable(name))
	return flag.Changed || variable != "" || slices.ContainsFunc(a.flagArguments(), func(arg string) bool {
		arg, _, _ = strings.Cut(arg, "=")
		isShorthand := flag.Shorthand != "" && arg == "-"+flag.Shorthand
		return arg == "--"+name || isShorthand
	})
}

// Offers reports whether a hint may suggest the named flag. That is the case if the command accepts the flag and the
// flag is either repeatable or not already set.
func (a *App) Offers(name string) bool {
	if a.Command == nil {
		return true
	}
	flag := a.Command.Flag(name)
	if flag == nil {
		return false
	}
	if scope := a.scopeOf(name); scope != "" && (scope == ForFolders) != a.Given("recursive") {
		return false
	}
	if a.movesFolder() && hasWord("ignore-size inplace", name) {
		return false
	}
	_, repeatable := flag.Value.(pflag.SliceValue)
	return repeatable || !a.Given(name)
}

// movesFolder reports whether the command creates a sync that removes its source files.
func (a *App) movesFolder() bool {
	hasMoveFlag := a.Given("remove-source") || a.Given("archive-dir")
	movesRecursively := a.isOneOf("mv") && a.Given("recursive")
	return hasMoveFlag || movesRecursively
}

// adviceWithout maps error codes whose hint mentions a flag to an alternative hint, which is shown if that flag cannot
// be suggested for the current command line; see [App.Offers].
var adviceWithout = map[errcode.Code]struct{ flag, advice string }{
	errcode.DestExists:     {"if-exists", "Choose a different destination, or move the existing file."},
	errcode.DestChanged:    {"compare", "To replace the modified file, use 'godwit sync --compare checksum'."},
	errcode.TLSVerify:      {"cacert", "Check that the server certificate is valid and signed by a trusted CA."},
	errcode.ProxyAuth:      {"proxy", "Check the credentials in the proxy URL: http://USER:PASSWORD@HOST:PORT."},
	errcode.SSHAlgorithm:   {"ssh-option", "Enable a supported algorithm on the server."},
	errcode.Login:          {"user", "Check the username and password or private key."},
	errcode.RangeIgnored:   {"connections", "Retry with one connection, or use a mirror."},
	errcode.RedirectBody:   {"allow-upload-host", "Use the redirect target as the URL."},
	errcode.SourceChanged:  {"ignore-size", "Retry once the source has stopped changing."},
	errcode.OtherCopy:      {"checksum", "Retry later: the servers behind the URL report different ETags."},
	errcode.WrongSize:      {"checksum", "Retry later."},
	errcode.ListUnsorted:   {"sort-first", "To copy this folder, use 'godwit sync --sort-first'."},
	errcode.StoreArchived:  {"skip-archived", "Restore the object, for example with 'aws s3api restore-object' or 'az storage blob set-tier', and retry."},
	errcode.UploadOffset:   {"protocol", "Retry later."},
	errcode.StatusRetry:    {"request-rate", "Retry later."},
	errcode.UploadProtocol: {"protocol", "Check which upload protocols the server supports."},
	errcode.UploadRename:   {"inplace", "Ask the server administrator to allow renames."},
}

// fitAdvice replaces an error code's default hint if it mentions a flag that the command does not offer.
func (a *App) fitAdvice(code errcode.Code, advice string) string {
	if other, found := adviceWithout[code]; found && !a.Offers(other.flag) {
		return strings.Replace(advice, code.Info().Advice, other.advice, 1)
	}
	return advice
}
