package create

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

// singleRun returns the sync with which get, cp or mv copies a folder, or what matches a wildcard in it.
// The wildcard may be nil.
func (b *syncBuilder) singleRun(ctx context.Context, source, destination string, w *address.Wildcard) (*pb.Sync, error) {
	if w != nil && len(b.include)+len(b.includeFrom) > 0 {
		return nil, cli.Usagef("a wildcard cannot be combined with --include; name the folder, and select its files with --include")
	}
	want, err := b.build(ctx, source, destination)
	if err != nil {
		return nil, err
	}
	keepsAll := b.moves && strings.Contains(want.GetBackupSuffix(), "{time}") // only a move never replaces a backup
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
	from := want.GetTemplate().GetSource()
	to := want.GetTemplate().GetDestination()
	if b.moves {
		if want.GetUpdate() && b.ifExists == "" {
			return nil, cli.Usagef("--update replaces older files, which mv does only with --if-exists overwrite")
		}
		want.RemoveSource = true
		want.RemoveSourceDirs = true
		whole := proto.Size(want.GetFilter()) == 0
		if whole && !b.flagSet.Changed("empty-dirs") && !place.SchemeOf(to.GetUrl()).HasBuckets() {
			want.EmptyDirs = true
		}
		if whole && path.Base(source) == "." { // with a selection, the folder itself stays
			want.Filter.Include = []string{"**"}
		}
	}
	// Give this sync its own name, so that it does not affect the settings and runs of other syncs
	// between these folders.
	folder := from.GetUrl()
	if place.SchemeOf(folder).IsLocal() && from.GetRemote() == "" && !strings.Contains(source, "://") {
		folder = strings.TrimSuffix(folder, "/.")
	}
	identity := []string{from.GetRemote(), place.ShownLocation(folder), to.GetRemote(), place.ShownLocation(to.GetUrl())}
	identity = append(identity, want.GetFilter().GetInclude()...)
	identity = append(identity, want.GetFilter().GetFiles()...)
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", identity))
	want.Name = fmt.Sprintf("%s-%x", b.flagSet.Name(), sum[:8])
	return want, nil
}
