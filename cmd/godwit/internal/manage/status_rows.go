package manage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/retry"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
)

// Values of [pb.StatusRow.Kind]. Each is also the name of the command that manages that kind.
const (
	kindTransfer   = "transfer"
	kindSync       = "sync"
	kindCompletion = "completion"
	kindTask       = "task"
	kindNode       = "node"
)

// statusRow is a status row plus the details that are displayed separately on a terminal.
type statusRow struct {
	*pb.StatusRow
	// result is a one-word summary of the state.
	result string
	// repair is a command that the user must run before the row's suggested next step, or "".
	repair string
	// hint is the hint included in the description, if any.
	hint string
	// namespace is set only with --all-namespaces.
	namespace string
	// session is the session for the job's namespace. It is nil for node rows.
	session *session.Session
}

// qualifiedID returns the row's ID, prefixed with its namespace if that is set.
func (row statusRow) qualifiedID() string {
	if row.namespace == "" {
		return row.GetId()
	}
	return row.namespace + "/" + row.GetId()
}

// addHint appends a hint to the description.
func (row *statusRow) addHint(hint string) {
	row.hint = hint
	row.Description += "; " + hint
}

// message returns the machine-readable form of the row. That form has room for only one suggested command, so a second
// one is appended to the description.
func (row statusRow) message() *pb.StatusRow {
	m := proto.CloneOf(row.StatusRow)
	m.Id = row.qualifiedID()
	if row.repair != "" {
		m.Description += "; after the next step, run: " + row.GetNextStep()
		m.NextStep = row.repair
	}
	return m
}

// resultWarning is the result for a completed job that needs attention, and for a node with a warning.
const resultWarning = "warning"

// maxExamined is the maximum number of transfers that status reads per listing, including those that belong to syncs.
const maxExamined = 1000

// statusLists returns the transfer queries that status runs, most urgent first. Only one page of each is used, so the
// cost does not depend on the number of transfers.
func statusLists() []*pb.ListTransfersRequest {
	type statuses = []pb.Transfer_Status
	return []*pb.ListTransfersRequest{
		{PageSize: 10, NeedsAttention: true, NewestFirst: true},
		{PageSize: 200, Statuses: statuses{pb.Transfer_PAUSED, pb.Transfer_IDLE}, NewestFirst: true},
		{PageSize: 10, Statuses: statuses{pb.Transfer_RUNNING}},
		{PageSize: 10, Statuses: statuses{pb.Transfer_QUEUED}},
		{PageSize: 10, Statuses: statuses{pb.Transfer_COMPLETED, pb.Transfer_CANCELED, pb.Transfer_FAILED}, OrderBy: "finish_time desc"},
	}
}

// statusRows returns the rows of the status output. Every sync gets a row. For other jobs it fetches only a little more
// than can be shown, which is enough to tell whether a section is truncated.
func statusRows(ctx context.Context, a *cli.App, s *session.Session) ([]statusRow, error) {
	inBackground := readBackgroundStatus(ctx, a, s)
	rows := inBackground.commands
	now := time.Now()
	troubled, err := groupAndTaskRows(ctx, a, s, now)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{} // a transfer can appear in two listings
	for _, filter := range statusLists() {
		transfers, err := firstOwnTransfers(ctx, s, filter)
		if err != nil {
			return nil, err
		}
		for _, t := range transfers {
			if !seen[t.GetId()] {
				seen[t.GetId()] = true
				row := inBackground.describe(transferStatus(a, t, now), session.Unattended(t))
				if !s.Embedded() { // without a service, retrying a group would leave its members paused
					adviseGroupRetry(a, row, t.GetCompletionGroup(), troubled)
				}
				rows = append(rows, row)
			}
		}
	}
	all, err := syncsWithFailures(ctx, s)
	for _, m := range all {
		rows = append(rows, inBackground.describe(syncStatus(a, m, now), submit.IsInterrupted(m)))
	}
	return append(rows, troubled...), err
}

// firstOwnTransfers returns one page of transfers, excluding those that belong to syncs.
func firstOwnTransfers(ctx context.Context, s *session.Session, filter *pb.ListTransfersRequest) (own []*pb.Transfer, _ error) {
	for t, err := range session.First(maxExamined, s.List(ctx, filter)) {
		if err != nil {
			return nil, err
		}
		if t.GetSync() == "" {
			own = append(own, t)
		}
		if len(own) == int(filter.GetPageSize()) {
			break
		}
	}
	return own, nil
}

