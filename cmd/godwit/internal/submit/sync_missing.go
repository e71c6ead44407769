package submit

import (
	"context"
	"fmt"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

// maxExamined bounds the missing paths that are examined for a hint.
const maxExamined = 20

// lackedPaths returns the number of listed paths that a run has not found.
func (f syncFollower) lackedPaths(m *pb.Sync) int32 {
	if f.listsFiles || m.GetFilter().GetFileCount() > 0 || m.GetAttention().GetCode() == string(errcode.ListedMissing) {
		return m.GetCounts().GetVanished()
	}
	return 0
}

// reportMissing warns of listed paths that the source does not have. If the run is incomplete for want of them,
// it returns the error of the command.
func (f syncFollower) reportMissing(ctx context.Context, m *pb.Sync) error {
	n := f.lackedPaths(m)
	if n == 0 && m.GetReason() != syncs.NoListedPath {
		return nil
	}
	var missing []string
	for entry, err := range f.session.SyncRunEntries(ctx, m.GetName(), m.GetRun(), pb.SyncEntry_VANISHED) {
		if err != nil || (!f.once && len(missing) == maxExamined) {
			break // the count is still reported
		}
		if len(missing) < maxExamined {
			missing = append(missing, entry.GetPath())
		}
		if f.once {
			f.App.Warn("not found: " + cli.ShownPath(entry.GetPath()))
		}
	}
	text := syncs.SomeListedMissing(int64(m.GetCounts().GetVanished()))
	if i := slices.IndexFunc(missing, textfile.IsUntidyPath); i >= 0 {
		text += fmt.Sprintf("; %q has a backslash or white space around it", missing[i])
	}
	if f.strict && m.GetStatus() == pb.Sync_INCOMPLETE && syncProblems(m) == "" {
		return &cli.Error{Code: cli.CodeSomeFailed, Message: text}
	}
	if !f.once {
		text += "; for a list: " + f.command("report", m.GetName(), "--only", "vanished")
	}
	f.App.Warn(text)
	if m.GetReason() != syncs.NoListedPath {
		return nil
	}
	e := &cli.Error{
		Code:    string(errcode.SourceMissing),
		Message: m.GetReason(),
		Advice:  "Paths are relative to SRC, have / between folders, and have no white space around them.",
	}
	if len(missing) > 0 {
		e.Message += fmt.Sprintf(", such as %q", missing[0])
	}
	return e
}

// requireListed makes a strict run incomplete if the source has lacked a listed path. The node has already done that,
// unless release 0.6.0 has created the sync: then only the ticket says that the run is strict.
func (f syncFollower) requireListed(m *pb.Sync) {
	mayBeIdle := (m.GetRemoveSource() || m.GetOutbox()) && m.GetRun() > 1
	lacked := f.lackedPaths(m)
	if f.strict && lacked > 0 && !mayBeIdle && m.GetStatus() == pb.Sync_COMPLETED {
		m.Status = pb.Sync_INCOMPLETE
		m.Reason = syncs.SomeListedMissing(int64(lacked))
	}
}
