package submit

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// revalidate checks whether a completed download to the same destination is still up to date.
func (q *acquirer) revalidate(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	if want.GetRemoveSource() {
		done, err := q.isCurrent(ctx, last, want)
		return doneIf(done, last), err
	}
	if last.GetRemoveSource() { // the source was moved, so any file now at that path is a different one
		return acquired{}, nil
	}
	if q.isSuspicious(ctx, last, want) {
		return acquired{}, nil
	}
	if overwrites(want) {
		return q.findResult(ctx, last, want)
	}
	if inPlace, err := q.verifyWithRetries(ctx, last, want); err != nil || !inPlace {
		return acquired{}, err
	}
	// Generated IDs are derived from the URLs, so comparing IDs compares the URLs.
	sameURL := strings.HasPrefix(last.GetId(), want.GetId()) || numberInSeries(last.GetId(), q.laterID) > 0
	otherUser := place.OtherUser(last.GetSourceUserKey(), sourceUserKey(want))
	if sameURL && !otherUser && !q.shouldCheckSource(last, want) {
		return acquired{transfer: last, done: true}, nil
	}
	found, err := q.findResult(ctx, last, want)
	found.unchanged = found.unchanged && (!sameURL || otherUser)
	return found, err
}

// revalidateNamed checks whether a completed download with a user-specified ID is still up to date.
func (q *acquirer) revalidateNamed(ctx context.Context, done, want *pb.Transfer) (acquired, error) {
	if q.onlyNewer {
		return q.findResult(ctx, done, want)
	}
	// Check that the file still exists. The server skips this check if the user's ID happens to look like a generated one.
	if inPlace, err := q.verifyWithRetries(ctx, done, want); err != nil || !inPlace {
		return acquired{}, err
	}
	// A skipped download did not record the source's version, so there is nothing to compare against.
	unrecorded := done.GetSkipped() && (keptWhatExisted(done) || !hasStoredSource(want))
	if unrecorded || !q.shouldCheckSource(done, want) {
		return acquired{transfer: done, done: true}, nil
	}
	found, err := q.findResult(ctx, done, want)
	found.unchanged = false
	return found, err
}

// shouldCheckSource reports whether to check the source for changes when overwriting is disabled.
func (q *acquirer) shouldCheckSource(last, want *pb.Transfer) bool {
	// A request with a custom method or a body may have side effects, so never repeat it just for this check.
	onlyReads := want.GetMethod() == "" && len(want.GetBody()) == 0 && want.GetBodySource() == nil
	had := commitIn(last.GetResponse().GetHeaders())
	wanted := commitIn(want.GetHeaders())
	otherCommit := had != "" && wanted != "" && had != wanted
	return hasStoredSource(want) || otherCommit || (q.checkRemote && onlyReads && !keptWhatExisted(last))
}

func hasStoredSource(t *pb.Transfer) bool { return place.SchemeOf(t.GetSource().GetUrl()).IsStore() }

// checkRecognized handles a download that the server skipped because the file already exists. It checks that the file
// is still up to date with the source, and returns a "destination exists" error if it is not.
func (q *acquirer) checkRecognized(ctx context.Context, recognized, want *pb.Transfer) error {
	if !recognized.GetSkipped() || hasStoredSource(want) || !q.shouldCheckSource(recognized, want) {
		return nil
	}
	adopting := *q
	adopting.onlyNewer = true
	if found, err := adopting.findResult(ctx, recognized, want); err != nil || found.done {
		return err
	}
	return &cli.Error{Code: string(errcode.DestExists), Message: cli.ShownPlace(want.GetDestination().GetUrl()) + " already exists"}
}

// sourceUserKey returns a hash of the user name for the download's source.
func sourceUserKey(want *pb.Transfer) string {
	source := sourceOf(want)
	return source.UserKey()
}

// sourceOf returns the download's source, including its account and headers.
func sourceOf(want *pb.Transfer) place.End {
	source := place.EndAt(want.GetSource().GetUrl())
	source.Account = translate.ToAccount(want.GetSource())
	for _, h := range slices.Concat(want.GetHeaders(), want.GetSource().GetHeaders()) {
		source.Headers = append(source.Headers, place.Header{Name: h.GetName(), Value: h.GetValue()})
	}
	return source
}

