package syncactor_test

import (
	"errors"
	"os"
	"testing"
	"time"

	"godwit/actors/internal/base/entity/entitytest"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

// afterFirstCopy starts a run, and returns when it has copied some of its files.
func (f *fixture) afterFirstCopy() {
	f.connections = 1
	f.duringRun(false)
	entitytest.Settle(2 * time.Second)
	if n := f.published(); n == 0 || n == 20 {
		f.Fatalf("%d of 20 files are copied", n)
	}
}

func TestRunFailsIfItsDestinationIsRenamed(t *testing.T) {
	for name, prepare := range map[string]func(string) error{
		"existing folder": func(string) error { return nil },
		"new folder":      os.Remove,
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(f *fixture) {
				if err := prepare(f.to); err != nil {
					f.Fatal(err)
				}
				f.afterFirstCopy()
				if err := os.Rename(f.to, f.to+".old"); err != nil {
					f.Fatal(err)
				}
				if run := f.awaitRun(syncs.StatusFailed); run.Err.Code != errcode.DestMissing {
					f.Errorf("the run failed with %v", run.Err)
				}
				f.runSync(syncs.StatusSucceeded)
				f.wantEqualFolders()
			})
		})
	}
}

func TestRunAcceptsAnotherFolderWithAllCopies(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.afterFirstCopy()
		old := f.to + ".old"
		if err := errors.Join(os.Rename(f.to, old), os.CopyFS(f.to, os.DirFS(old))); err != nil {
			f.Fatal(err)
		}
		f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
	})
}
