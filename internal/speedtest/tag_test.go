//go:build integration

package speedtest

import "testing"

// TestTagChoosesTheTier fails if Go no longer records the tags of a test binary. Many tests would then skip unnoticed.
func TestTagChoosesTheTier(t *testing.T) {
	if !tagged() || Current() < TierIntegration {
		t.Errorf("the tag integration was not noticed, and the tier is %d", Current())
	}
}
