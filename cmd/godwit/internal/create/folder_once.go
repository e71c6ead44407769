package create

import (
	"cmp"
	"context"
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/actors/record/upgrade"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/syncs/plan"
)

// singleRun returns the one-off sync that get, cp or mv uses to copy a folder, or the files in it that match w. w may
// be nil.
func (b *syncBuilder) singleRun(ctx context.Context, source, destination string, w *address.Wildcard) (*pb.Sync, error) {
	if w != nil && len(b.include)+len(b.includeFrom) > 0 {
		return nil, cli.Usagef("wildcards cannot be used with --include; specify the folder and select files with --include")
	}
	want, err := b.build(ctx, source, destination)
	if err != nil {
		return nil, err
	}
	keepsAll := b.moves && strings.Contains(want.GetBackupSuffix(), "{time}") // a move then replaces files by default
	if !want.GetUpdate() && !keepsAll {
		want.IfExists = cmp.Or(want.GetIfExists(), pb.ExistsPolicy_FAIL)
	}
	if b.ifExists == "overwrite" && !b.moves { // a move always compares content
		want.Compare = cmp.Or(want.GetCompare(), pb.Sync_CHECKSUM)
	}
	if w != nil {
		filter := w.Filter(b.recursive)
		want.Filter.Include = filter.Include
		want.Filter.Exclude = append(want.Filter.Exclude, filter.Exclude...)
	}
	if b.moves {
		if want.GetUpdate() && b.ifExists == "" {
			return nil, cli.Usagef("mv --update requires --if-exists overwrite")
		}
		want.RemoveSource = true
		want.RemoveSourceDirs = true
		if proto.Size(want.GetFilter()) == 0 && path.Base(source) == "." { // a filter keeps the folder itself from being removed
			want.Filter.Include = []string{"**"}
		}
	}
	want.Name = upgrade.SyncName(b.flagSet.Name(), source, want)
	onlyNewer := b.OnlyNewer || want.GetUpdate()
	alwaysOverwrites := b.ifExists == "overwrite" && !onlyNewer
	if alwaysOverwrites && len(want.GetTemplate().GetObjectHeaders()) > 0 {
		proto.Merge(want.GetTemplate(), &pb.Transfer{Labels: map[string]string{plan.RewriteLabel: "true"}})
	}
	return want, nil
}

// askName asks the node to generate a name for a sync returned by singleRun, and stores the name in the sync.
func (b *syncBuilder) askName(ctx context.Context, s *session.Session, want *pb.Sync) error {
	if b.Detached() && s.Embedded() {
		labels := map[string]string{syncs.DetachedLabel: "true"}
		proto.Merge(want.GetTemplate(), &pb.Transfer{Labels: labels})
	}
	name, err := s.NameSync(ctx, &pb.NameSyncRequest{Sync: want, Command: b.flagSet.Name()})
	want.Name = name
	return err
}
