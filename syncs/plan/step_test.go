package plan

import (
	"testing"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

func TestMayNeedTransferInLaterSteps(t *testing.T) {
	large := &content.Version{Size: LargeFile + 1}
	for name, c := range map[string]struct {
		entry Entry
		want  bool
	}{
		"unstable":  {Entry{Source: large, Outcome: Unstable}, true},
		"blocked":   {Entry{Source: large, Outcome: Failed, Err: InTheWay(errcode.NameCollision, "a link")}, true},
		"unchanged": {Entry{Source: large, Outcome: Unchanged}, false},
	} {
		if got := c.entry.MayNeedTransfer(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
