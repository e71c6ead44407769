package speedtest

import (
	"testing"

	"godwit/internal/invariants"
)

func TestInvariantsAreRecounted(t *testing.T) {
	if invariants.Report.Load() == nil {
		t.Error("importing speedtest does not turn on the recounts")
	}
}