// syncsWithFailures returns all syncs, most recently run first. Listings omit failed files, so it fetches those
// separately for as many syncs as can be shown.
func syncsWithFailures(ctx context.Context, s *session.Session) ([]*pb.Sync, error) {
	all, err := session.Collect(s.Syncs(ctx))
	slices.SortStableFunc(all, func(x, y *pb.Sync) int { return y.GetRunTime().AsTime().Compare(x.GetRunTime().AsTime()) })
	left := statusSections[pb.StatusRow_NEEDS_ATTENTION].rows
	for i, m := range all {
		if m.GetStatus() != pb.Sync_INCOMPLETE || left == 0 {
			continue
		}
		left--
		if whole, err := s.Sync(ctx, m.GetName()); err == nil { // it may have been removed in the meantime
			all[i] = whole
		}
	}
	return all, err
}

func transferStatus(a *cli.App, t *pb.Transfer, now time.Time) statusRow {
	row := statusRow{result: transferResult(t)}
	row.StatusRow = &pb.StatusRow{
		Kind:        kindTransfer,
		Id:          t.GetId(),
		Destination: progress.Destination(t),
		Description: progress.StatusLine(t, now),
		Time:        cmp.Or(t.GetFinishTime(), t.GetCreateTime()),
	}
	if session.WouldHaveFailed(t) {
		row.Description += ", retried until " + cli.Stamp(t.GetAttentionDeadline())
	}
	if client.Terminal(t.GetStatus()) {
		row.Description = cli.JoinParts(endedText(progress.StatusText(t), row.StatusRow, now), progress.Reason(t), warningText(t))
	} else if progress.Position(t) > 0 {
		row.Description = cli.JoinParts(row.GetDescription(), strings.TrimSpace(progress.Percent(t)+" "+progress.Amount(t)))
	}
	switch {
	case t.GetAttention() != nil:
		repair := submit.RepairOf(t)
		transferSteps(t).adviseRepair(a, &row, repair)
		if repair.Hint == "" && mayHaveExpired(t) {
			row.addHint("if the URL has expired, set a new one before retrying: " + a.CommandLine(kindTransfer, "set", t.GetId(), "--url", "NEW_URL"))
		}
	case client.Terminal(t.GetStatus()):
		row.Section = pb.StatusRow_ENDED
	case t.GetStatus() == pb.Transfer_PAUSED, t.GetStatus() == pb.Transfer_IDLE:
		row.Section = pb.StatusRow_SCHEDULED
		row.Time = t.GetRetryTime()
	default:
		row.Section = pb.StatusRow_RUNNING
	}
	return row
}

func transferResult(t *pb.Transfer) string {
	switch {
	case warningText(t) != "":
		return resultWarning
	case t.GetWaitReason() != "" && slices.Equal(t.GetPauseReasons(), []pb.Transfer_PauseReason{pb.Transfer_SYSTEM_POLICY}):
		return "waiting"
	}
	return cli.Lowered(t.GetStatus())
}

// addPace adds the speed and remaining time to the row of a running job. The row is left unchanged if the job cannot be
// read.
func addPace(ctx context.Context, s *session.Session, row *pb.StatusRow) {
	switch row.GetKind() {
	case kindTransfer:
		row.Description = cli.JoinParts(row.GetDescription(), transferPace(ctx, s, row.GetId()))
	case kindSync:
		row.Description = cli.JoinParts(row.GetDescription(), syncPace(ctx, s, row.GetId()))
	}
}

// A transfer's speed is measured in steps of paceStep, until paceBytes have arrived or a second has passed.
const (
	paceStep  = 200 * time.Millisecond
	paceBytes = 2 << 20
)

// transferPace measures a transfer's speed, because the API does not report it. It returns "" for a transfer that awaits
// its first byte, or that is retrying and may be reading the same bytes repeatedly.
func transferPace(ctx context.Context, s *session.Session, id string) string {
	flows := func(t *pb.Transfer) bool {
		return t.GetStatus() == pb.Transfer_RUNNING && t.GetWaitReason() == "" && progress.Position(t) > 0
	}
	before, _ := s.Get(ctx, id)
	began := time.Now()
	for after := before; flows(after) && retry.Sleep(ctx, paceStep) == nil; {
		after, _ = s.Get(ctx, id)
		enough := progress.Position(after)-progress.Position(before) >= paceBytes || time.Since(began) >= time.Second
		if enough && flows(after) {
			return progress.Pace(began, progress.Position(before), progress.Position(after), progress.Total(after))
		}
	}
	return ""
}

// syncPace returns the average speed of the current run. A sync updates its byte count only every few seconds, so a
// one-second sample would usually be zero.
func syncPace(ctx context.Context, s *session.Session, name string) string {
	m, _ := s.Sync(ctx, name)
	p := m.GetProgress()
	if m.GetStatus() != pb.Sync_RUNNING || p.GetListing() || p.GetBytesDone() == 0 || progress.AwaitsReturn(m) {
		return ""
	}
	return progress.Pace(m.GetRunTime().AsTime(), 0, p.GetBytesDone(), p.GetBytesTotal())
}

