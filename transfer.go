package godwit

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"iter"
	"maps"
	"reflect"
	"strings"
	"time"

	"godwit/client"
	"godwit/internal/lazyregexp"
	pb "godwit/protos/godwit/v1"
)

// Status is the phase of a transfer.
type Status string

// The phases of a transfer.
const (
	Idle      Status = "IDLE"      // not started; after an interrupted StartGroup, Wait fails: repeat StartGroup, or Cancel
	Queued    Status = "QUEUED"    // waiting to run, or for the next retry
	Running   Status = "RUNNING"   // transferring data
	Paused    Status = "PAUSED"    // paused by Pause, or by a status in Request.PauseOn
	Completed Status = "COMPLETED" // succeeded; also check Transfer.Attention
	Failed    Status = "FAILED"    // partial data is kept for Retry until Acknowledge
	Canceled  Status = "CANCELED"  // stopped by Cancel
)

// Ended reports whether the status is Completed, Failed or Canceled.
func (s Status) Ended() bool { return s == Completed || s == Failed || s == Canceled }

// Transfer is an immutable snapshot of a transfer, which only a Manager can create. Wait, Watch and Manager.Get return
// newer snapshots. Its methods act on whichever transfer currently has the same ID.
type Transfer struct {
	ID, Path, Group string            // Path is absolute, or "" for a form; Group is a Group.ID, or ""
	Labels          map[string]string // copied from Request.Labels
	Status          Status
	Done, Total     int64      // in bytes; on pause, Done drops to the size of Ranges; Total is -1 if unknown
	Ranges          [][2]int64 // stored byte ranges, each as [start, end)
	Restarts        int        // number of restarts from the beginning
	HTTPStatus      int        // status of the last response, or 0; may be 206 for a completed download
	Err             error      // why the transfer is waiting, failed or was canceled
	Attention       error      // set if it needs attention: a failure, a stall, a warning, or a failed Group.Run

	m     *Manager
	queue string
	// attempts is the attempt count. It lets Watch tell two identical failures apart when it misses the states between
	// them.
	attempts int32
}

func (m *Manager) snapshot(state *pb.Transfer) *Transfer {
	progress := state.GetProgress()
	t := &Transfer{
		ID:         state.GetId(),
		Path:       cmp.Or(pathOf(state.GetDestination()), pathOf(state.GetSource())),
		Group:      state.GetCompletionGroup(),
		Labels:     maps.Clone(state.GetLabels()),
		Status:     Status(state.GetStatus().String()),
		Done:       max(progress.GetBytesDone(), progress.GetBytesInFlight()),
		Total:      -1,
		Restarts:   int(progress.GetRestarts()),
		HTTPStatus: httpStatus(state),
		Attention:  errorOf("transfer", state.GetId(), state.GetAttention()),
		m:          m,
		queue:      state.GetGroup(),
		attempts:   state.GetAttempts(),
	}
	delete(t.Labels, keepLabel)
	if progress != nil && progress.BytesTotal != nil {
		t.Total = progress.GetBytesTotal()
	}
	for _, r := range progress.GetRanges() {
		t.Ranges = append(t.Ranges, [2]int64{r.GetOffset(), r.GetOffset() + r.GetLength()})
	}
	if end, ok := errors.AsType[*client.Error](client.ErrorOf(state)); ok {
		end.Op = "transfer"
		t.Err = translate(end)
	} else if t.Status != Completed && !isHeldBack(state) {
		t.Err = errorOf("transfer", t.ID, state.GetError())
	}
	return t
}

// isHeldBack reports whether a transfer was paused by a user or interrupted by a crash. In that case its last error is
// stale and must not be reported, or an application might renew a URL that it has already replaced.
func isHeldBack(state *pb.Transfer) bool {
	code := state.GetAttention().GetCode()
	return code == "work.paused" || code == "work.interrupted"
}

// httpStatus returns the HTTP status to report. For a paused, failed or waiting transfer it prefers the status of the
// last attempt, because error statuses are recorded only in the attempt history. That status is ignored once Renew has
// replaced the URL.
func httpStatus(state *pb.Transfer) int {
	status := state.GetResponse().GetStatusCode()
	stopped := state.GetStatus() == pb.Transfer_PAUSED || state.GetStatus() == pb.Transfer_FAILED || state.GetRetryTime() != nil
	if attempts := state.GetAttemptHistory(); stopped && !isHeldBack(state) && len(attempts) > 0 {
		status = cmp.Or(attempts[len(attempts)-1].GetStatusCode(), status)
	}
	return int(status)
}

// pathOf returns the path of a local file endpoint, or "". It cannot use net/url, because in a node's file URLs "?",
// "#" and a percent sign that does not start an escape are part of the name.
func pathOf(end *pb.Endpoint) string {
	path, isFile := strings.CutPrefix(end.GetUrl(), "file://")
	if !isFile {
		return ""
	}
	return escape().ReplaceAllStringFunc(path, func(escaped string) string {
		decoded, _ := hex.DecodeString(escaped[1:]) // the regexp matches only hex digits
		return string(decoded)
	})
}

