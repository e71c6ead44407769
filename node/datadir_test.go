package node

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"godwit/node/config"
	"godwit/storage/disk"
	"godwit/storage/state/recordlog"
)

func TestDataDirOfCommands(t *testing.T) {
	nfs := disk.FileSystem{Name: "NFS", POSIX: true}
	lustre := disk.FileSystem{Name: "Lustre", POSIX: true, Coherent: true}
	for name, c := range map[string]struct {
		system        disk.FileSystem
		noLocks, used bool
		fixedModes    bool
		want          string
	}{
		"local disk":                  {want: "usual"},
		"local disk in use":           {used: true, want: "usual"},
		"Lustre in use":               {system: lustre, used: true, want: "usual"},
		"Lustre":                      {system: lustre, want: "own"},
		"NFS":                         {system: nfs, want: "own"},
		"home that has moved to NFS":  {system: nfs, used: true, want: "own"},
		"NFS without locks":           {system: nfs, noLocks: true, want: "local"},
		"unknown share without locks": {noLocks: true, want: "local"},
		"share with fixed modes":      {fixedModes: true, want: "local"},
		"SMB":                         {system: disk.FileSystem{Name: "SMB"}, want: "local"},
	} {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			usual := filepath.Join(home, ".local", "share", "godwit")
			if c.used {
				createRecords(t, usual)
			}
			choice := dataDirChoice{
				local:        t.TempDir(),
				fileSystemOf: func(string) disk.FileSystem { return c.system },
				lock: func(f *os.File) (bool, error) {
					if c.fixedModes {
						return true, f.Chmod(0o666)
					}
					if c.noLocks {
						return false, syscall.ENOLCK
					}
					return true, nil
				},
			}
			dir, err := choice.choose(usual)
			got := map[string]string{usual: "usual", config.MachineFolder(usual): "own"}[dir]
			if strings.HasPrefix(dir, choice.local) {
				got = "local"
			}
			if got != c.want || err != nil {
				t.Fatalf("the folder is %s (%v), want the %s one", dir, err, c.want)
			}
			if left, _ := os.ReadDir(home); len(left) > 0 && !c.used {
				t.Errorf("the choice has left %v in the home folder", left)
			}

			if !startsLoginUnit(t, dir, home, choice.local) {
				t.Errorf("work in %s does not start the systemd user unit", dir)
			}

			createRecords(t, dir)
			c.noLocks = !c.noLocks
			if again, err := choice.choose(usual); again != dir || err != nil {
				t.Errorf("after a change of the lock service the folder is %s (%v), want %s", again, err, dir)
			}
		})
	}
}

// startsLoginUnit reports whether a ticket in a data folder meets a condition of the unit that resumes work at a login.
func startsLoginUnit(t *testing.T, dataDir, home, local string) bool {
	t.Helper()
	unit, err := os.ReadFile("../deploy/systemd/godwit-background.service")
	if err != nil {
		t.Fatal(err)
	}
	expand := strings.NewReplacer("%h", home, "%U", strconv.Itoa(os.Getuid()), "/var/tmp", local)
	return slices.ContainsFunc(strings.Split(string(unit), "\n"), func(line string) bool {
		pattern, isCondition := strings.CutPrefix(line, "ConditionPathExistsGlob=|")
		matches, _ := filepath.Match(expand.Replace(pattern), filepath.Join(dataDir, BackgroundFolder, "tickets", "a"))
		return isCondition && matches
	})
}

func createRecords(t *testing.T, dataDir string) {
	t.Helper()
	log, err := recordlog.Open(filepath.Join(dataDir, config.StateFolder))
	if err == nil {
		err = log.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
}
