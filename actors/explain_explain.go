package actors

import (
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
)

// explainState says why a transfer is where it is, the binding constraint first. Waiting is what keeps
// one that is queued from running, "" if that is not known. Now is how one that runs does.
func explainState(s *transfer.State, waiting string, now explainRunning) []string {
	var out []string
	if waiting != "" && s.Phase != transfer.PhaseQueued {
		out = append(out, waiting)
	}
	switch s.Phase {
	case transfer.PhaseIdle:
		out = append(out, "it was created without being started; start it")
	case transfer.PhaseQueued:
		if waiting == "" {
			waiting = "it is about to run"
		}
		out = append(out, waiting)
	case transfer.PhasePaused:
		for _, p := range s.Pauses {
			out = append(out, pauseText(s, p))
		}
		if at := s.AttentionDeadline; !at.IsZero() {
			out = append(out, "it fails at "+at.UTC().Format(time.RFC3339)+" unless somebody attends to it")
		}
	case transfer.PhaseRunning:
		out = append(out, now.sentences(s)...)
	case transfer.PhaseVerifying:
		out = append(out, "it is running: every byte is there and the digest is being computed")
	case transfer.PhaseCompleting:
		out = append(out, "it is running: the result is being published")
	case transfer.PhaseCompleted:
		out = append(out, "it has completed")
	case transfer.PhaseCanceled:
		out = append(out, "it was canceled")
	case transfer.PhaseFailed:
		out = append(out, failedFor(s.Err))
	}
	for _, f := range s.Fallbacks {
		out = append(out, f.String())
	}
	if s.Err != nil && s.Phase != transfer.PhaseCompleted {
		out = append(out, "last failure: "+s.Err.Error())
	}
	return out
}

// failedFor says what a failed transfer needs.
func failedFor(e *errcode.Error) string {
	if e != nil && e.Code == errcode.MaybeDuplicate {
		return "it has failed; look whether the upload arrived: a retry sends it again"
	}
	return "it has failed; retry it once the cause is gone"
}

func pauseText(s *transfer.State, p transfer.PauseReason) string {
	if s.Waits() && (p == transfer.PauseCostedNetwork || p == transfer.PauseSystemPolicy) {
		return s.WaitReason
	}
	return pauseWords[p]
}

var pauseWords = map[transfer.PauseReason]string{
	transfer.PauseApplication:      "it was paused by a user; resume it",
	transfer.PauseCostedNetwork:    "its cost policy does not allow the network at hand",
	transfer.PauseNoNetwork:        "there is no network; it looks again by itself",
	transfer.PauseRecoverableError: "it met a declared recoverable error; mend the cause and resume it",
	transfer.PauseSystemPolicy:     "no command works on it; run its command again, or resume it",
}
