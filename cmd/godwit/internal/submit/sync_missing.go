package submit

import (
	"context"

	"godwit/cmd/godwit/internal/cli"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer/errcode"
)

// maxMissingShown limits the missing paths that are printed for a sync whose report is kept.
const maxMissingShown = 20

// reportMissing prints the listed paths that an unsuccessful run did not find. It returns an error if a sync found none.
func (f syncFollower) reportMissing(ctx context.Context, m *pb.Sync) error {
	hasList := m.GetPartial() || m.GetFilter().GetFileCount() > 0
	if !hasList || m.GetStatus() == pb.Sync_COMPLETED || m.GetCounts().GetVanished() == 0 {
		return nil
	}
	shown := 0
	for entry, err := range f.session.SyncRunEntries(ctx, m.GetName(), m.GetRun(), pb.SyncEntry_VANISHED) {
		shownEnough := !f.once && shown == maxMissingShown
		if err != nil || shownEnough {
			break // the run's reason still has the count
		}
		text := "not found: " + cli.ShownPath(entry.GetPath())
		if textfile.IsUntidyPath(entry.GetPath()) {
			text += " (contains a backslash or surrounding whitespace)"
		}
		f.App.Warn(text)
		shown++
	}
	if f.once || m.GetReason() != syncs.NoListedPath {
		return nil
	}
	return &cli.Error{
		Code:    string(errcode.SourceMissing),
		Message: m.GetReason(),
		Advice:  "Paths must be relative to SRC, use / as the separator, and have no surrounding whitespace.",
	}
}
