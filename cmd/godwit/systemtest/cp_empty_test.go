//go:build integration || race

package systemtest

import (
	"os"
	"testing"
	"time"
)

func TestCopyRefusesEmptyArguments(t *testing.T) {
	w := newCopyWorld(t)
	source := t.TempDir() + "/y"
	t.Chdir(t.TempDir())
	writeDated(t, source, "new", time.Now())
	writeDated(t, "y", "precious", time.Now())
	for _, command := range []string{"cp", "mv"} {
		w.exits(t, 2, command, source, "", "--if-exists=overwrite")
		w.exits(t, 2, command, "", source, "--if-exists=overwrite")
	}
	if got, err := os.ReadFile("y"); string(got) != "precious" {
		t.Errorf("the file in the current folder has %q, %v", got, err)
	}
}
