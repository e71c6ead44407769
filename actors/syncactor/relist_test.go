package syncactor_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
)

func TestFileThatReplacesAVanishedOneIsCopied(t *testing.T) {
	inBubble(t, func(f *fixture) {
		f.write(f.to, "obsolete", 1, 10)
		f.afterFirstCopy()
		listed, _ := os.ReadDir(f.from)
		uncopied := slices.DeleteFunc(listed, func(file os.DirEntry) bool {
			_, err := os.Stat(filepath.Join(f.to, file.Name()))
			return err == nil
		})
		last := uncopied[len(uncopied)-1].Name()
		if err := os.Rename(filepath.Join(f.from, last), filepath.Join(f.from, "successor")); err != nil {
			f.Fatal(err)
		}
		run := f.awaitRun(syncs.StatusSucceeded)
		f.wantEqualFolders()
		if total := run.Total(); run.Number != 2 || total.Done[plan.New].Files != 20 || run.Counts.Done[plan.Deleted].Files != 1 {
			f.Errorf("run %d ended with %+v; want run 2 with 20 new files and the deletion", run.Number, total)
		}
	})
}
