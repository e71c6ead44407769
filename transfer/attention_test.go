package transfer

import (
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
)

func TestAttention(t *testing.T) {
	seen := time.Unix(1_700_000_000, 0)
	refusal := errcode.Errorf(errcode.Status, "404")
	warned := func(code errcode.Code) Generation { return Generation{Warning: errcode.Errorf(code, "look")} }
	paused := func(reasons ...PauseReason) State { return State{Phase: PhasePaused, Pauses: reasons, Err: refusal} }
	for name, c := range map[string]struct {
		state State
		want  errcode.Code
		// listed means that the filter of lists selects the transfer.
		listed bool
	}{
		"running":                  {State{Phase: PhaseRunning, Gen: warned(errcode.Protocol)}, "", false},
		"waiting for a retry":      {State{Phase: PhaseQueued, Err: refusal}, "", false},
		"completed":                {State{Phase: PhaseCompleted}, "", false},
		"completed after an error": {State{Phase: PhaseCompleted, Err: refusal}, "", false},
		"canceled":                 {State{Phase: PhaseCanceled, Pauses: []PauseReason{PauseApplication}}, "", false},
		"failed":                   {State{Phase: PhaseFailed, Err: refusal}, errcode.Status, true},
		"failed without a cause":   {State{Phase: PhaseFailed}, errcode.Internal, true},
		"failure seen":             {State{Phase: PhaseFailed, Err: refusal, Acknowledged: seen}, "", false},
		"unconfirmed end":          {State{Phase: PhaseCompleted, Gen: warned(errcode.Protocol)}, errcode.Protocol, true},
		"page of a release":        {State{Phase: PhaseCompleted, Gen: warned(errcode.WebPage)}, errcode.WebPage, true},
		"doubt seen":               {State{Phase: PhaseCompleted, Gen: warned(errcode.Protocol), Acknowledged: seen}, "", false},
		"mere information":         {State{Phase: PhaseCompleted, Gen: warned(errcode.ProbeLeft)}, "", false},
		"recoverable status":       {paused(PauseApplication, PauseRecoverableError), errcode.Status, true},
		"paused by a user":         {paused(PauseApplication, PauseSystemPolicy), errcode.WorkPaused, false},
		"interrupted":              {paused(PauseSystemPolicy), errcode.WorkInterrupted, false},
		"without a network":        {paused(PauseNoNetwork), "", false},
		"waiting for its time":     {State{Phase: PhasePaused, Pauses: []PauseReason{PauseSystemPolicy}, WaitReason: "starts at 3"}, "", false},
		"not started":              {State{Phase: PhaseIdle}, errcode.WorkNotStarted, false},
		"stream without content":   {State{Phase: PhaseIdle, Spec: request.Spec{Stream: true}}, "", false},
	} {
		var got errcode.Code
		if attention := c.state.Attention(); attention != nil {
			got = attention.Code
		}
		if listed := c.state.Problem() != nil; got != c.want || listed != c.listed {
			t.Errorf("%s: attention %q and listed %t, want %q and %t", name, got, listed, c.want, c.listed)
		}
	}
}

func TestNotificationIncludesAWarning(t *testing.T) {
	s := State{Phase: PhaseCompleted, Spec: request.Spec{ID: "a"}}
	s.Gen.Warning = errcode.Errorf(errcode.Protocol, "the file may be incomplete")
	notice, success := s.Notice()
	text, _ := notice.Render("{id} has arrived")
	if !success || !strings.HasPrefix(text, "a has arrived (needs attention: the file may be incomplete") {
		t.Errorf("the notification is %q, success %t; want the text for success, followed by the doubt", text, success)
	}
	if text, _ := notice.Render(""); text != "" {
		t.Errorf("a notification without a text for success says %q", text)
	}
}
