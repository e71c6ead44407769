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

// maxExamined limits the number of missing paths that are inspected to build a hint.
const maxExamined = 20

// missingPaths returns the number of explicitly requested paths that were not found in the source.
func (f syncFollower) missingPaths(m *pb.Sync) int32 {
	if f.listsFiles || m.GetFilter().GetFileCount() > 0 || m.GetAttention().GetCode() == string(errcode.ListedMissing) {
		return m.GetCounts().GetVanished()
	}
	return 0
}

// reportMissing warns about listed paths that are missing from the source. It returns an error if they make the
// run incomplete.
func (f syncFollower) reportMissing(ctx context.Context, m *pb.Sync) error {
	n := f.missingPaths(m)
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
		text += fmt.Sprintf("; %q contains a backslash or surrounding whitespace", missing[i])
	}
	if f.strict && m.GetStatus() == pb.Sync_INCOMPLETE && syncProblems(m) == "" {
		return &cli.Error{Code: cli.CodeSomeFailed, Message: text}
	}
	if !f.once {
		text += "; to list them: " + f.command("report", m.GetName(), "--only", "vanished")
	}
	f.App.Warn(text)
	if m.GetReason() != syncs.NoListedPath {
		return nil
	}
	e := &cli.Error{
		Code:    string(errcode.SourceMissing),
		Message: m.GetReason(),
		Advice:  "Paths must be relative to SRC, use / as the separator, and have no surrounding whitespace.",
	}
	if len(missing) > 0 {
		e.Message += fmt.Sprintf(", such as %q", missing[0])
	}
	return e
}
