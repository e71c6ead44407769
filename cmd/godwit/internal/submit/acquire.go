package submit

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// maxSeries limits the search for an unused ID among ID-2, ID-3 and so on, in case the command is being run in an
// endless loop.
const maxSeries = 1000

// busyRetries is the number of retries when the destination is in use. It is 2 because an interrupted download may make
// two attempts to finalize its file.
const busyRetries = 2

// step is the action to take when a transfer with the requested ID already exists.
type step int

const (
	// stepFollow waits for a transfer that is in progress.
	stepFollow step = iota
	// stepStart, stepResume and stepRetry start, resume or retry the transfer, and then wait for it.
	stepStart
	stepResume
	stepRetry
	// stepCheckResult creates a new transfer only if the completed transfer's output no longer exists.
	stepCheckResult
	// stepCreateNext creates a new transfer with the next available ID suffix (ID-2, ID-3 and so on).
	stepCreateNext
	// stepCancelAndCreateNext is like stepCreateNext, but first deletes the old transfer's partial data.
	stepCancelAndCreateNext
	// stepRefuse fails the command, because the transfer is in progress with different options.
	stepRefuse
)

// nextStep decides what to do with an existing transfer that has the requested ID.
func nextStep(t *pb.Transfer, same, start bool) step {
	switch t.GetStatus() {
	case pb.Transfer_COMPLETED:
		if same {
			return stepCheckResult
		}
		return stepCreateNext
	case pb.Transfer_CANCELED:
		return stepCreateNext
	case pb.Transfer_FAILED:
		switch {
		case !same:
			return stepCancelAndCreateNext
		case start && t.GetError().GetCode() != string(errcode.MaybeDuplicate):
			// Retry a failed transfer unless the server may already have processed the request.
			return stepRetry
		}
		return stepFollow
	}
	if !same {
		return stepRefuse
	}
	return liveStep(t, start)
}

func liveStep(t *pb.Transfer, start bool) step {
	switch {
	case !start:
		return stepFollow
	case t.GetStatus() == pb.Transfer_IDLE:
		return stepStart
	case t.GetStatus() == pb.Transfer_PAUSED && t.GetWaitReason() == "", session.WouldHaveFailed(t):
		return stepResume
	}
	return stepFollow
}

// acquired is the result of finding or creating a transfer. The zero value means that no reusable transfer was found.
type acquired struct {
	transfer    *pb.Transfer
	done        bool  // the transfer had already completed and its output still exists
	unchanged   bool  // the server confirmed that the source has not changed
	leftRunning bool  // --if-newer was not applied because the download is still running
	restarts    int32 // the transfer's restart count when the command started
}

func doneIf(current bool, t *pb.Transfer) acquired {
	if !current {
		return acquired{}
	}
	return acquired{transfer: t, done: true}
}

// acquirer finds or creates the transfer for a command.
type acquirer struct {
	session *session.Session
	// note prints a status message.
	note  func(line string)
	start bool
	// detached is true if the command does not wait for the transfer.
	detached bool
	// quickCheck limits the time spent checking the source for changes. It is set only with --detach.
	quickCheck *quickCheck
	// derivedID is true if the ID was generated rather than specified by the user. Generated IDs may be changed to avoid
	// conflicts.
	derivedID bool
	// onlyNewer keeps an existing file if it is up to date, even if there is no record of downloading it.
	onlyNewer bool
	// checkRemote enables checking the server for changes before reusing a completed download.
	checkRemote bool
	// continueFile makes the download resume from an existing file at the destination.
	continueFile bool
	// laterID is used to find an earlier download of the same URL that was queued before its file name was known. It is
	// the ID that such a download would have.
	laterID string
	// last caches previous downloads. If it is nil, the server is queried for each destination.
	last lastDownloads
	// lastUploads caches the highest sequence number for each upload ID. If it is nil, the server is queried for
	// each ID.
	lastUploads map[string]int
	// mustJoin is true if the command must add a reused transfer to the completion group itself.
	mustJoin bool
	// inScript is true if the command runs without a terminal.
	inScript bool
	// outage lets the files of a list fail fast once one of them has found the bucket to be down. It is nil for a
	// single file.
	outage *sharedOutage
}

