package submit

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/progress"
	"godwit/cmd/godwit/internal/session"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// settleTimeout is how long to wait for a previous download to finish moving its file into place.
const settleTimeout = 10 * time.Second

// acquireDownload resumes the previous download to the same destination, or creates a new one.
func (q *acquirer) acquireDownload(ctx context.Context, want *pb.Transfer) (acquired, error) {
	last, err := q.lastDownloadTo(ctx, want.GetDestination())
	if err != nil {
		return acquired{}, err
	}
	if last, err = q.pauseForRecheck(ctx, last, want); err != nil {
		return acquired{}, err
	}
	if last.GetUpload().GetStream() && last.GetStatus() == pb.Transfer_IDLE {
		last = nil // not resumable; the node decides whether to release the destination
	}
	if q.holdsSuspiciousResult(ctx, last, want) {
		want.IfExists = pb.ExistsPolicy_OVERWRITE
	}
	found, err := q.useExisting(ctx, last, want)
	found.leftRunning = q.mayReadOldVersion(last, want)
	q.mustJoin = q.mustJoin || found.done
	if err != nil || found.transfer != nil {
		return found, err
	}
	q.continueExistingFile(ctx, want)
	found, err = q.create(ctx, last, want)
	if err != nil {
		return found, q.explainRefusal(ctx, last, err)
	}
	q.supersede(ctx, last)
	if !found.done {
		return found, nil
	}
	if declaresChecksum(want) {
		if _, err := verifyResult(ctx, q.session, found.transfer, want); err != nil {
			return acquired{}, err
		}
	}
	return found, q.checkRecognized(ctx, found.transfer, want)
}

// pauseForRecheck pauses a running download so that --if-newer can check whether the source has changed.
func (q *acquirer) pauseForRecheck(ctx context.Context, t, want *pb.Transfer) (*pb.Transfer, error) {
	// With --detach, leave a download running if it cannot be resumed. A script that runs this command regularly would
	// restart it each time, and it might never finish. See TestIfNewerAsksAgainForUnfinishedWork.
	if !q.mayReadOldVersion(t, want) || (q.detached && startsOver(t)) {
		return t, nil
	}
	pause := q.session.PauseUnattended
	if commit := commitIn(want.GetHeaders()); commit != "" && commit != commitIn(t.GetResponse().GetHeaders()) {
		// The repository has a new commit. Pause the transfer as a user would, so that no other command resumes
		// downloading the old version.
		pause = q.session.Pause
	}
	if !startsOver(t) {
		if paused, err := pause(ctx, t.GetId()); client.CodeOf(err) != string(errcode.State) {
			return paused, err
		}
	}
	if q.detached && isFailing(t) { // finalizing blocks while the storage is unreachable
		return t, nil
	}
	q.note(progress.Name(t) + ": waiting for a previous download to finish")
	if q.detached {
		return q.awaitEndOrFailure(ctx, t)
	}
	return followOne(ctx, q.session, acquired{transfer: t}, &progress.Silent{Notes: io.Discard, Errors: io.Discard}, false, q.newWaitLimit(want, t))
}

// awaitEndOrFailure waits until t finishes or an attempt fails, and returns its state.
func (q *acquirer) awaitEndOrFailure(ctx context.Context, t *pb.Transfer) (last *pb.Transfer, err error) {
	for last, err = range q.session.WatchAndResume(ctx, t.GetId()) {
		if err != nil || isFailing(last) {
			break
		}
	}
	return last, err
}

// mayReadOldVersion reports whether --if-newer is set and t is already running, so it may be downloading an outdated version.
func (q *acquirer) mayReadOldVersion(t, want *pb.Transfer) bool {
	return q.onlyNewer && q.start && overwrites(t) && t.GetStatus() == pb.Transfer_RUNNING && numberInSeries(t.GetId(), want.GetId()) != 0
}

// lastDownloadTo returns the active download to a destination, or else the most recent one, or nil if there is
// none.
func (q *acquirer) lastDownloadTo(ctx context.Context, to *pb.Endpoint) (*pb.Transfer, error) {
	destination := destinationKey(to)
	if t := q.last[destination]; t.GetStatus() == pb.Transfer_COMPLETED && place.SchemeOf(destination).IsLocal() {
		return t, nil // common case when a list is downloaded again
	}
	found := lastDownloads{}
	for t, err := range q.session.List(ctx, &pb.ListTransfersRequest{Destination: to.GetUrl(), DestinationS3: to.GetS3(), Direction: pb.Transfer_DOWNLOAD, PageSize: session.PageSize}) {
		if err != nil {
			return nil, err
		}
		found.add(t)
	}
	return found[destination], nil
}

