package transferactor

import (
	"cmp"
	"context"
	"net/http" //nolint:depguard // only for constants; no request is made here
	"slices"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/copying/fetch"
	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/hostlimit"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// reportAttempt sends the admission actor the outcome of an attempt, if ev carries one. before is the state before the
// event.
func (t *transferActor) reportAttempt(ctx actor.Context, ev transfer.Event, before *transfer.State) {
	if t.state.Spec.HostKey() == "" {
		return
	}
	var report *admission.Attempt
	switch ev := ev.(type) {
	case transfer.HostAway: // no attempt was made
	case transfer.Resume, transfer.Retry: // the user may know that the host is back
		report = t.newReport(false)
	case transfer.OpenFailed:
		report = t.openFailureReport(ev, before)
	default:
		report = t.longRetryReport(ev, before)
	}
	if report != nil {
		ctx.Send(t.cfg.Admission, report)
	}
}

// openFailureReport returns the report for an attempt whose first request failed, or nil.
func (t *transferActor) openFailureReport(ev transfer.OpenFailed, before *transfer.State) *admission.Attempt {
	if ev.Final { // caused by the admission actor itself
		return nil
	}
	responded := hostResponded(before, ev.Err)
	abandonable := !responded && before.FailsWithHost()
	report := t.longRetryReport(ev, before)
	if report == nil {
		if !responded && !abandonable {
			return nil
		}
		report = t.newReport(false)
	}
	report.Responded = responded
	if abandonable {
		report.Abandonable = true
		report.Err = ev.Err
	}
	return report
}

// longRetryReport returns an attempt report if ev shows that the host is down or has recovered, and nil otherwise. It
// applies only to transfers that keep retrying through long outages.
func (t *transferActor) longRetryReport(ev transfer.Event, before *transfer.State) *admission.Attempt {
	s := &t.state
	if !s.SharesProbes() {
		return nil
	}
	_, flowing := ev.(transfer.Flowing)
	outage := s.Err != nil && s.Outlasts(s.Err) && s.Phase != transfer.PhaseCompleted
	ended := s.Phase.Terminal() && s.Phase != before.Phase && s.Phase != transfer.PhaseCanceled && !s.Skipped
	attemptEnded := ended || s.Failures > before.Failures
	switch {
	case flowing:
		return t.newReport(true)
	case outage && s.Outages > before.Outages && !isLocal(s.Err.Code):
		return t.outageReport(ev)
	case !outage && attemptEnded:
		return t.newReport(s.Phase == transfer.PhaseCompleted)
	}
	return nil
}

// hostResponded reports whether err is anything other than a failure to reach the transfer's own host.
func hostResponded(s *transfer.State, err *errcode.Error) bool {
	switch err.Code {
	case errcode.Connect, errcode.Reset, errcode.Timeout, errcode.TLSHandshake, errcode.DNS, errcode.DNSTemporary, errcode.Offline:
		return isFromOtherHost(s, err)
	}
	return true
}

// isFromOtherHost reports whether a request failed at the target of a redirect, or at a proxy.
func isFromOtherHost(s *transfer.State, err *errcode.Error) bool {
	server := s.Server()
	namesHost := err.Subject != "" && !strings.Contains(err.Subject, "/")
	return server.Scheme().OverHTTP() && namesHost && !strings.EqualFold(err.Subject, server.Host())
}

// onHostAbandoned is called when the scheduler gives up on a host. It fails the transfer if it has not received a
// response yet.
func (t *transferActor) onHostAbandoned(ctx actor.Context, msg *admission.HostAbandoned) {
	if t.progress.firstResponse.run != t.run {
		t.failWithHost(ctx, msg.Err)
	}
}

// failWithHost fails a running transfer with err if the scheduler has given up on its host, and reports whether it did.
// It does nothing if err is nil.
func (t *transferActor) failWithHost(ctx actor.Context, err *errcode.Error) bool {
	if err == nil || !t.state.FailsWithHost() {
		return false
	}
	_ = t.apply(ctx, transfer.OpenFailed{Err: err, Final: true})
	return true
}

// newReport returns a report for the current attempt, without an error.
func (t *transferActor) newReport(delivered bool) *admission.Attempt {
	spec := &t.state.Spec
	report := &admission.Attempt{
		ID:        t.ID,
		Host:      string(spec.HostKey()),
		ReplyTo:   t.args.Reports,
		LongRetry: t.state.SharesProbes(),
		Began:     t.slot.granted,
		List:      listOf(spec),
		Delivered: delivered,
	}
	if delivered && report.List != "" {
		report.Canary = t.cfg.canary(&t.state)
	}
	return report
}

// listOf returns the value for [admission.Attempt.List], which groups downloads whose results are compared to detect
// dead URLs. In a URL list, a success on any host suggests that a failing URL is dead. In a completion group, only
// members on the same host are compared, because the group may need all of its members.
func listOf(spec *request.Spec) string {
	switch {
	case spec.Listed:
		return "list " + cmp.Or(spec.ListID, spec.CompletionGroup)
	case spec.CompletionGroup != "":
		return "group " + spec.CompletionGroup + " " + string(spec.HostKey())
	}
	return ""
}

// canary returns the value for [admission.Attempt.Canary] after a successful download: a function that requests the
// file's first byte again. It outlives the actor.
func (c *Config) canary(s *transfer.State) func(context.Context) bool {
	// Only an HTTP GET is safe to repeat. A POST may have side effects, and a file server may deliver a file only once.
	isGet := s.Spec.Source.Scheme().OverHTTP() && cmp.Or(s.Spec.Method, "GET") == "GET"
	if !isGet || s.Spec.Direction != request.Download {
		return nil
	}
	open := c.Stores.Source(new(s.Spec))
	firstByte := RequestFor(s, s.Spec.Source.URL(), 0, 1)
	size := s.Size()
	return func(ctx context.Context) bool {
		resp, err := open(ctx, firstByte)
		if err != nil {
			return false
		}
		_ = resp.Body.Close() // the headers are enough
		sameSize := size >= 0 && resp.Size == size
		return sameSize || !resp.Redacted.Page() // any other web page may come from a portal
	}
}

// outageReport returns the report for an attempt that failed with ev during an outage that the transfer is waiting out.
func (t *transferActor) outageReport(ev transfer.Event) *admission.Attempt {
	report := t.newReport(false)
	report.Err = t.state.Err
	cfg := t.cfg
	spec := t.state.Spec
	isForwarded := spec.Source.Scheme().Proxy == place.HTTPProxy && cmp.Or(spec.Source.Network.Proxy, spec.Source.Network.HTTPProxy) != ""
	report.MayBeFromProxy = isForwarded && report.Err.Status == http.StatusServiceUnavailable && report.Err.RetryAfter == 0
	report.Canary = func(ctx context.Context) bool {
		kept := cfg.KeptFile(ctx, &spec)
		if kept == nil {
			return false
		}
		kept.Spec.Source.TakeProxyVariables(&spec.Source.Network) // otherwise a wrong proxy would look like a dead URL
		canary := cfg.canary(kept)
		return canary != nil && canary(ctx)
	}
	redirected := false
	switch ev.(type) {
	case transfer.StoreFailed, transfer.SendFailed:
		report.FailedHost = string(hostlimit.KeyOf(t.state.Spec.Destination.Place))
	case transfer.OpenFailed, transfer.FetchFailed:
		if isFromOtherHost(&t.state, report.Err) {
			report.FailedHost = strings.ToLower(report.Err.Subject)
			redirected = true
		}
	}
	if report.FailedHost != "" && !redirected {
		report.Canary = nil // the canary does not test the destination
	}
	report.MayBeBroken = t.state.HighWater == 0 && mayBeBrokenLink(report.Err, redirected)
	return report
}

// mayBeBrokenLink reports whether err may indicate a dead URL. A busy or unresponsive host is left to its circuit
// breaker.
func mayBeBrokenLink(err *errcode.Error, redirected bool) bool {
	if err.IsResponse() {
		fromGateway := err.Status == http.StatusBadGateway || err.Status == http.StatusGatewayTimeout
		return err.MayConcernOneFile() || fromGateway
	}
	return err.Code == errcode.DNS || err.Code == errcode.TLSVerify || redirected
}

// onBroken is called when the transfer's URL appears to be dead. If the transfer is still failing, it disables the
// extended retry period; regular retries still apply.
func (t *transferActor) onBroken(ctx actor.Context) {
	if t.state.Phase == transfer.PhaseQueued && t.state.Outages > 0 {
		_ = t.apply(ctx, transfer.Update{RetryFor: new(time.Duration(0))})
	}
}

// isLocal reports whether an error comes from this machine's network or disks, rather than from a remote host.
func isLocal(code errcode.Code) bool {
	return slices.Contains([]errcode.Code{errcode.Offline, errcode.StoreFull, errcode.DestUnmounted, errcode.SourceUnmounted}, code)
}

// flow is used to detect that data is actually moving in a run. bytes is the run's byte count at its first progress
// tick. reported is set once the count has increased and a Flowing event has been applied.
type flow struct {
	run      *fetch.Run
	bytes    int64
	reported bool
}

// checkFlow applies a [transfer.Flowing] event, at most once per run, if the byte count has increased since the first
// progress tick. A nonzero count is not enough, because an attempt may transfer some bytes before it finds that the
// destination is unreachable.
func (t *transferActor) checkFlow(ctx actor.Context) {
	moved := t.state.OnWire + t.run.OnWire()
	switch {
	case t.progress.flow.run != t.run:
		t.progress.flow = flow{run: t.run, bytes: moved}
	case t.state.Spec.RetryFor > 0 && moved > t.progress.flow.bytes && !t.progress.flow.reported:
		t.progress.flow.reported = true
		_ = t.apply(ctx, transfer.Flowing{})
	}
}