// acquire finds or creates the requested transfer and starts it.
func (q *acquirer) acquire(ctx context.Context, want *pb.Transfer) (acquired, error) {
	// Let in-flight calls finish after cancellation. Otherwise a transfer could be started without the command knowing about it,
	// and would not be paused on exit.
	ctx, cancel := withGrace(ctx, time.Second)
	defer cancel()
	deferJoin(want)
	if want.GetRetries() > 0 {
		// If the bucket is down, let the node queue the transfer only with --detach. A foreground command retries the
		// call instead, because a queued transfer could wait for a day just because of a mistyped port.
		want.QueueIfUnavailable = new(q.detached)
	}
	found, err := q.choose(ctx, want)
	if group := want.GetCompletionGroup(); err == nil && q.mustJoin && group != "" {
		found.transfer.DeferJoin = nil
		if _, err := q.session.AddTransfers(ctx, group, found.transfer.GetId()); err != nil {
			return acquired{}, err
		}
	}
	return found, err
}

// deferJoin tells the server not to add a matching existing transfer to the completion group. That transfer may have been canceled
// long ago, which would make the whole group fail.
func deferJoin(want *pb.Transfer) {
	if want.GetCompletionGroup() != "" {
		want.DeferJoin = new(true)
	}
}

// choose returns an existing transfer that satisfies the request, or creates a new one.
func (q *acquirer) choose(ctx context.Context, want *pb.Transfer) (acquired, error) {
	if q.onlyNewer {
		want = resolveAbsoluteLink(q.session, want)
	}
	if q.derivedID && want.GetDirection() != pb.Transfer_UPLOAD {
		found, err := q.acquireDownload(ctx, want)
		for i := 0; i < busyRetries && err != nil && cli.Describe(err).GetCode() == string(errcode.DestBusy); i++ {
			q.last = nil // the cache is stale: a download has started or stopped since
			found, err = q.acquireDownload(ctx, want)
		}
		if err == nil && found.done {
			err = verifySize(q.session, found.transfer, want)
		}
		if err == nil && found.done {
			err = addDigest(ctx, q.session, found.transfer, want)
		}
		return found, err
	}
	want = proto.CloneOf(want)
	base := want.GetId()
	last := 0
	if q.derivedID {
		var err error
		if last, err = q.lastInSeries(ctx, base); err != nil {
			return acquired{}, err
		}
	}
	first := max(last, 1)
	var replaced *pb.Transfer
	// IDs must be unique, so when a transfer cannot be reused, try ID-2, ID-3 and so on.
	for n := first; n < first+maxSeries; n++ {
		if n > 1 {
			want.Id = fmt.Sprintf("%s-%d", base, n)
		}
		got, same, err := q.createOrGet(ctx, want)
		if q.derivedID && isForOtherDisk(err) {
			if err := q.cancelForOtherDisk(ctx, want); err != nil {
				return acquired{}, err
			}
			continue
		}
		if err == nil && same {
			got, err = q.pauseForRecheck(ctx, got, want)
		}
		if err != nil {
			return acquired{}, err
		}
		// There is no need to check the source of a transfer that has not started, since it will fail if the source has changed.
		waits := got.GetStatus() == pb.Transfer_QUEUED || got.GetStatus() == pb.Transfer_IDLE
		found, err := q.reuse(ctx, got, want, same, n > last && waits)
		found.leftRunning = same && startsOver(got) && q.mayReadOldVersion(got, want)
		if err != nil {
			return found, err
		}
		if found.transfer != nil {
			q.acknowledgeReplaced(ctx, replaced, found.transfer)
			return found, nil
		}
		replaced = got
		if !q.derivedID {
			return acquired{}, &cli.Error{
				Code: string(errcode.IDConflict),
				Message: fmt.Sprintf(
					"transfer %s already finished (%s); choose another --id", got.GetId(), got.GetStatus()),
			}
		}
	}
	return acquired{}, tooManyTransfers()
}

