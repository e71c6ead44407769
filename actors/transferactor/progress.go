package transferactor

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/storage/backend"
	"godwit/transfer"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

const (
	// minSample is how long a transfer runs before its speed is estimated.
	minSample = 300 * time.Millisecond
	// maxPartTime applies to destinations that keep only whole parts: such a transfer can migrate without losing data
	// only if a part takes at most this long. It is shorter than the grace period that a migrating transfer gets to
	// finish its parts.
	maxPartTime = 5 * time.Second
	// responseWait is how long a migration waits for a download's first response, which shows whether the download can
	// resume. Without a limit, every unreachable server would delay a drain.
	responseWait = 3 * time.Second
)

// progress holds the measurements that are reported to the scheduler.
type progress struct {
	firstResponse firstResponse // speed is measured from here
	flow          flow          // a long-retry transfer's bytes at the last tick
	position      position      // a stalled transfer's bytes at the last tick
}

// firstResponse records when a run got its first response, and how many bytes remained at that time.
type firstResponse struct {
	run       *fetch.Run
	at        time.Time
	remaining int64
}

// reportProgress sends a running transfer's progress to the admission actor, once its server has responded or accepted
// bytes.
func (t *transferActor) reportProgress(ctx actor.Context, responded bool) {
	s := &t.state
	now := time.Now()
	if s.Phase.Status() != string(transfer.PhaseRunning) || t.buffer.flushing {
		return
	}
	p := &admission.Progress{
		ID:        t.ID,
		Priority:  s.Spec.Priority,
		Size:      s.Size(),
		Remaining: max(0, s.Size()-s.Done()-t.run.InFlight()),
	}
	if t.progress.firstResponse.run != t.run {
		if !responded && s.Phase == transfer.PhaseRunning && t.run.OnWire() == 0 {
			return
		}
		t.progress.firstResponse = firstResponse{t.run, now, p.Remaining}
	}
	if elapsed := now.Sub(t.progress.firstResponse.at); elapsed >= minSample && t.resumable() {
		perByte := elapsed.Seconds() / float64(max(1, t.progress.firstResponse.remaining-p.Remaining))
		timeFor := func(bytes int64) time.Duration {
			return time.Duration(min(float64(bytes)*perByte, math.MaxInt32) * float64(time.Second))
		}
		// The parts in flight are half complete on average, so twice the bytes in flight estimates their full size.
		p.Resumable = s.Traits.ReadBack || (s.Gen.Ledger.Count() > 0 && timeFor(2*t.run.InFlight()) <= maxPartTime)
		p.Movable = true
		// Check the part size too: a part that has just started has few bytes in flight, but may still be too large to
		// finish within a migration's grace period.
		slowParts := !s.Traits.ReadBack && timeFor(min(s.Gen.Plan.PartSize, p.Remaining)) > maxPartTime
		if !p.Resumable || slowParts {
			p.Unsaved = max(1, t.run.InFlight())
		}
		p.Left = timeFor(p.Remaining)
		p.Connections = t.usefulConnections()
	}
	ctx.Send(t.cfg.Admission, p)
}

// usefulConnections returns how many connections a download could make use of. If its speed is limited by the
// connection count, the result is twice the current count, up to the transfer's maximum.
func (t *transferActor) usefulConnections() int {
	report := t.performance()
	if report.Limit != fetch.Connections {
		return report.Connections
	}
	return min(2*report.Connections, cmp.Or(t.state.MaxConnections(), math.MaxInt32))
}

// resumable reports whether the transfer is a download that can be stopped and resumed, here or on
// another node, without starting again and without disturbing a reader.
func (t *transferActor) resumable() bool {
	s := &t.state
	if s.Phase != transfer.PhaseRunning || t.uploads() {
		return false
	}
	switch {
	case len(s.Fallbacks) > 0, s.Spec.RandomAccess, t.io.copiesFromLeader, t.takeover.isolation != nil:
		return false
	}
	return t.anyNodeResumes()
}

// anyNodeResumes reports whether any node could resume the transfer from its current position with a new request.
func (t *transferActor) anyNodeResumes() bool {
	s := &t.state
	if t.uploads() {
		return !s.AwaitsSource() && s.Session.Protocol.KeepsPartial() && !s.Spec.Outgoing.InPlace
	}
	return s.Gen.Resumable && s.Gen.Upload != (transfer.UploadRef{}) && t.usesGet() && !mayExpire(s.Server().URL())
}

func (t *transferActor) usesGet() bool {
	return t.state.Spec.Method == "" || t.state.Spec.Method == "GET"
}

// pins reports whether migrating to another node would fail the transfer or make it start over.
func (t *transferActor) pins() bool {
	if phase := t.state.Phase; phase != transfer.PhaseRunning && phase != transfer.PhaseVerifying {
		return false
	}
	return !t.sourceIsSilent() && !t.anyNodeResumes()
}

// sourceIsSilent reports whether a download with GET has waited a long time for its first response.
func (t *transferActor) sourceIsSilent() bool {
	if t.uploads() || !t.usesGet() {
		return false
	}
	unanswered := t.progress.firstResponse.run != t.run && t.run.OnWire() == 0
	return unanswered && time.Since(t.slot.granted) >= responseWait
}

// mayExpire reports whether a URL looks signed, and may therefore expire. A server may reject a new request for such a
// URL even while it keeps sending on an open connection.
func mayExpire(url string) bool {
	_, query, _ := strings.Cut(strings.ToLower(url), "?")
	return slices.ContainsFunc([]string{"expires=", "signature=", "sig=", "token="}, func(parameter string) bool {
		return strings.Contains(query, parameter)
	})
}

// mayLoseAccess reports whether a request carries anything that could be a temporary credential. It matches
// more URLs than mayExpire, so use it only where a false positive costs little.
func mayLoseAccess(req *backend.Request) bool {
	const shortestSignature = 20
	_, query, _ := strings.Cut(req.URL, "?")
	hasCredential := slices.ContainsFunc(req.Headers, func(h place.Header) bool {
		isPassword := strings.HasPrefix(strings.ToLower(h.Value), "basic ")
		return place.IsCredential(h.Name) && !isPassword
	})
	return hasCredential || mayExpire(req.URL) || (place.SchemeOf(req.URL).TakesHTTPOptions() && len(query) >= shortestSignature)
}

// onPreempt requeues a resumable transfer, keeping its progress.
func (t *transferActor) onPreempt(ctx actor.Context, msg *admission.Preempt) {
	yields := msg.AnyPriority || t.state.Spec.Priority == request.PriorityLow
	if yields && t.resumable() {
		_ = t.apply(ctx, transfer.Revoked{})
	}
}
