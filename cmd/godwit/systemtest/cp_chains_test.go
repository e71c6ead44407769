//go:build integration || race

package systemtest

import (
	"strings"
	"testing"
)

func TestDestinationIsAnotherSourceThroughALink(t *testing.T) {
	const files = "p/s/x=1 p/s/s/x=2 q->p"
	for _, s := range []situation{
		{commands: "mv @p/s/** @q/ --if-exists overwrite", code: 2, says: "both a source and the destination"},
		{commands: "cp @q/s/** @p/ --if-exists overwrite", code: 2, says: "both a source and the destination"},
		{commands: "cp @p/s/** @q/new/", after: files + " p/new/x=1 p/new/s/x=2"},
	} {
		s.before = files
		t.Run("FTP "+s.commands, func(t *testing.T) { playOnFTP(t, s) })
		s.commands = strings.ReplaceAll(s.commands, "@", "")
		s.name = s.commands
		playSituations(t, []situation{s})
	}
}
