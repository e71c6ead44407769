package manage

import (
	"slices"
	"strings"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

// This file suggests next steps for jobs that need attention. Only the node decides whether a job needs attention.

// steps holds the two subcommands to suggest for a job that needs attention. next addresses the problem, and dismiss
// clears the alert without fixing it.
type steps struct{ next, dismiss string }

// advise moves a row to the "Needs attention" section and sets its suggested commands.
func (s steps) advise(a *cli.App, row *pb.StatusRow) {
	row.Section = pb.StatusRow_NEEDS_ATTENTION
	row.NextStep = a.CommandLine(row.GetKind(), s.next, row.GetId())
	row.DismissStep = a.CommandLine(row.GetKind(), s.dismiss, row.GetId())
}

// adviseRepair is like advise, but also suggests a fix to apply first if the job would otherwise fail again.
func (s steps) adviseRepair(a *cli.App, row *statusRow, repair submit.Repair) {
	if repair.Hint != "" {
		row.addHint(repair.Hint)
		if repair.Step == nil && s.next != "resume" { // a waiting job may just be behind a captive portal
			s.next = "show"
		}
	}
	s.advise(a, row.StatusRow)
	if repair.Step != nil {
		row.repair = a.CommandLine(repair.Step...)
	}
}

// dismissLabel returns the label shown next to the command that clears a job's alert. An ack command only clears the
// alert. Any other command also abandons the job, so its label warns about that.
func dismissLabel(step string) string {
	if words := strings.Fields(step); len(words) > 2 && words[2] == "ack" {
		return "dismiss"
	}
	return "dismiss by giving up"
}

// notForRetry lists the errors for which a retry would fail again or could make a server execute a request twice.
var notForRetry = map[errcode.Code]bool{
	errcode.DestExists:     true,
	errcode.MaybeDuplicate: true,
	errcode.Mismatch:       true,
	errcode.NotFolder:      true,
	errcode.Quarantined:    true,
	errcode.SourceMissing:  true,
	errcode.StoreCorrupt:   true,
	errcode.WebPage:        true,
}

// transferSteps returns the subcommands to suggest for a transfer that needs attention.
func transferSteps(t *pb.Transfer) steps {
	switch status := t.GetStatus(); {
	case status == pb.Transfer_IDLE:
		return steps{"start", "cancel"}
	case session.Unattended(t) && isPipe(t): // only its command can continue it
		return steps{"show", "cancel"}
	case !client.Terminal(status):
		return steps{"resume", "cancel"}
	case status == pb.Transfer_COMPLETED:
		return steps{"show", "ack"}
	case t.GetDestination() == nil: // the record is unreadable, so it cannot be acknowledged
		return steps{"explain", "rm"}
	case notForRetry[errcode.Code(t.GetAttention().GetCode())], strings.HasSuffix(t.GetSource().GetUrl(), request.PipeSuffix):
		return steps{"explain", "ack"}
	}
	return steps{"retry", "ack"}
}

// isPipe reports whether a transfer writes to the standard output of a command, or streams its standard input.
func isPipe(t *pb.Transfer) bool {
	return t.GetWindowSize() > 0 || strings.HasSuffix(t.GetSource().GetUrl(), request.PipeSuffix)
}

// mayHaveExpired reports whether a download may have failed because its URL expired. This is assumed if the server
// rejected a URL that may be signed or that worked earlier.
func mayHaveExpired(t *pb.Transfer) bool {
	refusals := []string{"BAD_REQUEST", "UNAUTHORIZED", "FORBIDDEN", "NOT_FOUND", "GONE"}
	e := t.GetError()
	hasRefusalStatus := e.GetCode() == string(errcode.Status) && slices.Contains(refusals, e.GetWebErrorStatus())
	refused := e.GetCode() == string(errcode.WebPage) || hasRefusalStatus
	mayBeTimeLimited := t.GetSource().GetQueryHidden() || t.GetProgress().GetBytesDone() > 0
	return refused && t.GetDirection() == pb.Transfer_DOWNLOAD && mayBeTimeLimited
}

// syncSteps returns the subcommands to suggest for a sync that needs attention.
func syncSteps(m *pb.Sync) steps {
	counts := m.GetCounts()
	leftFiles := counts.GetFailed()+counts.GetUnstable()+m.GetUnlistedFolders() > 0
	switch code := errcode.Code(m.GetAttention().GetCode()); {
	case session.IsSetAside(m.GetError()):
		return steps{"explain", "rm"}
	case m.GetStatus() == pb.Sync_PAUSED, progress.AwaitsReturn(m):
		return steps{"resume", "cancel"}
	case code == errcode.WorkPaused:
		return steps{"resume", "rm"}
	case code == errcode.WorkNotStarted:
		return steps{"run", "rm"}
	case code == errcode.NeedsApproval:
		return steps{"approve", "ack"}
	case m.GetStatus() == pb.Sync_FAILED && !notForRetry[code], m.GetStatus() == pb.Sync_INCOMPLETE && leftFiles:
		return steps{"run", "ack"}
	}
	return steps{"explain", "ack"}
}