// reuse continues an existing transfer that has the requested ID, if it still matches the request.
func (q *acquirer) reuse(ctx context.Context, t, want *pb.Transfer, same, isNew bool) (acquired, error) {
	if !isNew {
		switch outdated, err := q.isOutdated(ctx, t, want); {
		case err != nil:
			return acquired{}, err
		case outdated:
			return acquired{}, q.cancelOutdated(ctx, t)
		}
	}
	if q.derivedID && t.GetError().GetCode() == string(errcode.DestExists) && t.GetKeepIdentical() != want.GetKeepIdentical() {
		same = false // a retry would keep the old KeepIdentical policy
	}
	if !same && q.derivedID && mayResumeUpload(t) {
		var err error
		if t, same, err = q.changeOptions(ctx, t, want); err != nil {
			return acquired{}, err
		}
	}
	if nextStep(t, same, q.start) != stepCheckResult {
		return q.runStep(ctx, t, same)
	}
	if t.GetDirection() == pb.Transfer_UPLOAD || want.GetRemoveSource() {
		done, err := q.isCurrent(ctx, t, want)
		return doneIf(done, t), err
	}
	return q.revalidateNamed(ctx, t, want)
}

// lastInSeries returns the highest N for which an upload with the ID "base-N" exists, or 0. Lower numbers may have been deleted.
func (q *acquirer) lastInSeries(ctx context.Context, base string) (int, error) {
	if q.lastUploads != nil {
		return q.lastUploads[base], nil
	}
	for t, err := range q.session.List(ctx, &pb.ListTransfersRequest{Search: base, Direction: pb.Transfer_UPLOAD, NewestFirst: true, PageSize: 1}) {
		return numberInSeries(t.GetId(), base), err
	}
	return 0, nil
}

// listUploads returns the highest numeric suffix for each upload ID, which avoids one API call per file. It returns nil if there
// are more than limit uploads, since individual calls are then cheaper.
func listUploads(ctx context.Context, s *session.Session, limit int) (map[string]int, error) {
	newest := map[string]int{}
	n := 0
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Direction: pb.Transfer_UPLOAD, PageSize: int32(min(limit+1, session.PageSize))}) {
		if err != nil {
			return nil, err
		}
		n++
		if n > limit {
			return nil, nil
		}
		base, _, _ := strings.Cut(t.GetId(), "-") // derived IDs contain no other hyphen
		newest[base] = numberInSeries(t.GetId(), base)
	}
	return newest, nil
}

func tooManyTransfers() error {
	return &cli.Error{
		Code: string(errcode.IDConflict),
		Message: fmt.Sprintf(
			"too many transfers (%d) for this source and destination; specify an ID with --id", maxSeries),
	}
}

// createOrGet creates the transfer, or returns the existing one and whether it has the same
// options.
func (q *acquirer) createOrGet(ctx context.Context, want *pb.Transfer) (got *pb.Transfer, same bool, err error) {
	got, err = q.createTransfer(ctx, want)
	if client.CodeOf(err) != string(errcode.IDConflict) || isForOtherDisk(err) {
		return got, true, err
	}
	conflict := cli.Describe(err)
	got, err = q.session.Get(ctx, want.GetId())
	if err != nil || q.derivedID {
		return got, false, err
	}
	// The server may report that a large file has changed without having hashed it. If the user gave a checksum, treat
	// the existing transfer as a match for now; the checksum is verified later.
	verifies := want.GetDirection() != pb.Transfer_UPLOAD && !want.GetRemoveSource() && declaresChecksum(want)
	if verifies && conflict.GetReason() == string(errcode.ContentChanged) {
		return got, true, nil
	}
	return got, false, q.explainConflict(conflict, got)
}

// explainConflict returns the error for a user-specified ID that is already used by t.
func (q *acquirer) explainConflict(conflict *pb.Error, t *pb.Transfer) error {
	e := &cli.Error{Code: conflict.GetCode(), Message: errcode.WithoutAdvice(conflict.GetMessage())}
	if client.Terminal(t.GetStatus()) {
		e.Message += "; choose another --id"
	} else {
		e.Advice = q.conflictAdvice(t.GetId())
	}
	return e
}

