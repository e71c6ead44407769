package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

const selectionFlags = "include exclude include-from exclude-from files-from min-size max-size min-age max-age"

// curlFlags exist only so that curl commands can be pasted. They have no environment variables: a GODWIT_INSECURE set
// for a service must not disable certificate verification in get.
const curlFlags = "url cookie data-raw data-binary compressed globoff insecure"

// withoutVariable lists, by command, the flags that cannot be set from the environment. These flags existed on other
// commands first, so existing scripts may set the variables without intending to affect the listed command.
var withoutVariable = map[string]string{
	"get":         selectionFlags + " dry-run links sort-first slots webhook webhook-secret-file " + curlFlags,
	"put":         "dry-run empty-dirs links s3-header slots webhook webhook-secret-file",
	"cp":          selectionFlags + " dry-run sort-first recursive backup-dir compare links perms slots webhook webhook-secret-file",
	"mv":          "recursive webhook webhook-secret-file",
	"rm":          "recursive glob retries",
	"check":       "compare empty-dirs retries",
	"ls":          "digest retries",
	"status":      "all-namespaces",
	"sync":        "connections digest s3-header sort-first total-rate",
	"sync create": "connections digest s3-header sort-first total-rate",
	"sync ls":     "status",
	"sync pause":  "all",
	"sync resume": "all",
	"sync run":    "files-from",

	"background":      "detach",
	"transfer ls":     "node",
	"transfer start":  "detach then",
	"transfer resume": "detach then",
	"transfer retry":  "detach then",
	"transfer set":    "user",
	"transfer watch":  "all",
}

// LookupFor returns a function like [App.Lookup] for the variables that apply to a command.
func (a *App) LookupFor(cmd *cobra.Command) func(string) (string, bool) {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	ignored := map[string]bool{}
	for flag := range strings.FieldsSeq(withoutVariable[path]) {
		ignored[EnvVariable(flag)] = true
	}
	// A command started by --then may itself run godwit, which then inherits GODWIT_STATUS and GODWIT_THEN. Ignore
	// both: the first is not meant as a --status filter, and the second would rerun the command forever.
	if task, isTask := a.Lookup("GODWIT_TASK_ID"); isTask {
		ignored[EnvVariable("status")] = true
		ignored[EnvVariable("then")] = true
		// A completion group's task receives the group ID in GODWIT_GROUP, which is not meant as a value for --group.
		if group, _ := a.Lookup(EnvVariable("group")); group != "" && strings.HasPrefix(task, "task_"+group) {
			ignored[EnvVariable("group")] = true
		}
	}
	return func(name string) (string, bool) {
		if ignored[name] {
			return "", false
		}
		return a.Lookup(name)
	}
}
