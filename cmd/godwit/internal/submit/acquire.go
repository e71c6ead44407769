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

// maxSeries limits how many ids of a series (ID, ID-2, ID-3…) a command tries before it gives up. A
// command that is repeated this often is stuck in a loop.
const maxSeries = 1000

// busyRetries is how often a command looks again at a download that writes to its destination. One that was left
// unfinished may publish twice: see settle.
const busyRetries = 2

// step is the action that a command takes when a transfer with its id already exists.
type step int

const (
	// stepFollow waits for a transfer that is in progress.
	stepFollow step = iota
	// The next three steps also wait for the transfer afterwards.
	stepStart
	stepResume
	stepRetry
	// stepCheckResult checks the result of a completed transfer, and creates a new transfer if the
	// result is gone.
	stepCheckResult
	// stepCreateNext replaces an ended transfer with a new one, under the next id of its series
	// (ID, ID-2, ID-3…).
	stepCreateNext
	// stepCancelAndCreateNext is like stepCreateNext, but first removes the bytes of the old
	// transfer.
	stepCancelAndCreateNext
	// stepRefuse fails the command, because the transfer is in progress with different options.
	stepRefuse
)

// nextStep returns the step for an existing transfer. The argument same reports that the transfer
// has the options of this command, and start that the transfer should run.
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
			// A failed transfer is retried, unless its request may have been executed.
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

// acquired is the transfer of a command. The steps that examine an earlier transfer return the zero value if
// that transfer is of no use, so that a new one is needed.
type acquired struct {
	transfer *pb.Transfer
	// done reports that the transfer had already completed and its result still exists.
	done bool
	// unchanged reports that, according to the server, the source has not changed.
	unchanged bool
	// leftRunning reports that the source was not asked despite --if-newer; see [acquirer.interrupt].
	leftRunning bool
	// restarts is how often the transfer had restarted before this command.
	restarts int32
}

// doneIf returns a completed transfer if its result is still the right one, and otherwise the zero value.
func doneIf(current bool, t *pb.Transfer) acquired {
	if !current {
		return acquired{}
	}
	return acquired{transfer: t, done: true}
}

// acquirer finds the transfer of a command, or creates it.
type acquirer struct {
	session *session.Session
	// note prints a line that says what the command waits for.
	note  func(line string)
	start bool
	// detached reports that the command does not wait for the transfer.
	detached bool
	// hurry is nil unless the command is detached.
	hurry *hurry
	// derivedID reports that the id was derived from source and destination, so a different id may
	// be used. Otherwise the user chose the id.
	derivedID bool
	// onlyNewer means that an existing file is kept if it is current, even without a record of its
	// download.
	onlyNewer bool
	// asksServers means that a completed download is compared with its source, even if that is on a server.
	asksServers bool
	// continueFile makes the download resume from an existing file at the destination.
	continueFile bool
	// laterID is [Runner.LaterID].
	laterID string
	// last holds the earlier downloads, or is nil if the server must be queried for each
	// destination.
	last lastDownloads
	// lastUploads holds the number of the newest upload of each series, or is nil if the server
	// must be queried for each series.
	lastUploads map[string]int
	// mustJoin means that an existing transfer was found, and may not be a member of the completion group.
	mustJoin bool
}

// acquire creates the transfer, or finds the transfer that the same command created before, and
// starts it. A download without an explicit id is found by its destination. For other transfers
// that have ended without a result, acquire creates a new transfer with the next id of the series
// ID, ID-2, ID-3…, because ids are never reused.
func (q *acquirer) acquire(ctx context.Context, want *pb.Transfer) (acquired, error) {
	// Give calls a second to finish after cancellation. A call that is cut off may have started a
	// transfer, which the command would then fail to pause.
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

// deferJoin keeps an existing transfer out of the completion group until the command chooses it. Otherwise
// last night's canceled transfer would fail tonight's group, merely because the command tried its id.
func deferJoin(want *pb.Transfer) {
	if want.GetCompletionGroup() != "" {
		want.DeferJoin = new(true)
	}
}

// choose is acquire, except that it does not add an existing transfer to the completion group.
func (q *acquirer) choose(ctx context.Context, want *pb.Transfer) (acquired, error) {
	if q.onlyNewer {
		want = throughAbsoluteLink(q.session, want)
	}
	if q.derivedID && want.GetDirection() != pb.Transfer_UPLOAD {
		found, err := q.acquireDownload(ctx, want)
		for i := 0; i < busyRetries && err != nil && cli.Describe(err).GetCode() == string(errcode.DestBusy); i++ {
			q.last = nil // a download has begun since they were listed, or has just stopped running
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
		// A transfer that waits for its start fails if its source has changed, so it may be taken for a new one.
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
					"transfer %s has ended (%s); choose another --id", got.GetId(), got.GetStatus()),
			}
		}
	}
	return acquired{}, tooManyTransfers()
}

