package submit

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"godwit/client"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// pinCommits pins all downloads from the same repository revision to a single commit. Otherwise a concurrent
// push could mix files from two versions of a model. See TestListTakesOneCommit. continues is set if the list continues
// an earlier run.
func (r *Runner) pinCommits(ctx context.Context, s *session.Session, all []*Request, continues bool) {
	revisions := map[place.RepoPath][]*Request{}
	for _, want := range all {
		if place.SchemeOf(want.Source).Repositories && want.isDownload() && commitIn(want.Options.GetHeaders()) == "" {
			p, _ := place.ParseRepoPath(want.Source, "") // already validated
			revision := place.RepoPath{Type: p.Type, ID: p.ID, Revision: cmp.Or(p.Revision, place.DefaultRevision)}
			revisions[revision] = append(revisions[revision], want)
		}
	}
	retries := isTemporary
	handsOver := r.outlivesCommand() // a current outage is then no reason to fail
	if handsOver {
		retries = func(*client.Error) bool { return false }
	}
	for revision, files := range revisions {
		if len(files) == 1 || place.IsCommit(revision.Revision) {
			continue
		}
		commit, err := r.chooseCommit(ctx, s, revision.ID, files, continues, retries)
		if handsOver && ctx.Err() == nil && isUnreachable(err) {
			r.App.Warn("hub is unreachable: files in " + revision.ID + " may be downloaded from different commits; " +
				"to pin a commit, add @COMMIT to the URLs")
			continue
		}
		if err != nil && !handsOver { // do not stall the rest of the list once per repository
			retries = isBusy
		}
		var packer Packer
		for _, want := range files {
			if err != nil {
				want.Notes = new(want.notes())
				want.Notes.Err = err
			} else if commit != "" {
				t := want.Message()
				t.Headers = append(t.Headers, &pb.Header{Name: place.CommitHeader, Value: commit})
				want.Options = packer.Pack(t).Options
				if r.FailedFile != "" { // the saved list omits finished files, so record their commit for the retry
					want.Notes = new(want.notes())
					want.Notes.Text = want.savedText() + "  header=" + place.CommitHeader + ": " + commit + "\n"
				}
			}
		}
	}
}

// chooseCommit returns the repository commit to download files from, or "" if none needs to be pinned.
func (r *Runner) chooseCommit(ctx context.Context, s *session.Session, repository string, files []*Request, continues bool, retries func(*client.Error) bool) (string, error) {
	options := files[0].Options
	updates := options.GetIfExists() == pb.ExistsPolicy_IF_EXISTS_UNSPECIFIED && !options.GetKeepIdentical()
	resumesUpdate := updates && continues
	if options.GetIfExists() == pb.ExistsPolicy_SKIP || resumesUpdate {
		isMissing := func(file *Request) bool {
			_, err := os.Lstat(localFile(s, file.Message()))
			return err != nil
		}
		// If files from an earlier download are being kept, use the same commit for the rest. If all files already
		// exist, there is nothing to download.
		commit, err := previousCommit(ctx, s, repository, files)
		if commit != "" || err != nil {
			return commit, err
		}
		if !r.ContinueFile && !slices.ContainsFunc(files, isMissing) {
			return "", nil
		}
	}
	q := ensurer{session: s, note: r.note}
	for _, file := range files {
		var found *pb.InspectSourceResponse
		err := q.withRetries(ctx, file.Message(), retries, func() (err error) {
			found, err = s.InspectSource(ctx, file.Message(), &pb.InspectSourceRequest{})
			return err
		})
		if code := errcode.Code(client.CodeOf(err)); err == nil || code == errcode.HubNotFound || code == errcode.HubDenied {
			return commitIn(found.GetResponse().GetHeaders()), nil
		} else if code.Retryable() || (r.outlivesCommand() && isUnreachable(err)) || ctx.Err() != nil {
			return "", err
		}
	}
	return "", nil
}

// previousCommit returns the commit used by an earlier download of these files, or "" if there is none. Completed downloads are
// considered only if their files still exist.
func previousCommit(ctx context.Context, s *session.Session, repository string, files []*Request) (commit string, _ error) {
	listed := map[string]bool{}
	for _, want := range files {
		listed[want.ID()] = true
	}
	var latest time.Time
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Search: repository, NewestFirst: true, PageSize: session.PageSize}) {
		id, _, _ := strings.Cut(t.GetId(), "-") // derived IDs contain no other hyphen
		switch read := commitIn(t.GetResponse().GetHeaders()); {
		case err != nil:
			return "", err
		case !listed[id], read == "":
		case !client.Terminal(t.GetStatus()):
			return read, nil
		case t.GetStatus() == pb.Transfer_COMPLETED && t.GetFinishTime().AsTime().After(latest):
			if _, err := os.Lstat(localFile(s, t)); err == nil || localFile(s, t) == "" {
				latest = t.GetFinishTime().AsTime()
				commit = read
			}
		}
	}
	return commit, nil
}

// commitIn returns the value of [place.CommitHeader], or "".
func commitIn(headers []*pb.Header) string {
	for _, h := range headers {
		if h.GetName() == place.CommitHeader {
			return h.GetValue()
		}
	}
	return ""
}