func overwrites(t *pb.Transfer) bool { return t.GetIfExists() == pb.ExistsPolicy_OVERWRITE }

// findResult asks the node whether the destination is up to date with the source.
func (q *acquirer) findResult(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	if want.GetRemoveSource() { // a move needs a real transfer to verify the copy and remove the source
		return acquired{}, nil
	}
	next := proto.CloneOf(want) // an existing file is recorded under the next ID in the series
	if n := numberInSeries(last.GetId(), want.GetId()); n > 0 && q.derivedID {
		next.Id = fmt.Sprintf("%s-%d", want.GetId(), n+1)
	}
	var t *pb.Transfer
	var err error
	refusedIfUnproven := q.checkRemote && !overwrites(want) && !hasStoredSource(want) && numberInSeries(last.GetId(), want.GetId()) > 0
	switch {
	case q.maySkipCheck(last, want):
		t, err = q.findQuickly(ctx, next)
	case (q.onlyNewer && q.session.Embedded()) || refusedIfUnproven:
		// Retry so that a brief source outage does not cause a new download or an error.
		err = q.withRetries(ctx, next, isTemporary, func() (err error) {
			t, err = q.session.FindResult(ctx, next, q.onlyNewer)
			return err
		})
	default:
		if t, err = q.session.FindResult(ctx, next, q.onlyNewer); err != nil {
			return acquired{}, ctx.Err() // the transfer will report the error
		}
	}
	if err != nil {
		return acquired{}, fmt.Errorf("check source for changes: %w", err)
	}
	return acquired{transfer: t, done: t != nil, unchanged: t != nil}, nil
}

// localFile returns the destination path if it is a local file written by the embedded node, or "" otherwise.
func localFile(s *session.Session, t *pb.Transfer) string {
	path, isFile := place.FilePath(t.GetDestination().GetUrl())
	if !isFile || !s.Embedded() {
		return ""
	}
	return path
}

// resolveAbsoluteLink resolves the destination if it is an absolute symlink, since transfers do not follow those.
func resolveAbsoluteLink(s *session.Session, t *pb.Transfer) *pb.Transfer {
	link := localFile(s, t)
	if target, err := os.Readlink(link); err != nil || !filepath.IsAbs(target) {
		return t
	}
	file, err := filepath.EvalSymlinks(link)
	if err != nil {
		return t // the transfer will report the broken symlink
	}
	t = proto.CloneOf(t)
	t.Destination.Url = place.FileURL(file)
	return t
}

// addDigest computes the requested digest of an existing file if the original transfer did not.
func addDigest(ctx context.Context, s *session.Session, found, want *pb.Transfer) error {
	if want.GetDigest() == "" || found.GetChecksums().GetSha256() != "" {
		return nil
	}
	digits, err := digestOf(ctx, s, found, localFile(s, want), "sha256")
	if err != nil {
		return err
	}
	if found.Checksums == nil {
		found.Checksums = &pb.Checksums{}
	}
	found.Checksums.Sha256 = digits
	return nil
}

// digestOf computes the digest of a downloaded file. It reads the file at path, or from the server if path is
// empty.
func digestOf(ctx context.Context, s *session.Session, t *pb.Transfer, path, algorithm string) (digits string, err error) {
	d := content.NewDigester(algorithm)
	if path == "" {
		if err := s.Cat(ctx, d, t.GetId(), 0); err != nil {
			return "", err
		}
	} else if err := readFile(path, d); err != nil {
		return "", cli.Unreadable(path, err)
	}
	sum, other := d.Sums()
	return sum + other, nil
}

func readFile(path string, into io.Writer) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(into, f)
	return err
}

// keptWhatExisted reports whether t left an existing file alone because of --if-exists skip.
func keptWhatExisted(t *pb.Transfer) bool {
	return t.GetSkipped() && t.GetIfExists() == pb.ExistsPolicy_SKIP
}
