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

// maxSeries is the maximum number of IDs in a series (ID, ID-2, ID-3…) that a command tries. Reaching it
// indicates that the command is being run in a loop.
const maxSeries = 1000

// busyRetries is the number of retries when another download is writing to the destination. An unfinished
// download may publish its file twice; see settle.
const busyRetries = 2

// step is the action to take when a transfer with the requested ID already exists.
type step int

const (
	// stepFollow waits for a transfer that is in progress.
	stepFollow step = iota
	// The next three steps also wait for the transfer afterwards.
	stepStart
	stepResume
	stepRetry
	// stepCheckResult verifies that the output of a completed transfer still exists, and creates a new transfer if
	// it does not.
	stepCheckResult
	// stepCreateNext replaces a finished transfer with a new one, using the next ID in the series (ID, ID-2,
	// ID-3…).
	stepCreateNext
	// stepCancelAndCreateNext is like stepCreateNext, but first deletes the old transfer's partial data.
	stepCancelAndCreateNext
	// stepRefuse fails the command, because the transfer is in progress with different options.
	stepRefuse
)

// nextStep returns the action to take for an existing transfer. same indicates that its options match the
// command's, and start that it should be started.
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

// acquired is the transfer that a command found or created. Functions that inspect an existing transfer return
// the zero value if it cannot be reused.
type acquired struct {
	transfer *pb.Transfer
	// done is true if the transfer had already completed and its output still exists.
	done bool
	// unchanged is true if the server confirmed that the source has not changed.
	unchanged bool
	// leftRunning is true if the source was not checked despite --if-newer; see [acquirer.interrupt].
	leftRunning bool
	// restarts is the transfer's restart count when the command started.
	restarts int32
}

// doneIf returns t marked as done if current is true, and the zero value otherwise.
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
	// hurry limits retries. It is nil unless the command is detached.
	hurry *hurry
	// derivedID is true if the ID was derived from the source and destination rather than set by the user, in
	// which case another ID may be used.
	derivedID bool
	// onlyNewer keeps an existing file if it is up to date, even if there is no record of downloading it.
	onlyNewer bool
	// asksServers enables comparing a completed download with its source even if the source is remote.
	asksServers bool
	// continueFile makes the download resume from an existing file at the destination.
	continueFile bool
	// laterID is [Runner.LaterID].
	laterID string
	// last caches previous downloads. If it is nil, the server is queried for each destination.
	last lastDownloads
	// lastUploads caches the highest sequence number for each upload ID. If it is nil, the server is queried for
	// each ID.
	lastUploads map[string]int
	// mustJoin is true if an existing transfer was found that may still need to be added to the completion group.
	mustJoin bool
}

// acquire creates a transfer, or finds the one created by a previous run of the same command, and starts it.
// Downloads without an explicit ID are looked up by destination. IDs are never reused, so any other transfer
// that finished without a result is recreated with the next ID in the series ID, ID-2, ID-3…
func (q *acquirer) acquire(ctx context.Context, want *pb.Transfer) (acquired, error) {
	// Give in-flight calls one second to finish after cancellation. An aborted call might start a transfer that
	// the command then fails to pause.
	ctx, cancel := withGrace(ctx, time.Second)
	defer cancel()
	deferJoin(want)
	found, err := q.choose(ctx, want)
	if group := want.GetCompletionGroup(); err == nil && q.mustJoin && group != "" {
		found.transfer.DeferJoin = nil
		if _, err := q.session.AddTransfers(ctx, group, found.transfer.GetId()); err != nil {
			return acquired{}, err
		}
	}
	return found, err
}

// deferJoin prevents an existing transfer from joining the completion group until the command selects it.
// Otherwise, merely trying the ID of a previously canceled transfer would fail the new group.
func deferJoin(want *pb.Transfer) {
	if want.GetCompletionGroup() != "" {
		want.DeferJoin = new(true)
	}
}

