package session

import (
	"strings"
	"testing"
)

func TestSuggestedCommandsReachTheSameRecords(t *testing.T) {
	for want, target := range map[string]Target{
		"--server a,b -n ml": {Servers: []string{"a", "b"}, namespace: "ml"},
		"--server a":         {Servers: []string{"a"}},
		"--data-dir data":    {DataDir: "data", namespace: "ml"},
		"":                   {namespace: "ml"},
	} {
		if got := strings.Join(target.Flags(), " "); got != want {
			t.Errorf("the flags are %q, want %q", got, want)
		}
	}
}