var escape = lazyregexp.New(`%[[:xdigit:]]{2}`)

// Wait blocks until the transfer finishes, even if it is paused, and returns its last known state, never nil. The error
// is nil only if it completed. With an error and a status other than Failed or Canceled, only the call failed.
func (t *Transfer) Wait(ctx context.Context) (last *Transfer, err error) {
	for last, err = range t.Watch(ctx) {
	}
	return last, err
}

// Watch yields the current state and each later state until the transfer finishes. The final state and error are the
// ones that Wait would return.
func (t *Transfer) Watch(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		ctx, cancel := t.m.untilClosed(ctx)
		defer cancel(nil)
		var last *Transfer
		for state, err := range t.m.client.Watch(ctx, t.ID) {
			if errors.Is(err, errAbandoned) { // replace the unhelpful message "context canceled"
				err = &client.Error{Op: "watch transfer", ID: t.ID, Code: "state.conflict", Message: errAbandoned.Error()}
			}
			if err != nil {
				yield(cmp.Or(last, t), translate(err))
				return
			}
			next := t.m.snapshot(state)
			if next.Status.Ended() {
				yield(t.m.withGroup(ctx, state, map[string]error{}), next.Err)
				return
			}
			if last == nil && next.Status == Idle {
				due := state.GetCreateTime().AsTime().Add(startTimeout)
				defer time.AfterFunc(time.Until(due), func() { t.m.endIfAbandoned(ctx, t.ID, cancel) }).Stop()
			}
			// Skip updates that change no visible field, such as the URL change made by Renew. Otherwise the caller
			// would see the same pause again and call Renew twice.
			if !reflect.DeepEqual(next, last) && !yield(next, nil) {
				return
			}
			last = next
		}
	}
}

// Open returns a download's content as an io.ReaderAt and io.ReadSeekCloser, even while the download runs. Reads block
// until the requested bytes arrive.
func (t *Transfer) Open(ctx context.Context) (*client.Content, error) {
	content, err := t.m.client.Content(ctx, t.ID)
	return content, translate(err)
}

// Response returns the body of the server's response to an upload. Call it after Wait, and close the reader.
func (t *Transfer) Response(ctx context.Context) (io.ReadCloser, error) {
	body := t.m.client.Read(ctx, t.ID, 0)
	buffered := bufio.NewReader(body)
	if _, err := buffered.Peek(1); err != nil && !errors.Is(err, io.EOF) {
		return nil, errors.Join(translate(err), body.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{buffered, body}, nil
}

// Renew resumes a paused or failed transfer with a new URL. Partial data is kept if the content is the same.
func (t *Transfer) Renew(ctx context.Context, url string) error {
	state, err := t.m.client.Update(ctx, &pb.UpdateTransferRequest{Id: t.ID, Url: &url})
	switch {
	case err != nil:
		return translate(err)
	case state.GetStatus() == pb.Transfer_FAILED:
		return t.Retry(ctx)
	}
	return t.Resume(ctx)
}

// MakeCurrent moves the transfer to the front of its queue, and those ahead of it to the back. It returns ErrUnknown if
// the transfer is finished.
func (t *Transfer) MakeCurrent(ctx context.Context) error {
	move := &pb.MoveTransferRequest{Name: t.queue, Id: t.ID, Where: pb.MoveTransferRequest_PLAY_FROM_HERE}
	return errorOnly(t.m.client.MoveTransfer(ctx, move))
}

// Acknowledge removes a finished transfer from Manager.Transfers, and frees its ID. Its file is kept, but a failed
// transfer's partial data is removed.
func (t *Transfer) Acknowledge(ctx context.Context) error {
	return errorOnly(t.m.client.Acknowledge(ctx, t.ID))
}

// Pause stops the transfer until Resume, even across restarts. Data is kept.
func (t *Transfer) Pause(ctx context.Context) error {
	err := errorOnly(t.m.client.Pause(ctx, t.ID))
	if client.CodeOf(err) != "state.conflict" || t.Group == "" || t.Status != Queued {
		return err
	}
	// An idle transfer cannot be paused, and a group's members may still be idle after StartGroup returns. Wait for the
	// transfer to start, then try again.
	for state, err := range t.m.client.Watch(ctx, t.ID) {
		if err != nil || state.GetStatus() != pb.Transfer_IDLE {
			break
		}
	}
	return errorOnly(t.m.client.Pause(ctx, t.ID))
}

// Resume continues a paused transfer.
func (t *Transfer) Resume(ctx context.Context) error { return errorOnly(t.m.client.Resume(ctx, t.ID)) }

// Retry continues a failed transfer.
func (t *Transfer) Retry(ctx context.Context) error { return errorOnly(t.m.client.Retry(ctx, t.ID)) }

// Cancel stops the transfer permanently, and removes its partial data.
func (t *Transfer) Cancel(ctx context.Context) error {
	return errorOnly(t.m.client.Cancel(ctx, t.ID, ""))
}

func errorOnly[T any](_ T, err error) error { return translate(err) }
