package statestore

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRepairReportsPartialFileFromEarlierBootAsKept(t *testing.T) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		t.Skip(err)
	}
	for _, tc := range []struct {
		name, tag string
		kept      bool
	}{
		{"earlier boot", "~00000001", true},
		{"this boot", "~" + string(boot[:8]), false},
		{"no tag", "", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p := fileObjects(t)
			path := filepath.Join(p.results, ".file.nonce.1"+tc.tag+".godwit-part")
			if err := os.WriteFile(path, []byte("half"), 0o600); err != nil {
				t.Fatal(err)
			}
			p.age()
			cfg := p.config(newTestStore(t))
			cfg.Repair = true
			cfg.Unclaimed = true
			found := check(t, cfg).Findings
			if len(found) != 1 || found[0].Removed == tc.kept || strings.Contains(found[0].Detail, "fsck") != tc.kept {
				t.Errorf("findings are %+v, want kept: %t", found, tc.kept)
			}
			if _, err := os.Stat(path); (err == nil) != tc.kept {
				t.Errorf("Stat = %v, want kept: %t", err, tc.kept)
			}
		})
	}
}
