package create

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// Consecutive arguments of rm that name files on one server form a batch. They are looked up and removed as paths below
// their common folder, with one request each way. An argument that is not found like that, such as a folder or a
// missing file, is then planned alone, so its result does not depend on its neighbors.

// nextBatch returns the paths of the leading targets that form a batch, and their common folder. It returns no paths if
// the first target must be planned alone.
func (r *removal) nextBatch(targets []*removalTarget) (folder *pb.Endpoint, paths []string) {
	folder = proto.CloneOf(targets[0].request.GetPlace())
	common := ""
	seen := map[string]bool{}
	size := 0
	for _, t := range targets[:min(len(targets), removalEntries)] {
		at, ok := t.file()
		folder.Url = t.request.GetPlace().GetUrl()
		ok = ok && !seen[at.URL()] && proto.Equal(folder, t.request.GetPlace())
		outer := common
		if common == "" && ok {
			outer, ok = place.ParentURL(at.URL())
		}
		for ok && !strings.HasPrefix(at.URL(), outer) {
			outer, ok = place.ParentURL(outer)
		}
		size += len(at.URL())
		if !ok || size > removalBytes || leavesWebFolder(at, common) {
			break
		}
		common = outer
		seen[at.URL()] = true
		paths = append(paths, at.Path())
	}
	folder.Url = common
	for i := range paths {
		paths[i] = strings.TrimPrefix(paths[i], place.Of(common).Path())
	}
	return folder, paths
}

// leavesWebFolder reports whether a file on WebDAV is not directly in the folder of its batch. The batch would have to
// list the folders above its files, which may require another login.
func leavesWebFolder(at place.Place, folder string) bool {
	parent, _ := place.ParentURL(at.URL())
	isWebDAV := at.Scheme().ServesFiles() && at.Scheme().OverHTTP()
	return isWebDAV && folder != "" && parent != folder
}

// file returns the target's location, and reports whether the target may be part of a batch.
func (t *removalTarget) file() (place.Place, bool) {
	at, invalid := place.Parse(t.request.GetPlace().GetUrl(), "")
	selects := t.wildcard != nil || proto.Size(t.request.GetFilter()) > 0
	mayBePrefix := t.request.GetRecursive() && at.Scheme().HasBuckets() // beside an object of that name
	mayBeFolder := at.IsFolder() || mayBePrefix
	isPlain := invalid == nil && cli.Printable(at.Path()) == at.Path() // other arguments are printed unlike entries
	return at, isPlain && !selects && !mayBeFolder
}

// findBatch looks up the files of the next batch, and returns the number of targets that it covers. Its only error is a
// rejected login, which must not be tried again.
func (r *removal) findBatch(ctx context.Context, targets []*removalTarget) (int, error) {
	folder, paths := r.nextBatch(targets)
	if len(paths) < 2 {
		return 1, nil
	}
	req := &pb.PlanRemovalRequest{Place: folder, Wildcard: &pb.SyncFilter{Files: paths}, Connections: r.transfer.GetConnections()}
	found := map[string]*pb.Entry{}
	for response, err := range r.session.PlanRemoval(client.WithPlaceRetries(ctx, 0, nil), req) {
		if client.CodeOf(err) == string(errcode.Login) {
			return 0, err
		}
		for _, entry := range response.GetEntries() {
			found[client.EntryPath(entry)] = entry
		}
	}
	common := &removalTarget{request: req}
	for i, path := range paths {
		if entry := found[path]; entry != nil && entry.GetError() == nil {
			targets[i].folder = common
			targets[i].found = entry
		}
	}
	return len(paths), nil
}

// removeBatch removes the first target together with the rest of its batch, and returns their number.
func (r *removal) removeBatch(ctx context.Context, targets []*removalTarget, show bool) (n int, err error) {
	folder := targets[0].folder
	if folder == nil {
		return 1, r.remove(ctx, targets[0], show)
	}
	req := &pb.RemoveEntriesRequest{Place: folder.request.GetPlace(), Connections: r.transfer.GetConnections()}
	for ; n < len(targets) && targets[n].folder == folder; n++ {
		req.Entries = append(req.Entries, targets[n].found)
	}
	err = r.removeEntries(ctx, req)
	for start, end := 0, 1; err == nil && end <= n; end++ {
		if end == n || req.GetEntries()[end].GetError() != nil { // print the earlier lines before an error
			err = r.report(folder, req.GetEntries()[start:end], "removed", &r.removed, show)
			start = end
		}
	}
	return n, err
}
