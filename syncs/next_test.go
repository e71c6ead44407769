package syncs

import (
	"strings"
	"testing"

	"godwit/transfer/content"
)

func TestNext(t *testing.T) {
	counts := func(failed, blocked, deletable int64) Counts {
		c := Counts{Blocked: blocked, Deletable: Amount{Files: deletable}}
		c.Done[Failed].Files = failed
		return c
	}
	for name, tc := range map[string]struct {
		run    Run
		step   Step
		status Status
	}{
		"nothing is left":               {run: Run{Step: StepCopy}, status: StatusSucceeded},
		"a folder error":                {run: Run{Step: StepCopy, FolderErrorCount: 1, Counts: counts(0, 0, 1)}, status: StatusIncomplete},
		"a failure is retried":          {run: Run{Step: StepCopy, Counts: counts(2, 1, 1)}, step: StepRetry},
		"a failure prevents deletions":  {run: Run{Step: StepRetry, Counts: counts(2, 1, 1)}, status: StatusIncomplete},
		"deletions make room":           {run: Run{Step: StepCopy, Counts: counts(1, 1, 1)}, step: StepDelete},
		"the room is used":              {run: Run{Step: StepDelete, Counts: counts(1, 1, 0)}, step: StepUnblock},
		"only once":                     {run: Run{Step: StepUnblock, Counts: counts(1, 1, 0)}, status: StatusIncomplete},
		"many deletions":                {run: Run{Step: StepCopy, Counts: counts(0, 0, 500)}, status: StatusHeld},
		"held only if all files arrive": {run: Run{Step: StepCopy, Counts: counts(1, 1, 500)}, status: StatusIncomplete},
	} {
		tc.run.Cursor.Listed = Listed{Source: 10, Destination: 500}
		if step, status, reason := Next(&Spec{}, &tc.run); step != tc.step || status != tc.status {
			t.Errorf("%s: got %q, %q (%s)", name, step, status, reason)
		}
	}
}

func TestWarnings(t *testing.T) {
	w := newWorld()
	w.rules.Delete = DeleteOwn
	expect := func(extra int64, want string) {
		t.Helper()
		pages := w.plan(t)
		run := &Run{Status: StatusSucceeded, Planned: true, Cursor: pages[len(pages)-1].Next}
		run.Counts, _, _ = w.run(t)
		got := strings.Join(Warnings(&Spec{Delete: w.rules.Delete}, run), "\n")
		if !strings.Contains(got, want) || (want == "") != (got == "") || run.Cursor.Findings.Extra != extra {
			t.Errorf("run %d: %d extra files and the warnings %q, want %d and %q", w.rules.Run, run.Cursor.Findings.Extra, got, extra, want)
		}
	}
	w.source["a"] = file{"one", epoch}
	w.destination["foreign"] = file{"one", epoch}
	expect(1, "--delete keeps 1 file")
	expect(1, "")
	clear(w.destination)
	expect(0, "the destination was empty")
	w.rules.Checksums = map[string]content.Checksum{"a": {}, "b": {}}
	expect(0, `lacks 1 file that the checksum file lists, such as "b"`)
	w.rules.Checksums = nil
	w.rules.Delete = ""
	clear(w.source)
	expect(1, "the source has no selected files")
}

func TestRefusedDeletionsNameTheWayOut(t *testing.T) {
	for _, dry := range []bool{false, true} {
		run := Run{Step: StepCopy, DryRun: dry, FolderErrorCount: 1}
		run.Counts.Deletable.Files = 1
		run.Counts.Done[Deleted].Files = 1
		_, _, reason := Next(&Spec{}, &run)
		if !strings.Contains(reason, "a listing was incomplete") || !strings.Contains(reason, "--ignore-errors") {
			t.Errorf("the reason is %q", reason)
		}
	}
}