// destinationKey returns a map key that distinguishes objects with the same URL on different S3 servers.
func destinationKey(to *pb.Endpoint) string { return translate.ToAccount(to).Qualify(to.GetUrl()) }

// lastDownloads caches the results of lastDownloadTo, keyed by destination.
type lastDownloads map[string]*pb.Transfer

// add records t. Transfers must be added in creation order.
func (d lastDownloads) add(t *pb.Transfer) {
	to := destinationKey(t.GetDestination())
	if last := d[to]; last == nil || client.Terminal(last.GetStatus()) {
		d[to] = t
	}
}

// listDownloads fetches all downloads at once, to avoid one API call per file.
func listDownloads(ctx context.Context, s *session.Session, limit int) (lastDownloads, error) {
	found := lastDownloads{}
	n := 0
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Direction: pb.Transfer_DOWNLOAD, PageSize: int32(min(limit+1, session.PageSize))}) {
		if err != nil {
			return nil, err
		}
		n++
		if n > limit {
			// There are too many downloads to cache. It is cheaper to look up each file separately.
			return nil, nil
		}
		found.add(t)
	}
	return found, nil
}

// useExisting tries to reuse last, the previous download to the same destination, which may be nil.
func (q *acquirer) useExisting(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	switch status := last.GetStatus(); {
	case status == pb.Transfer_COMPLETED:
		return q.revalidate(ctx, last, want)
	case last == nil && q.onlyNewer, status == pb.Transfer_CANCELED && overwrites(want):
		return q.findResult(ctx, last, want)
	case last == nil, status == pb.Transfer_CANCELED:
		return acquired{}, nil
	case status == pb.Transfer_FAILED && overwrites(want) && last.GetProgress().GetBytesDone() == 0:
		// The last download failed without writing anything, so a file from an earlier one may still be up to date.
		if found, err := q.findResult(ctx, last, want); err != nil || found.done {
			return found, err
		}
	case q.readsReplacedFile(ctx, last, want):
		return acquired{}, q.cancelOutdated(ctx, last)
	}
	if continues, err := q.mayContinue(ctx, last, want); !continues {
		return acquired{}, err
	}
	return q.continueLast(ctx, last, want)
}

// continueLast resumes an unfinished download to the same destination.
func (q *acquirer) continueLast(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	if want.GetContinueFrom() == nil {
		want.ContinueFrom = last.GetContinueFrom()
	}
	if last.GetStatus() == pb.Transfer_FAILED {
		q.continueExistingFile(ctx, want)
		if err := checkDestinationFree(q.session, want); err != nil {
			if want.GetKeepIdentical() {
				return acquired{}, nil // let a new transfer compare the files
			}
			return acquired{}, err
		}
	}
	same := proto.CloneOf(want)
	same.Id = last.GetId()
	t, err := q.withNameConflictRetry(ctx, same, func() (*pb.Transfer, error) { return q.session.Replace(ctx, same, q.start) })
	if isForOtherDisk(err) {
		return acquired{}, q.cancelForOtherDisk(ctx, last)
	}
	if client.CodeOf(err) == string(errcode.State) {
		q.waitAndPause(ctx, last)
		return acquired{}, &cli.Error{
			Code: string(errcode.DestBusy),
			Err:  err,
			Advice: fmt.Sprintf("To watch it: %s; to resume with these options: %s, then run this command again.",
				q.session.CommandLine("transfer", "watch", last.GetId()), q.session.CommandLine("transfer", "pause", last.GetId())),
			Message: fmt.Sprintf("transfer %s is already writing to %s with different options", last.GetId(), cli.ShownPlace(last.GetDestination().GetUrl())),
		}
	}
	if err != nil {
		return acquired{}, err
	}
	found, err := q.runStep(ctx, t, true)
	found.restarts = last.GetProgress().GetRestarts()
	return found, err
}

