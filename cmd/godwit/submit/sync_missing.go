package submit

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/cli"
	"godwit/internal/textfile"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxExamined bounds the missing paths that are examined when a run has found none of its list.
const maxExamined = 20

// reportMissing warns of listed paths that the source does not have. It returns an error if the source has
// none of them, and for cp and mv if it lacks any, unless an earlier run may have moved those files.
func (f syncFollower) reportMissing(ctx context.Context, m *pb.Sync) error {
	n := m.GetCounts().GetVanished()
	if n == 0 || (!f.listsFiles && m.GetFilter().GetFileCount() == 0) {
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
	text := fmt.Sprintf("the source lacks %d of the paths in --files-from (a folder must end in a slash)", n)
	if i := slices.IndexFunc(missing, textfile.IsUntidyPath); i >= 0 {
		text += fmt.Sprintf("; %q has a backslash or white space around it", missing[i])
	}
	resumed := m.GetRemoveSource() && m.GetRun() > 1
	switch {
	case !f.once:
		text += "; for a list: " + f.command("report", m.GetName(), "--only", "vanished")
	case f.App.Command.Name() != "get" && !resumed:
		return &cli.Error{Code: cli.CodeSomeFailed, Message: text}
	}
	f.App.Warn(text)
	if !missedAll(m) || (resumed && f.movedEarlier(ctx, m, missing)) {
		return nil
	}
	e := &cli.Error{
		Code:    string(errcode.SourceMissing),
		Message: "the source has none of the listed paths",
		Advice:  "Paths are relative to SRC, have / between folders, and have no white space around them.",
	}
	if len(missing) > 0 {
		e.Message += fmt.Sprintf(", such as %q", missing[0])
	}
	return e
}

// missedAll reports whether a run with a list has found nothing at the source. The counts omit listed
// paths that patterns exclude, and files that exist but are beyond a limit of size or age.
func missedAll(m *pb.Sync) bool {
	n := m.GetCounts()
	copied := n.GetNew() + n.GetChanged() + n.GetRepaired() + n.GetAdopted() + n.GetUnchanged()
	if copied+n.GetSkipped()+n.GetFailed()+n.GetUnstable()+n.GetDeleted() > 0 {
		return false
	}
	filter := m.GetFilter()
	hasPatterns := len(filter.GetInclude())+len(filter.GetExclude()) > 0
	hasLimits := filter.GetMinSize()+filter.GetMaxSize() > 0 || filter.GetMinAge() != nil || filter.GetMaxAge() != nil
	return n.GetVanished() >= filter.GetFileCount() || (hasPatterns && !hasLimits)
}

// movedEarlier reports whether an earlier run of a move explains why some paths are missing.
func (f syncFollower) movedEarlier(ctx context.Context, m *pb.Sync, missing []string) bool {
	if f.destination == nil || m.GetWebhook() != nil { // a recipient may have taken the copies
		return !slices.ContainsFunc(missing, textfile.IsUntidyPath)
	}
	return slices.ContainsFunc(missing, func(path string) bool {
		at := proto.CloneOf(f.destination)
		at.Url = place.BelowURL(strings.TrimSuffix(at.GetUrl(), "/")+"/", path)
		for _, err := range f.session.Entries(ctx, &pb.ListEntriesRequest{Place: at}) {
			return err == nil
		}
		return true
	})
}
