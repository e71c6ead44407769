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
	Idle      Status = "IDLE"      // not started yet; if StartGroup was interrupted, Wait fails: repeat StartGroup, or Cancel
	Queued    Status = "QUEUED"    // waits for its turn, or for its next attempt
	Running   Status = "RUNNING"   // moves bytes
	Paused    Status = "PAUSED"    // by Pause, or by a status in Request.PauseOn
	Completed Status = "COMPLETED" // look at Transfer.Attention too
	Failed    Status = "FAILED"    // keeps its bytes for Retry, until Acknowledge
	Canceled  Status = "CANCELED"  // by Cancel
)

// Ended reports whether the status is Completed, Failed or Canceled.
func (s Status) Ended() bool { return s == Completed || s == Failed || s == Canceled }

// Transfer is a handle, and the state at one moment. It never changes: Wait, Watch and Manager.Get return newer ones.
// Its methods work only if a Manager has returned it, and act on the transfer that now has its ID.
type Transfer struct {
	ID, Path, Group string            // Path is absolute, or "" for a form; Group is a Group.ID, or ""
	Labels          map[string]string // those of the request
	Status          Status
	Done, Total     int64      // bytes; at a pause, Done falls back to Ranges; Total is -1 if unknown
	Ranges          [][2]int64 // the stored bytes, each from its start to before its end
	Restarts        int        // how often it has started over
	HTTPStatus      int        // of the last response, or 0; a download may end with 206
	Err             error      // why it waits, has failed or was canceled
	Attention       error      // why a person should look: a failure, a standstill, a doubt, or the failure of its Group.Run
	SourceNotAsked  bool       // only from Start: the result is that of an earlier request, and the source may have changed

	m     *Manager
	queue string
	// attempts tells a second refusal from the first, if the states between them were skipped.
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
	t.SourceNotAsked = state.GetSourceNotAsked()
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

// isHeldBack reports whether a user or a crash has paused a transfer. Its last error is then no reason for the pause, and
// an application that saw an earlier refusal would renew a link that it has already replaced.
func isHeldBack(state *pb.Transfer) bool {
	code := state.GetAttention().GetCode()
	return code == "work.paused" || code == "work.interrupted"
}

// httpStatus prefers the status of a refusal, which only the attempts have. After Renew, that refusal no longer counts.
func httpStatus(state *pb.Transfer) int {
	status := state.GetResponse().GetStatusCode()
	stopped := state.GetStatus() == pb.Transfer_PAUSED || state.GetStatus() == pb.Transfer_FAILED || state.GetRetryTime() != nil
	if attempts := state.GetAttemptHistory(); stopped && !isHeldBack(state) && len(attempts) > 0 {
		status = cmp.Or(attempts[len(attempts)-1].GetStatusCode(), status)
	}
	return int(status)
}

// pathOf returns the path of a local file, or "". Package url would not do: in the URLs of a node, "?", "#" and a
// percent sign that starts no escape belong to the name.
func pathOf(end *pb.Endpoint) string {
	path, isFile := strings.CutPrefix(end.GetUrl(), "file://")
	if !isFile {
		return ""
	}
	return escape().ReplaceAllStringFunc(path, func(escaped string) string {
		decoded, _ := hex.DecodeString(escaped[1:]) // the pattern has checked the digits
		return string(decoded)
	})
}

var escape = lazyregexp.New(`%[[:xdigit:]]{2}`)

// Wait waits for the end, also during a pause, and returns the last state, which is never nil. The error is nil only
// if the transfer has completed. Unless the status is then Failed or Canceled, only the wait has ended.
func (t *Transfer) Wait(ctx context.Context) (last *Transfer, err error) {
	for last, err = range t.Watch(ctx) {
	}
	return last, err
}

// Watch yields the present state and then new ones, until the end. The last pair is the result of Wait.
func (t *Transfer) Watch(ctx context.Context) iter.Seq2[*Transfer, error] {
	return func(yield func(*Transfer, error) bool) {
		ctx, cancel := t.m.untilClosed(ctx)
		defer cancel(nil)
		var last *Transfer
		for state, err := range t.m.client.Watch(ctx, t.ID) {
			if errors.Is(err, errAbandoned) { // its message would be "context canceled"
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
			// The new URL of Renew changes the record. A caller that saw the same pause again would renew twice.
			if !reflect.DeepEqual(next, last) && !yield(next, nil) {
				return
			}
			last = next
		}
	}
}

// Open reads a download, even while it runs, as an io.ReaderAt and io.ReadSeekCloser. Reads wait for their bytes.
func (t *Transfer) Open(ctx context.Context) (*client.Content, error) {
	content, err := t.m.client.Content(ctx, t.ID)
	return content, translate(err)
}

// Response reads the body of the server's response to an upload. Call it after Wait, and close the reader.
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

// Renew continues a paused or failed transfer with a new URL. It keeps the bytes if the content is the same.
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

// MakeCurrent continues the transfer's queue from here. Those before it give up their turns, and run last. After its end, the error is ErrUnknown.
func (t *Transfer) MakeCurrent(ctx context.Context) error {
	move := &pb.MoveTransferRequest{Name: t.queue, Id: t.ID, Where: pb.MoveTransferRequest_PLAY_FROM_HERE}
	return errorOnly(t.m.client.MoveTransfer(ctx, move))
}

// Acknowledge removes an ended transfer from Manager.Transfers, and frees its ID. Its file stays,
// but the partial data of a failed transfer is removed.
func (t *Transfer) Acknowledge(ctx context.Context) error {
	return errorOnly(t.m.client.Acknowledge(ctx, t.ID))
}

// Pause stops the transfer until Resume, also across restarts. It keeps its bytes.
func (t *Transfer) Pause(ctx context.Context) error {
	err := errorOnly(t.m.client.Pause(ctx, t.ID))
	if client.CodeOf(err) != "state.conflict" || t.Group == "" || t.Status != Queued {
		return err
	}
	// A group starts its members after StartGroup returns, and an idle transfer cannot be paused.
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

// Cancel ends the transfer for good, and removes its partial data.
func (t *Transfer) Cancel(ctx context.Context) error {
	return errorOnly(t.m.client.Cancel(ctx, t.ID, ""))
}

func errorOnly[T any](_ T, err error) error { return translate(err) }