// waitAndPause handles a download that was interrupted during its final rename. Any API request resumes such a
// download, and it starts over if its data was only in memory. waitAndPause gives it a moment to finish, and then
// pauses it if no command is running it.
func (q *acquirer) waitAndPause(ctx context.Context, last *pb.Transfer) {
	q.awaitPublishing(ctx, last)
	if session.Unattended(last) {
		_, _ = q.session.Pause(ctx, last.GetId()) // any error will recur on the caller's next attempt
	}
}

// awaitPublishing waits briefly for a fully downloaded file to be renamed to its final name.
func (q *acquirer) awaitPublishing(ctx context.Context, last *pb.Transfer) {
	ctx, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	for t, err := range q.session.Watch(ctx, last.GetId()) {
		if err != nil || t.GetStatus() != pb.Transfer_RUNNING || !hasAllBytes(t) || isFailing(t) {
			break
		}
	}
}

func hasAllBytes(t *pb.Transfer) bool {
	p := t.GetProgress()
	return p != nil && p.BytesTotal != nil && p.GetBytesDone() == p.GetBytesTotal()
}

// isFailing reports whether t has made no progress since its last error.
func isFailing(t *pb.Transfer) bool { return t.GetStalled() && t.GetError() != nil }

// create creates a transfer with the next unused ID suffix.
func (q *acquirer) create(ctx context.Context, last, want *pb.Transfer) (acquired, error) {
	want = proto.CloneOf(want)
	base := want.GetId()
	before := numberInSeries(last.GetId(), base)
	for n := before + 1; n <= before+maxSeries; n++ {
		if n > 1 {
			want.Id = fmt.Sprintf("%s-%d", base, n)
		}
		t, err := q.createTransfer(ctx, want)
		switch {
		case client.CodeOf(err) == string(errcode.IDConflict):
		case err == nil && client.Terminal(t.GetStatus()) && !t.GetCreateTime().AsTime().After(last.GetCreateTime().AsTime()):
		default:
			// The new transfer may already be complete if the server found that the file exists.
			return acquired{transfer: t, done: t.GetStatus() == pb.Transfer_COMPLETED}, err
		}
	}
	return acquired{}, tooManyTransfers()
}

// numberInSeries returns 1 if id equals base, n if id has the form "base-n", and 0 otherwise.
func numberInSeries(id, base string) int {
	if id == base {
		return 1
	}
	suffix, found := strings.CutPrefix(id, base+"-")
	if n, err := strconv.Atoi(suffix); found && err == nil {
		return n
	}
	return 0
}

// checkDestinationFree returns an error if the destination exists and must not be overwritten. This avoids an
// unnecessary download.
func checkDestinationFree(s *session.Session, want *pb.Transfer) error {
	path, isFile := place.FilePath(want.GetDestination().GetUrl())
	policy := want.GetIfExists()
	if !isFile || !s.Embedded() || want.GetRemoveSource() || policy == pb.ExistsPolicy_OVERWRITE || policy == pb.ExistsPolicy_SKIP ||
		want.GetContinueFrom().GetUrl() == want.GetDestination().GetUrl() {
		return nil
	}
	if _, err := os.Lstat(path); err != nil {
		return nil
	}
	return &cli.Error{Code: string(errcode.DestExists), Message: cli.ShownPlace(path) + " exists"}
}

// continueExistingFile makes a new download resume from a partial file left by another program.
func (q *acquirer) continueExistingFile(ctx context.Context, want *pb.Transfer) {
	path := localFile(q.session, want)
	if path == "" || want.GetRemoveSource() || want.GetContinueFrom() != nil || want.GetMethod() != "" || want.GetIfExists() == pb.ExistsPolicy_SKIP {
		return
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if q.continueFile && want.GetChecksums() == nil {
		if warning := SegmentsWarning(path); warning != "" {
			q.note(warning)
			return
		}
	}
	// Without --continue, trust the existing data only if a checksum will verify the result.
	if !q.continueFile {
		if want.GetChecksums() == nil || want.GetIfExists() == pb.ExistsPolicy_OVERWRITE {
			return
		}
		source, err := q.session.InspectSource(ctx, want, &pb.InspectSourceRequest{})
		if err != nil || info.Size() >= source.GetSize() {
			return // not a partial download; the transfer will report that the file exists
		}
	}
	want.ContinueFrom = proto.CloneOf(want.GetDestination())
}