// warningText returns why a completed transfer needs attention, or "".
func warningText(t *pb.Transfer) string {
	if t.GetStatus() != pb.Transfer_COMPLETED {
		return ""
	}
	return progress.ErrorText(t.GetAttention())
}

func syncStatus(a *cli.App, m *pb.Sync, now time.Time) statusRow {
	_, destination := progress.SyncEnds(m)
	row := statusRow{result: syncResult(m)}
	row.StatusRow = &pb.StatusRow{
		Kind:        kindSync,
		Id:          m.GetName(),
		Destination: destination,
		Time:        cmp.Or(m.GetFinishTime(), m.GetRunTime(), m.GetCreateTime()),
	}
	row.Description = cli.JoinParts(syncActivity(a, m, row.StatusRow, now), m.GetReason(), progress.ErrorText(m.GetError()))
	if m.GetOverdue() {
		row.Description = "overdue, " + row.GetDescription()
	}
	if m.GetSilent() {
		row.Description = silenceText(m, now) + "; " + row.GetDescription()
	}
	if cause := m.GetAttention(); cause != nil && !stateShows(m, cause) {
		row.Description += "; " + progress.ErrorText(cause)
	}
	switch {
	case m.GetAttention() != nil:
		syncSteps(m).adviseRepair(a, &row, submit.RepairOfSync(m))
		if m.GetAttention().GetCode() == string(errcode.ProxyAuth) {
			row.Description += "; to change a proxy set with --proxy, run the sync command again or use 'godwit sync create --replace'"
		}
	case client.SyncActive(m):
		row.Section = pb.StatusRow_RUNNING
	case m.GetNextRunTime() != nil:
		row.Section = pb.StatusRow_SCHEDULED
		row.Time = m.GetNextRunTime()
		row.Description += "; next run in " + cli.ShortDuration(max(row.GetTime().AsTime().Sub(now), 0))
	default:
		row.Section = pb.StatusRow_ENDED
	}
	return row
}

func syncResult(m *pb.Sync) string {
	switch {
	case m.GetSilent():
		return "silent"
	case m.GetOverdue():
		return "overdue"
	case progress.AwaitsReturn(m):
		return "waiting"
	case m.GetStatus() == pb.Sync_COMPLETED && m.GetAttention() != nil:
		return resultWarning
	}
	return cli.Lowered(m.GetStatus())
}

// syncActivity describes the current or last run of a sync.
func syncActivity(a *cli.App, m *pb.Sync, row *pb.StatusRow, now time.Time) string {
	status := progress.SyncStatus(m)
	switch {
	case m.GetStatus() == pb.Sync_IDLE:
		return status + ", has not run yet"
	case submit.IsInterrupted(m):
		return status + " (interrupted), " + progress.SyncAmount(m.GetProgress())
	case progress.AwaitsReturn(m):
		return "waiting, " + progress.SyncAmount(m.GetProgress())
	case client.SyncActive(m):
		return status + ", " + progress.SyncAmount(m.GetProgress())
	case m.GetStatus() == pb.Sync_NEEDS_APPROVAL:
		return "deletions need approval (to list them: " + a.CommandLine(kindSync, "report", m.GetName(), "--only", "deleted") + ")"
	}
	text := endedText(status, row, now)
	if changes := runChanges(&pb.SyncRun{Counts: m.GetCounts()}); changes != "-" {
		text += ", " + changes
	}
	if failures := m.GetFailures(); len(failures) > 0 {
		text += fmt.Sprintf(" (%s: %s)", cli.ShownPath(failures[0].GetPath()), progress.ErrorText(failures[0].GetError()))
	}
	return text
}

func silenceText(m *pb.Sync, now time.Time) string {
	if m.GetArrivalTime() == nil {
		return "silent: no files received yet"
	}
	return "silent: no files received for " + cli.Age(m.GetArrivalTime(), now)
}

// stateShows reports whether a sync's status line already explains why the sync needs attention, so that the cause need
// not be printed as well. The status line never covers warnings or the failure of an earlier run.
func stateShows(m *pb.Sync, cause *pb.Error) bool {
	ofSchedule := []errcode.Code{errcode.WorkPaused, errcode.SyncOverdue, errcode.SyncSilent}
	return slices.Contains(ofSchedule, errcode.Code(cause.GetCode())) || !slices.Contains(healthyStatuses, m.GetStatus()) || progress.AwaitsReturn(m)
}

// endedText formats a status with its age, such as "completed 3m12s ago".
func endedText(status string, row *pb.StatusRow, now time.Time) string {
	if row.GetTime() == nil {
		return status
	}
	return status + " " + cli.Age(row.GetTime(), now) + " ago"
}
