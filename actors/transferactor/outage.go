package transferactor

import (
	"cmp"
	"context"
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

// Admission finds out which hosts are dead from the failed requests of all transfers.

// reportFailedRequest tells admission whether the host has responded to a request that has failed.
func (t *transferActor) reportFailedRequest(ctx actor.Context, ev transfer.Event) {
	failed, ok := ev.(transfer.OpenFailed)
	if !ok {
		return
	}
	responded := t.hostResponded(failed.Err)
	if responded || t.state.FailsWithHost() {
		ctx.Send(t.cfg.Admission, &admission.RequestFailed{ID: t.ID, Err: failed.Err, Responded: responded, Listed: t.state.Spec.Listed})
	}
}

// hostResponded reports whether an error is not a failure to reach the transfer's own host.
func (t *transferActor) hostResponded(err *errcode.Error) bool {
	switch err.Code {
	case errcode.Connect, errcode.Reset, errcode.Timeout, errcode.TLSHandshake, errcode.DNS, errcode.DNSTemporary, errcode.Offline:
		return t.isFromOtherHost(err)
	}
	return true
}

// isFromOtherHost reports whether a request has failed at the target of a redirect, or at a proxy.
func (t *transferActor) isFromOtherHost(err *errcode.Error) bool {
	server := t.state.Server()
	namesHost := err.Subject != "" && !strings.Contains(err.Subject, "/")
	return server.Scheme().OverHTTP() && namesHost && !strings.EqualFold(err.Subject, server.Host())
}

// onHostDead ends the wait for a first response.
func (t *transferActor) onHostDead(ctx actor.Context, msg *admission.HostDead) {
	if t.firstResponse.run != t.run {
		t.failWithHost(ctx, msg.Err)
	}
}

// failWithHost reports whether it has failed a running transfer. The verdict is nil unless the host is dead.
func (t *transferActor) failWithHost(ctx actor.Context, verdict *errcode.Error) bool {
	if verdict == nil || !t.state.FailsWithHost() {
		return false
	}
	_ = t.apply(ctx, transfer.OpenFailed{Err: verdict, Final: true})
	return true
}

// reportAttempt tells admission whether an event of a patient transfer shows that its host is away or back.
func (t *transferActor) reportAttempt(ctx actor.Context, ev transfer.Event, before *transfer.State) {
	s := &t.state
	if !s.SharesProbes() || s.Spec.HostKey() == "" {
		return
	}
	away := s.Err != nil && s.Outlasts(s.Err) && s.Phase != transfer.PhaseCompleted
	ended := s.Phase.Terminal() && s.Phase != before.Phase && s.Phase != transfer.PhaseCanceled && !s.Skipped
	switch ev.(type) {
	case transfer.HostAway:
		return
	case transfer.Flowing:
		ctx.Send(t.cfg.Admission, t.attempt(true))
		return
	case transfer.Resume, transfer.Retry: // the user may know that the host is back
		ctx.Send(t.cfg.Admission, t.attempt(false))
		return
	}
	switch {
	case away && s.Outages > before.Outages && !isLocal(s.Err.Code):
		ctx.Send(t.cfg.Admission, t.failedAttempt(ev))
	case !away && (ended || s.Failures > before.Failures):
		ctx.Send(t.cfg.Admission, t.attempt(s.Phase == transfer.PhaseCompleted))
	}
}

// attempt returns the report of the current attempt.
func (t *transferActor) attempt(delivered bool) *admission.Attempted {
	spec := &t.state.Spec
	report := &admission.Attempted{
		ID:        t.ID,
		Host:      string(spec.HostKey()),
		ReplyTo:   t.Reports,
		Listed:    spec.Listed || spec.CompletionGroup != "",
		List:      cmp.Or(spec.ListID, spec.CompletionGroup),
		Began:     t.granted,
		Delivered: delivered,
		HasBytes:  t.state.HighWater > 0,
	}
	if delivered && report.Listed {
		report.Recheck = t.cfg.recheck(&t.state)
	}
	return report
}

// recheck returns the value for [admission.Attempted.Recheck] after a delivery. The function outlives the actor.
func (c *Config) recheck(s *transfer.State) func(context.Context) bool {
	// A POST must not be sent again, and a file server may deliver a file only once.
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
		_ = resp.Body.Close()                                         // the header suffices
		return (size >= 0 && resp.Size == size) || !resp.Shown.Page() // any other page may be a portal's
	}
}

// failedAttempt returns the report of an attempt that has failed with an event.
func (t *transferActor) failedAttempt(ev transfer.Event) *admission.Attempted {
	report := t.attempt(false)
	report.Err = t.state.Err
	cfg := t.cfg
	spec := t.state.Spec
	isForwarded := spec.Source.Scheme().Proxy == place.HTTPProxy && cmp.Or(spec.Source.Network.Proxy, spec.Source.Network.HTTPProxy) != ""
	const serviceUnavailable = 503
	report.MayBeFromProxy = isForwarded && report.Err.Status == serviceUnavailable && report.Err.RetryAfter == 0
	report.Recheck = func(ctx context.Context) bool {
		kept := cfg.KeptFile(ctx, &spec)
		if kept == nil {
			return false
		}
		kept.Spec.Source.TakeProxyVariables(&spec.Source.Network) // or else a wrong proxy would look like a dead link
		recheck := cfg.recheck(kept)
		return recheck != nil && recheck(ctx)
	}
	switch ev.(type) {
	case transfer.StoreFailed, transfer.SendFailed:
		report.FailedHost = string(hostlimit.KeyOf(t.state.Spec.Destination.Place))
	case transfer.OpenFailed, transfer.FetchFailed:
		if t.isFromOtherHost(report.Err) {
			report.FailedHost = strings.ToLower(report.Err.Subject)
			report.Redirected = true
		}
	}
	return report
}

// onBroken ends the patience of a transfer that still fails. Its usual retries remain.
func (t *transferActor) onBroken(ctx actor.Context) {
	if t.state.Phase == transfer.PhaseQueued && t.state.Outages > 0 {
		_ = t.apply(ctx, transfer.Update{RetryFor: new(time.Duration(0))})
	}
}

// isLocal reports whether an error concerns the network or a disk of this machine, and not a host.
func isLocal(code errcode.Code) bool {
	return code == errcode.Offline || code == errcode.StoreFull || code == errcode.DestUnmounted || code == errcode.SourceUnmounted
}

// flow has the bytes that a run had moved at a tick. reported means that they have grown since an earlier tick.
type flow struct {
	run      *fetch.Run
	bytes    int64
	reported bool
}

// checkFlow applies [transfer.Flowing] once per run. It needs two ticks, because an attempt may read or send some
// bytes before it finds its destination away.
func (t *transferActor) checkFlow(ctx actor.Context) {
	moved := t.state.OnWire + t.run.OnWire()
	switch {
	case t.flow.run != t.run:
		t.flow = flow{run: t.run, bytes: moved}
	case t.state.Spec.RetryFor > 0 && moved > t.flow.bytes && !t.flow.reported:
		t.flow.reported = true
		_ = t.apply(ctx, transfer.Flowing{})
	}
}
