//go:build integration || race

package systemtest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

func TestMoveLeavesAnOpenFile(t *testing.T) {
	speedtest.Full(t)
	if speedtest.Fork(t) {
		return
	}
	for command, code := range map[string]int{"mv in/log out/": 1, "sync in out --remove-source": 7} {
		t.Run(command, func(t *testing.T) {
			w := newCopyWorld(t)
			t.Chdir(speedtest.MemoryDir(t))
			w.addState(t, []string{"in/log=first", "out/other=x"})
			log, err := os.OpenFile("in/log", os.O_WRONLY|os.O_APPEND, 0)
			if err != nil {
				t.Fatal(err)
			}
			if out := w.godwit(t, code, strings.Fields(command)...); !strings.Contains(out, "open") {
				t.Errorf("the output lacks the cause:\n%s", out)
			}
			if got, want := w.state(t), []string{"in/log=first", "out/other=x"}; !slices.Equal(got, want) {
				t.Errorf("the files are %q, want %q", got, want)
			}

			if _, err := log.WriteString(",last"); err != nil {
				t.Fatal(err)
			}
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			w.godwit(t, 0, strings.Fields(command)...)
			if got, want := w.state(t), []string{"in/", "out/log=first,last", "out/other=x"}; !slices.Equal(got, want) {
				t.Errorf("the files are %q, want %q", got, want)
			}
		})
	}
}
