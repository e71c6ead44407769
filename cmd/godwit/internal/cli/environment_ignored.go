package cli

import (
	"strings"

	"github.com/spf13/cobra"
)

const selectionFlags = "include exclude include-from exclude-from files-from min-size max-size min-age max-age"

// curlFlags are only for pasted commands. A service's GODWIT_INSECURE must not keep get from verifying certificates.
const curlFlags = "url cookie data-raw data-binary compressed globoff insecure"

// withoutVariable lists, by command, the flags that have no environment variable. Other commands had these
// flags first, and a variable that a script sets for those must not change what this command does.
var withoutVariable = map[string]string{
	"get":         selectionFlags + " dry-run sort-first slots webhook webhook-secret-file " + curlFlags,
	"put":         "dry-run s3-header slots webhook webhook-secret-file",
	"cp":          selectionFlags + " dry-run sort-first recursive backup-dir compare links perms slots webhook webhook-secret-file",
	"mv":          "recursive webhook webhook-secret-file",
	"rm":          "recursive glob retries",
	"check":       "retries",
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
}

// LookupFor returns a function like [App.Lookup] for the variables that apply to a command.
func (a *App) LookupFor(cmd *cobra.Command) func(string) (string, bool) {
	_, path, _ := strings.Cut(cmd.CommandPath(), " ")
	ignored := map[string]bool{}
	for flag := range strings.FieldsSeq(withoutVariable[path]) {
		ignored[EnvVariable(flag)] = true
	}
	// The command of --then gets these variables, and may run godwit. GODWIT_STATUS is then no selection of
	// transfers, and GODWIT_THEN would make that command run again without end.
	if task, isTask := a.Lookup("GODWIT_TASK_ID"); isTask {
		ignored[EnvVariable("status")] = true
		ignored[EnvVariable("then")] = true
		// The task of a completion group gets the ID of that group, which is no value for --group.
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
