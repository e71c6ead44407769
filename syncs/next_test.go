package syncs

import (
	"strings"
	"testing"

	"godwit/syncs/plan"
)

func TestNext(t *testing.T) {
	counts := func(failed, blocked, deletable int64) plan.Counts {
		c := plan.Counts{Blocked: blocked, Deletable: plan.Amount{Files: deletable}}
		c.Done[plan.Failed].Files = failed
		return c
	}
	for name, tc := range map[string]struct {
		run    Run
		step   plan.Step
		status Status
	}{
		"nothing is left":               {run: Run{Step: plan.StepCopy}, status: StatusSucceeded},
		"a folder error":                {run: Run{Step: plan.StepCopy, FolderErrorCount: 1, Counts: counts(0, 0, 1)}, status: StatusIncomplete},
		"a failure is retried":          {run: Run{Step: plan.StepCopy, Counts: counts(2, 1, 1)}, step: plan.StepRetry},
		"a failure prevents deletions":  {run: Run{Step: plan.StepRetry, Counts: counts(2, 1, 1)}, status: StatusIncomplete},
		"deletions make room":           {run: Run{Step: plan.StepCopy, Counts: counts(1, 1, 1)}, step: plan.StepDelete},
		"the room is used":              {run: Run{Step: plan.StepDelete, Counts: counts(1, 1, 0)}, step: plan.StepUnblock},
		"only once":                     {run: Run{Step: plan.StepUnblock, Counts: counts(1, 1, 0)}, status: StatusIncomplete},
		"many deletions":                {run: Run{Step: plan.StepCopy, Counts: counts(0, 0, 500)}, status: StatusHeld},
		"held only if all files arrive": {run: Run{Step: plan.StepCopy, Counts: counts(1, 1, 500)}, status: StatusIncomplete},
	} {
		tc.run.Cursor.Listed = plan.Listed{Source: 10, Destination: 500}
		if step, status, reason := Next(&plan.Spec{}, &tc.run); step != tc.step || status != tc.status {
			t.Errorf("%s: got %q, %q (%s)", name, step, status, reason)
		}
	}
}

func TestRefusedDeletionsNameTheWayOut(t *testing.T) {
	for _, dry := range []bool{false, true} {
		run := Run{Step: plan.StepCopy, DryRun: dry, FolderErrorCount: 1}
		run.Counts.Deletable.Files = 1
		run.Counts.Done[plan.Deleted].Files = 1
		_, _, reason := Next(&plan.Spec{}, &run)
		if !strings.Contains(reason, "a listing was incomplete") || !strings.Contains(reason, "--ignore-errors") {
			t.Errorf("the reason is %q", reason)
		}
	}
}

func TestAcknowledgedFailureKeepsExtraFilesOnlyIfItAsked(t *testing.T) {
	for name, tc := range map[string]struct {
		blocked int64
		ack     Acknowledge
		want    plan.Extras
	}{
		"a file waits for the deletions":    {blocked: 1, want: plan.ExtrasKept},
		"a command has printed the failure": {blocked: 1, ack: Acknowledge{Run: 1}, want: plan.ExtrasMarked},
		"another failure":                   {want: plan.ExtrasMarked},
	} {
		run := Run{Number: 1, Step: plan.StepRetry, Counts: plan.Counts{Blocked: tc.blocked, Deletable: plan.Amount{Files: 2}}}
		run.Counts.Done[plan.Failed].Files = 1
		run.Cursor.Listed = plan.Listed{Source: 1, Destination: 2}
		run.Cursor.Findings.Unclaimed = 1
		var m machine
		m.Extras = plan.ExtrasMarked
		_, run.Status, run.Reason = Next(&m.Spec, &run)
		m.Runs = []Run{run}
		m.acknowledge(tc.ack)
		if run.Status != StatusIncomplete || m.Extras != tc.want {
			t.Errorf("%s: got %s with extras %q, want %s with %q", name, run.Status, m.Extras, StatusIncomplete, tc.want)
		}
	}
}

func TestRefusedApprovalOfAnIncompleteRunNamesTheWayOut(t *testing.T) {
	run := Run{Number: 1, Step: plan.StepRetry, Counts: plan.Counts{Blocked: 1, Deletable: plan.Amount{Files: 2}}}
	run.Counts.Done[plan.Failed].Files = 1
	run.Cursor.Listed = plan.Listed{Source: 1, Destination: 2}
	run.Cursor.Findings.Unclaimed = 1
	var m machine
	_, run.Status, run.Reason = Next(&m.Spec, &run)
	m.Runs = []Run{run}
	if err := m.approve(Approve{}); err == nil || !strings.Contains(err.Message, "godwit sync ack") {
		t.Errorf("got %v, want a refusal that names 'godwit sync ack'", err)
	}
}
