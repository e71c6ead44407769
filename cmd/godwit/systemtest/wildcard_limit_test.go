//go:build integration

package systemtest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

func TestWildcardMatchesAreLimited_Long(t *testing.T) {
	speedtest.Long(t)
	const limit = 100_000
	from := speedtest.MemoryDir(t)
	to := speedtest.MemoryDir(t)
	for i := range limit + 1 {
		if err := os.WriteFile(fmt.Sprint(from, "/f", i), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if i < limit-1 {
			continue
		}
		code, out := runCommand(t, "cp", "--dry-run", from+"/f*", to+"/")
		if refused := i == limit; (code != 0) != refused || strings.Contains(out, "files match") != refused {
			t.Errorf("%d matches: exit code %d, %.300s", i+1, code, out)
		}
	}
}