// changeOptions applies the options in want to an unfinished upload and reports whether it succeeded.
func (q *acquirer) changeOptions(ctx context.Context, t, want *pb.Transfer) (_ *pb.Transfer, same bool, _ error) {
	changed, err := q.submitWithRetries(ctx, want, func() (*pb.Transfer, error) { return q.session.Replace(ctx, want, q.start) })
	if code := errcode.Code(client.CodeOf(err)); code == errcode.IDConflict || code == errcode.State {
		return t, false, nil // the upload has different content or has already started
	}
	return changed, true, err
}

// mayResumeUpload reports whether t is an upload that can be resumed with different options.
func mayResumeUpload(t *pb.Transfer) bool {
	if t.GetDirection() != pb.Transfer_UPLOAD {
		return false
	}
	if t.GetStatus() == pb.Transfer_FAILED {
		return t.GetProgress().GetBytesDone() > 0 && t.GetError().GetCode() != string(errcode.MaybeDuplicate)
	}
	return !client.Terminal(t.GetStatus()) && t.GetStatus() != pb.Transfer_RUNNING
}

func (q *acquirer) runStep(ctx context.Context, t *pb.Transfer, same bool) (acquired, error) {
	var err error
	switch nextStep(t, same, q.start) {
	case stepStart:
		t, err = q.session.Start(ctx, t.GetId())
	case stepResume:
		t, err = q.session.Resume(ctx, t.GetId())
	case stepRetry:
		isUpload := t.GetDirection() == pb.Transfer_UPLOAD
		t, err = q.session.Retry(ctx, t.GetId())
		if isUpload && q.derivedID && client.CodeOf(err) == string(errcode.State) {
			return acquired{}, nil // another upload overwrote the file, so create a new transfer
		}
	case stepCheckResult:
		inPlace, err := resultInPlace(ctx, q.session, t)
		return doneIf(inPlace, t), err
	case stepCreateNext:
		return acquired{}, nil
	case stepCancelAndCreateNext:
		_, err = q.session.Cancel(ctx, t.GetId(), "replaced by the same command with different options")
		return acquired{}, err
	case stepRefuse:
		return acquired{}, &cli.Error{
			Code: string(errcode.IDConflict),
			Message: fmt.Sprintf(
				"unfinished transfer %s has different options", t.GetId()),
			Advice: q.conflictAdvice(t.GetId()),
		}
	}
	return acquired{transfer: t}, err
}

// conflictAdvice returns the hint shown when an existing transfer has different options.
func (q *acquirer) conflictAdvice(id string) string {
	return fmt.Sprintf("Use the original options, or change the transfer with '%s',\n  or delete its partial data with '%s'.",
		q.session.CommandLine("transfer", "set", id), q.session.CommandLine("transfer", "cancel", id))
}

// resultInPlace reports whether a downloaded file still exists and has the expected size.
func resultInPlace(ctx context.Context, s *session.Session, t *pb.Transfer) (bool, error) {
	size := t.GetProgress().GetBytesDone()
	if path, isFile := place.FilePath(t.GetDestination().GetUrl()); isFile && s.Embedded() {
		info, err := os.Stat(path)
		return err == nil && sameSize(info, t, size), nil
	}
	// The file is not on this machine, so check that it exists and has the right size by reading from its last byte.
	r := s.Read(ctx, t.GetId(), max(size-1, 0))
	defer r.Close()
	n, err := io.Copy(io.Discard, io.LimitReader(r, 2))
	switch code := client.CodeOf(err); {
	case err == nil:
		return n == min(size, 1) || t.GetSkipped(), nil
	case code == client.CodeUnreachable || code == client.CodeInterrupted || code == client.CodeAuth:
		return false, err
	case errcode.Code(code).Retryable():
		return false, err
	}
	return false, nil
}

func sameSize(info fs.FileInfo, t *pb.Transfer, size int64) bool {
	return info.Mode().IsRegular() && (info.Size() == size || keptWhatExisted(t))
}

// withGrace returns a context that is canceled a grace period after its parent is.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		time.AfterFunc(grace, func() { cancel(context.Cause(parent)) })
	})
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