// choose is like acquire, but does not add an existing transfer to the completion group.
func (q *acquirer) choose(ctx context.Context, want *pb.Transfer) (acquired, error) {
	if q.onlyNewer {
		want = throughAbsoluteLink(q.session, want)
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
			got, err = q.interrupt(ctx, got, want)
		}
		if err != nil {
			return acquired{}, err
		}
		// A queued or idle transfer fails if its source has changed, so it is safe to treat it as new.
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

// reuse continues the existing transfer t, which has the same ID as want. same indicates that their options
// match, and isNew that t was just created.
func (q *acquirer) reuse(ctx context.Context, t, want *pb.Transfer, same, isNew bool) (acquired, error) {
	if !isNew {
		switch outdated, err := q.isOutdated(ctx, t, want); {
		case err != nil:
			return acquired{}, err
		case outdated:
			return acquired{}, q.cancelOutdated(ctx, t)
		}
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

// lastInSeries returns the highest sequence number among the uploads with the given base ID, or 0 if there are
// none. Older uploads may have been deleted.
func (q *acquirer) lastInSeries(ctx context.Context, base string) (int, error) {
	if q.lastUploads != nil {
		return q.lastUploads[base], nil
	}
	for t, err := range q.session.List(ctx, &pb.ListTransfersRequest{Search: base, Direction: pb.Transfer_UPLOAD, NewestFirst: true, PageSize: 1}) {
		return numberInSeries(t.GetId(), base), err
	}
	return 0, nil
}

// listUploads returns the highest sequence number for each upload ID, avoiding one call per file. It returns
// nil if the number of uploads exceeds most, since individual calls are then cheaper.
func listUploads(ctx context.Context, s *session.Session, most int) (map[string]int, error) {
	newest := map[string]int{}
	n := 0
	for t, err := range s.List(ctx, &pb.ListTransfersRequest{Direction: pb.Transfer_UPLOAD, PageSize: int32(min(most+1, session.PageSize))}) {
		if err != nil {
			return nil, err
		}
		n++
		if n > most {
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
	// The node limits the time it spends reading a modified file, so revalidateNamed verifies the checksum instead.
	verifies := want.GetDirection() != pb.Transfer_UPLOAD && !want.GetRemoveSource() && declaresChecksum(want)
	if verifies && conflict.GetReason() == string(errcode.ContentChanged) {
		return got, true, nil
	}
	return got, false, explainConflict(conflict, got)
}

// explainConflict returns the error for a user-specified ID that is already used by t.
func explainConflict(conflict *pb.Error, t *pb.Transfer) error {
	e := &cli.Error{Code: conflict.GetCode(), Message: errcode.WithoutAdvice(conflict.GetMessage())}
	if client.Terminal(t.GetStatus()) {
		e.Message += "; choose another --id"
	} else {
		e.Advice = conflictAdvice(t.GetId())
	}
	return e
}

// changeOptions applies the options in want to an unfinished upload and reports whether it succeeded.
func (q *acquirer) changeOptions(ctx context.Context, t, want *pb.Transfer) (_ *pb.Transfer, same bool, _ error) {
	changed, err := q.whileBusy(ctx, want, func() (*pb.Transfer, error) { return q.session.Replace(ctx, want, q.start) })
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

// runStep performs the action that nextStep selects for t.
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
			Advice: conflictAdvice(t.GetId()),
		}
	}
	return acquired{transfer: t}, err
}

// conflictAdvice returns the hint shown when an existing transfer has different options.
func conflictAdvice(id string) string {
	id = cli.Quote(id)
	return fmt.Sprintf("Use the original options, or change the transfer with 'godwit transfer set %s',\n"+
		"  or delete its partial data with 'godwit transfer cancel %s'.", id, id)
}

// resultInPlace reports whether a downloaded file exists and has the expected size, which is all that get
// checks for its own downloads. With an embedded node it stats the file; otherwise it reads the last byte.
func resultInPlace(ctx context.Context, s *session.Session, t *pb.Transfer) (bool, error) {
	size := t.GetProgress().GetBytesDone()
	if path, isFile := place.FilePath(t.GetDestination().GetUrl()); isFile && s.Embedded() {
		info, err := os.Stat(path)
		return err == nil && sameSize(info, t, size), nil
	}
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
