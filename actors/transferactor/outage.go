package transferactor

import (
	"strings"

	"github.com/asynkron/protoactor-go/actor"

	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer"
	"godwit/transfer/errcode"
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
		listed := t.state.Spec.RefusePage // commands set this option only for lists
		ctx.Send(t.cfg.Admission, &admission.RequestFailed{ID: t.ID, Err: failed.Err, Responded: responded, Listed: listed})
	}
}

// hostResponded reports whether an error is not a failure to reach the transfer's own host.
func (t *transferActor) hostResponded(err *errcode.Error) bool {
	switch err.Code {
	case errcode.Connect, errcode.Reset, errcode.Timeout, errcode.TLSHandshake, errcode.DNS, errcode.DNSTemporary, errcode.Offline:
		server := t.state.Server()
		redirected := server.Scheme().OverHTTP() && err.Subject != "" && !strings.EqualFold(err.Subject, server.Host())
		return redirected
	}
	return true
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