// reuse does what remains to be done for t, the transfer with the id of want. The argument same reports that
// t has the options of want, and isNew that t was just created.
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

// lastInSeries returns the number of the newest upload of a series, or 0. Older ones may have been
// deleted.
func (q *acquirer) lastInSeries(ctx context.Context, base string) (int, error) {
	if q.lastUploads != nil {
		return q.lastUploads[base], nil
	}
	for t, err := range q.session.List(ctx, &pb.ListTransfersRequest{Search: base, Direction: pb.Transfer_UPLOAD, NewestFirst: true, PageSize: 1}) {
		return numberInSeries(t.GetId(), base), err
	}
	return 0, nil
}

// listUploads returns the number of the newest upload of each series, which saves a call for each
// file. It returns nil if there are more uploads than the argument most allows, because separate
// calls are then cheaper.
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
		base, _, _ := strings.Cut(t.GetId(), "-") // derived ids have no other hyphen
		newest[base] = numberInSeries(t.GetId(), base)
	}
	return newest, nil
}

func tooManyTransfers() error {
	return &cli.Error{
		Code: string(errcode.IDConflict),
		Message: fmt.Sprintf(
			"there are %d transfers of this command already; choose an --id", maxSeries),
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
	// The node reads a touched file only for a limited time, so revalidateNamed verifies the checksum.
	verifies := want.GetDirection() != pb.Transfer_UPLOAD && !want.GetRemoveSource() && declaresChecksum(want)
	if verifies && conflict.GetReason() == string(errcode.ContentChanged) {
		return got, true, nil
	}
	return got, false, explainConflict(conflict, got)
}

// explainConflict returns the error for an id of the user that belongs to the transfer t.
func explainConflict(conflict *pb.Error, t *pb.Transfer) error {
	e := &cli.Error{Code: conflict.GetCode(), Message: errcode.WithoutAdvice(conflict.GetMessage())}
	if client.Terminal(t.GetStatus()) {
		e.Message += "; choose another --id"
	} else {
		e.Advice = conflictAdvice(t.GetId())
	}
	return e
}

// changeOptions gives an unfinished upload the options of want, and reports whether that was possible.
func (q *acquirer) changeOptions(ctx context.Context, t, want *pb.Transfer) (_ *pb.Transfer, same bool, _ error) {
	changed, err := q.whileBusy(ctx, want, func() (*pb.Transfer, error) { return q.session.Replace(ctx, want, q.start) })
	if code := errcode.Code(client.CodeOf(err)); code == errcode.IDConflict || code == errcode.State {
		return t, false, nil // it sends something else, or has started meanwhile
	}
	return changed, true, err
}

// mayResumeUpload reports whether a transfer is an upload that is worth resuming with other options.
func mayResumeUpload(t *pb.Transfer) bool {
	if t.GetDirection() != pb.Transfer_UPLOAD {
		return false
	}
	if t.GetStatus() == pb.Transfer_FAILED {
		return t.GetProgress().GetBytesDone() > 0 && t.GetError().GetCode() != string(errcode.MaybeDuplicate)
	}
	return !client.Terminal(t.GetStatus()) && t.GetStatus() != pb.Transfer_RUNNING
}

// runStep executes the next step.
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
			return acquired{}, nil // another upload has written the file meanwhile, and this command is newer still
		}
	case stepCheckResult:
		inPlace, err := resultInPlace(ctx, q.session, t)
		return doneIf(inPlace, t), err
	case stepCreateNext:
		return acquired{}, nil
	case stepCancelAndCreateNext:
		_, err = q.session.Cancel(ctx, t.GetId(), "replaced by the same command with other options")
		return acquired{}, err
	case stepRefuse:
		return acquired{}, &cli.Error{
			Code: string(errcode.IDConflict),
			Message: fmt.Sprintf(
				"transfer %s is unfinished and has other options", t.GetId()),
			Advice: conflictAdvice(t.GetId()),
		}
	}
	return acquired{transfer: t}, err
}

// conflictAdvice says what can be done when the transfer has other options than the command.
func conflictAdvice(id string) string {
	id = cli.Quote(id)
	return fmt.Sprintf("Repeat the original options, or change the transfer with 'godwit transfer set %s',\n"+
		"  or delete its partial data with 'godwit transfer cancel %s'.", id, id)
}

// resultInPlace reports whether the result of a download exists and has the right size, which is all that
// get requires of its own download from a server. With an embedded node, a file is checked directly. Any
// other result is checked by reading its last byte.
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

// withGrace returns a context that ends a grace period after its parent.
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
