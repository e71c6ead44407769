package cli

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestGroupOfATaskIsNoFlag(t *testing.T) {
	for task, want := range map[string]bool{"task_album": false, "task_album-1a2b": false, "task_other": true, "1a2b-XYZ": true} {
		a := &App{Lookup: func(name string) (string, bool) {
			value, ok := map[string]string{"GODWIT_TASK_ID": task, "GODWIT_GROUP": "album"}[name]
			return value, ok
		}}
		if _, got := a.LookupFor(&cobra.Command{Use: "get"})("GODWIT_GROUP"); got != want {
			t.Errorf("in the task %s, GODWIT_GROUP applies: %v", task, got)
		}
	}
}
