package explain

import (
	"cmp"
	"strconv"
	"time"

	"godwit/actors/internal/scheduling/admission"
	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
)

// reasons explains the state of a transfer, most important reason first. waiting is the reason why a queued transfer is
// not running, or "" if unknown. now describes the progress of a running transfer.
func reasons(s *transfer.State, waiting string, now progress) []string {
	var out []string
	if waiting != "" && s.Phase != transfer.PhaseQueued {
		out = append(out, waiting)
	}
	switch s.Phase {
	case transfer.PhaseIdle:
		out = append(out, idleText(s))
	case transfer.PhaseQueued:
		out = append(out, cmp.Or(waiting, admission.AboutToRun))
	case transfer.PhasePaused:
		for _, p := range s.Pauses {
			out = append(out, pauseText(s, p))
		}
		if at := s.AttentionDeadline; !at.IsZero() {
			out = append(out, "the transfer will fail at "+at.UTC().Format(time.RFC3339)+" unless it is resumed")
		}
	case transfer.PhaseRunning:
		if s.WaitReason != "" {
			out = append(out, s.WaitReason)
		}
		out = append(out, now.sentences(s)...)
		if s.CombinedSources() != nil {
			out = append(out, "the mirrors are used together, because a checksum verifies the result")
		}
		if now.Repeats > 0 {
			out = append(out, "requests repeated because a response was late or slow: "+strconv.FormatInt(now.Repeats, 10))
		}
	case transfer.PhaseVerifying:
		out = append(out, "the transfer is running: all data was received and the checksum is being computed")
	case transfer.PhaseCompleting:
		if s.Delivered {
			out = append(out, "the transfer is running: the file was copied and the source is being removed")
		} else {
			out = append(out, "the transfer is running: the file is being finalized")
		}
	case transfer.PhaseCompleted:
		out = append(out, "the transfer has completed")
		if warning := s.AttentionWarning(); warning != nil {
			out = append(out, "check the result: "+warning.Text())
		}
	case transfer.PhaseCanceled:
		out = append(out, "the transfer was canceled")
	case transfer.PhaseFailed:
		out = append(out, failedFor(s.Err))
	}
	for _, f := range s.Fallbacks {
		out = append(out, f.String())
	}
	if s.Err != nil && s.Phase != transfer.PhaseCompleted {
		out = append(out, "last failure: "+s.Err.Text())
	}
	return out
}

func idleText(s *transfer.State) string {
	if s.AwaitsContent() {
		return "the transfer is waiting for its content; send it with PUT /v1/transfers/" + namespace.Plain(s.Spec.ID) + "/content"
	}
	return "the transfer was created without being started; start it with 'godwit transfer start'"
}

// failedFor returns advice for a failed transfer.
func failedFor(e *errcode.Error) string {
	if e != nil && e.Code == errcode.MaybeDuplicate {
		return "the upload failed; check whether the server received it before retrying, to avoid a duplicate"
	}
	return "the transfer failed; fix the cause, then retry it"
}

func pauseText(s *transfer.State, p transfer.PauseReason) string {
	byPolicy := p == transfer.PauseCostedNetwork || p == transfer.PauseSystemPolicy
	if s.Waits() && byPolicy {
		return s.WaitReason
	}
	return pauseWords[p]
}

var pauseWords = map[transfer.PauseReason]string{
	transfer.PauseApplication:      "the transfer was paused by a user; resume it",
	transfer.PauseCostedNetwork:    "the transfer's cost policy does not allow the current network link",
	transfer.PauseNoNetwork:        "the network is down; the transfer resumes automatically",
	transfer.PauseRecoverableError: "the transfer was paused after a --recoverable status; set a new URL or header, then resume it",
	transfer.PauseSystemPolicy:     "the transfer was interrupted; run its command again, or resume it",
}
