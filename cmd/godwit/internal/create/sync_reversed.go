package create

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// confirmReversal guards against swapped arguments, which would overwrite the user's files with their backup. If an
// existing sync copies in the opposite direction, it asks for confirmation before newer files are overwritten or files
// are deleted.
func (c *syncCommand) confirmReversal(ctx context.Context, s *session.Session, want *pb.Sync) error {
	overwritesByDefault := !c.removesSource() && !c.sync.GetOutbox()
	overwrites := c.ifExists == "overwrite" || (c.ifExists == "" && overwritesByDefault)
	mayReplaceNewer := overwrites && !want.GetUpdate()
	if want.GetDryRun() || !mayReplaceNewer {
		return nil
	}
	known := reverseOf(ctx, s, want)
	if known == "" {
		return nil
	}
	counts := previewUpdate(ctx, s, want)
	newer := counts.GetSkipped() - counts.GetSkippedLinks() - counts.GetSkippedSpecial() - counts.GetSkippedArchived()
	if newer+counts.GetDeleted() == 0 {
		return ctx.Err()
	}
	question := fmt.Sprintf("Sync %s copies in the opposite direction. Replace %s and delete %s in %s?",
		cli.Printable(known), cli.Counted(int(newer), "newer file", "newer files"), cli.Counted(int(counts.GetDeleted()), "file", "files"),
		cli.ShownPlace(folderOf(want.GetTemplate().GetDestination())))
	return c.App.Confirm(ctx, question, "nothing was copied")
}

// reverseOf returns the name of an existing sync that copies in the opposite direction to want, or "". The oldest sync
// between the two folders defines the normal direction; otherwise a single restore would make every later backup
// prompt.
func reverseOf(ctx context.Context, s *session.Session, want *pb.Sync) string {
	from := folderOf(want.GetTemplate().GetSource())
	to := folderOf(want.GetTemplate().GetDestination())
	var first *pb.Sync
	for m, err := range s.Syncs(ctx) {
		if err != nil {
			return "" // the sync itself reports server errors
		}
		ends := [2]string{folderOf(m.GetTemplate().GetSource()), folderOf(m.GetTemplate().GetDestination())}
		between := ends == [2]string{from, to} || ends == [2]string{to, from}
		isOldest := first == nil || m.GetCreateTime().AsTime().Before(first.GetCreateTime().AsTime())
		if between && isOldest && !m.GetOnlyDryRuns() {
			first = m
		}
	}
	if first == nil || folderOf(first.GetTemplate().GetSource()) == from {
		return ""
	}
	return first.GetName()
}

// folderOf returns a folder's URL without credentials or a trailing slash.
func folderOf(e *pb.Endpoint) string {
	url, _ := place.CutLogin(e.GetUrl())
	folder, _ := place.ParseFolder(url, "")
	return strings.TrimSuffix(place.RedactLocation(folder.URL()), "/")
}

// previewUpdate returns the counts of a dry run with --update, which skips the files that are newer at the
// destination. It returns nil after an error, which the real run then reports.
func previewUpdate(ctx context.Context, s *session.Session, want *pb.Sync) (counts *pb.SyncCounts) {
	preview := proto.CloneOf(want)
	preview.DryRun = true
	preview.Update = true
	preview.Template.Upload = nil // --update cannot be combined with --inplace
	m, err := s.CreateSync(ctx, &pb.CreateSyncRequest{Sync: preview, Replace: true, Run: true})
	if err != nil {
		return nil
	}
	for state, err := range s.WatchSync(ctx, m.GetName(), m.GetRun()) {
		if err != nil {
			break
		}
		counts = state.GetCounts()
	}
	return counts
}
