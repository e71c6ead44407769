//go:build integration || race

package systemtest

import (
	"log/slog"
	"strings"
	"testing"

	"godwit/node/config"
	"godwit/node/nodetest"
)

func TestReducedMemoryBudgetIsLogged(t *testing.T) {
	for limit, want := range map[config.ByteSize]bool{256 << 20: true, 356 << 20: false} {
		t.Run(limit.String(), func(t *testing.T) {
			simulate(t, func(s *simulation) {
				var log logBuffer
				s.Start(nodetest.IP1, func(cfg *config.Config) {
					cfg.Memory.Limit = limit
					cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
				})
				got := log.String()
				if strings.Contains(got, "memory budget reduced") != want || strings.Contains(got, "from=256M to=117M limit=256M") != want {
					s.Errorf("with a limit of %s, the log is %q; want a reduced budget: %v", limit, got, want)
				}
			})
		})
	}
}
