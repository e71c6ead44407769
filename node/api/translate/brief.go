package translate

import (
	"slices"
	"strings"

	"godwit/actors/record"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer"
	"godwit/transfer/namespace"
	"godwit/transfer/place"
)

// ToBriefMessage is like [ToMessage], but for callers that show only totals. If there is nothing notable about the
// transfer, the message has only its id, status and sizes.
func ToBriefMessage(view *record.View) *pb.Transfer {
	st := &view.State
	if !isUneventful(st) {
		return ToMessage(view)
	}
	m := &pb.Transfer{
		Id:     namespace.Plain(st.Spec.ID),
		Status: enumValue[pb.Transfer_Status](pb.Transfer_Status_value, st.Phase.Status()),
	}
	if st.Spec.Size >= 0 {
		m.ExpectedSize = new(st.Spec.Size)
	}
	if st.Phase == transfer.PhaseCompleted {
		m.Progress = &pb.Progress{BytesDone: st.Done()}
	}
	return m
}

// isUneventful reports whether a transfer has not started yet, or completed with nothing notable to report.
func isUneventful(st *transfer.State) bool {
	hadTrouble := st.Err != nil || st.Restarts > 0
	hasHooks := st.Spec.Webhook != nil || st.Spec.Resolver.URL != ""
	if hadTrouble || hasHooks {
		return false
	}
	switch st.Phase {
	case transfer.PhaseIdle, transfer.PhaseQueued:
		begun := st.Attempts != 0 || st.Done() != 0
		waits := st.WaitReason != "" || len(st.Pauses) > 0
		return !begun && !waits
	case transfer.PhaseCompleted:
		named := slices.ContainsFunc(st.Response.Headers, isDisposition)
		return !named && !st.Skipped && !st.Spec.RemoveSource && st.Warning() == nil
	default:
		return false
	}
}

func isDisposition(h place.Header) bool { return strings.EqualFold(h.Name, "Content-Disposition") }
