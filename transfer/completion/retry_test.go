package completion

import (
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer"
	"godwit/transfer/errcode"
	"godwit/transfer/namespace"
	"godwit/transfer/outgoing"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// decidedGroup returns a group with the members a, b, c… Each has one letter in then for its phase at the
// decision, and one in since for its state now: Completed, Failed, X for canceled, Running, - for removed,
// M for completed in another group, and N for completed without a group.
func decidedGroup(phase Phase, quorum int, then, since string) (State, Current) {
	phases := map[byte]transfer.Phase{
		'C': transfer.PhaseCompleted, 'M': transfer.PhaseCompleted, 'N': transfer.PhaseCompleted,
		'F': transfer.PhaseFailed, 'X': transfer.PhaseCanceled,
	}
	s := State{Spec: Spec{ID: "g", Policy: AllSucceeded, AutoEnableAfter: time.Hour}, Phase: phase, Members: map[string]transfer.Phase{}}
	if quorum > 0 {
		s.Spec.Policy = Quorum
		s.Spec.Quorum = quorum
	}
	current := Current{}
	for i := range len(then) {
		id := string(rune('a' + i))
		s.Members[id] = phases[then[i]]
		if then[i] == 'C' {
			continue
		}
		s.Unsuccessful = append(s.Unsuccessful, id)
		t := &transfer.State{Phase: phases[since[i]]}
		t.Spec.Destination = place.EndAt("file:///files/" + id + ".iso")
		t.Spec.CompletionGroup = "g"
		switch since[i] {
		case 'R':
			t.Phase = transfer.PhaseRunning
		case 'M':
			t.Spec.CompletionGroup = "other"
		case 'N':
			t.Spec.CompletionGroup = ""
		case '-':
			t = nil
		}
		current[id] = t
	}
	return s, current
}

func TestRetrySpec(t *testing.T) {
	for name, tc := range map[string]struct {
		phase       Phase
		quorum      int
		then, since string
		members     string
		wantQuorum  int
	}{
		"policy missed":                   {PhaseFailed, 0, "CFF", "CFF", "abc", 0},
		"member being retried":            {PhaseFailed, 0, "CF", "CR", "ab", 0},
		"member completed since":          {PhaseFailed, 0, "CF", "CC", "ab", 0},
		"member repeated without a group": {PhaseFailed, 0, "CF", "CN", "ab", 0},
		"member moved to another group":   {PhaseFailed, 0, "CFF", "CFM", "abc", 0},
		"canceled member created again":   {PhaseFailed, 0, "CX", "CC", "ab", 0},
		"quorum missed":                   {PhaseFailed, 2, "CFF", "CFF", "abc", 2},
		"quorum despite a cancellation":   {PhaseFailed, 2, "CFX", "CFX", "abc", 2},
		"quorum despite a removal":        {PhaseFailed, 2, "CFF", "CF-", "abc", 2},
		"after the task":                  {PhaseDone, 0, "CFXFFFF", "CFX-CNM", "bef", 0},
		"by the task":                     {PhaseTriggered, 0, "CF", "CF", "b", 0},
		"after an early quorum":           {PhaseDone, 2, "CCFRR", "CCFFC", "cd", 1},
	} {
		parent, current := decidedGroup(tc.phase, tc.quorum, tc.then, tc.since)
		spec, members, err := RetrySpec(parent, current, now)
		if got := strings.Join(members, ""); err != nil || got != tc.members || spec.Quorum != tc.wantQuorum {
			t.Errorf("%s: got members %q, quorum %d, %v; want %q and %d", name, got, spec.Quorum, err, tc.members, tc.wantQuorum)
		}
		if spec.ID != "g-r1" || spec.Parent != "g" || spec.Policy != parent.Spec.Policy || spec.AutoEnableAfter != 0 {
			t.Errorf("%s: got spec %+v", name, spec)
		}
	}
}

func TestRetryIsRejected(t *testing.T) {
	for _, tc := range []struct {
		phase             Phase
		quorum            int
		then, since, want string
	}{
		{PhaseEnabled, 0, "F", "F", "not finished"},
		{PhaseFailed, 0, "CFX", "CFX", "member c (c.iso) was canceled; to start over"},
		{PhaseFailed, 0, "FFF", "XF-", "member a (a.iso) was canceled, member c was removed;"},
		{PhaseFailed, 0, "XXXXXXX", "XXXXXXX", "(e.iso) was canceled, and 2 more"},
		{PhaseFailed, 2, "FXX", "FXX", "member b (b.iso) was canceled"},
		{PhaseFailed, 2, "F", "F", "not enough members"},
		{PhaseDone, 0, "CX", "CX", "no members"},
	} {
		parent, current := decidedGroup(tc.phase, tc.quorum, tc.then, tc.since)
		if _, _, err := RetrySpec(parent, current, now); err == nil || err.Code != errcode.State || !strings.Contains(err.Message, tc.want) {
			t.Errorf("%+v: got %v", tc, err)
		}
	}
}

// failedUpload returns a group that failed because of the upload id. Its other member has completed.
func failedUpload(id, other, method string, cause errcode.Code) (State, Current) {
	upload := &transfer.State{Phase: transfer.PhaseFailed, Err: &errcode.Error{Code: cause}}
	upload.Spec = request.Spec{
		ID:          id,
		Direction:   request.Upload,
		Method:      method,
		Source:      place.EndAt("file:///files/a"),
		Destination: place.EndAt("https://example.com/a"),
	}
	upload.Session.Protocol = outgoing.ProtocolPut
	if method == "POST" {
		upload.Session.Protocol = outgoing.ProtocolPost
	}
	return State{
		Spec:         Spec{ID: "g", Policy: AllSucceeded},
		Phase:        PhaseFailed,
		Members:      map[string]transfer.Phase{id: transfer.PhaseFailed, other: transfer.PhaseCompleted},
		Unsuccessful: []string{id},
	}, Current{id: upload}
}

func TestRetryLeavesOutSupersededMembers(t *testing.T) {
	id := request.DeriveID("a", "b")
	for name, tc := range map[string]struct {
		failed, other, method string
		superseded            bool
	}{
		"repeated":          {id, id + "-2", "PUT", true},
		"repeated again":    {id + "-9", id + "-10", "PUT", true},
		"in a namespace":    {namespace.Qualify("my-team", id), namespace.Qualify("my-team", id+"-2"), "PUT", true},
		"repetition failed": {id + "-2", id, "PUT", false},
		"other file":        {id, request.DeriveID("a", "c") + "-2", "PUT", false},
		"IDs of the user":   {"part", "part-2", "PUT", false},
		"POST":              {id, id + "-2", "POST", false},
	} {
		parent, current := failedUpload(tc.failed, tc.other, tc.method, errcode.Status)
		_, members, err := RetrySpec(parent, current, now)
		if err != nil || !slices.Contains(members, tc.other) || slices.Contains(members, tc.failed) == tc.superseded {
			t.Errorf("%s: got members %q, %v", name, members, err)
		}
	}
}

func TestRetryOfChangedSourceIsAllowedButNotAdvised(t *testing.T) {
	for cause, advised := range map[errcode.Code]bool{errcode.SourceChanged: false, errcode.Status: true} {
		parent, current := failedUpload("a", "b", "PUT", cause)
		_, _, err := RetrySpec(parent, current, now)
		if why := parent.WhyNoRetry(current); err != nil || (why == "") != advised {
			t.Errorf("%s: got the reason %q and the error %v", cause, why, err)
		}
	}
}

func TestRemovedRetryIsRepeatedOnlyAfterAFailure(t *testing.T) {
	for since, want := range map[string]bool{"CM": false, "CF": true} {
		parent, current := decidedGroup(PhaseFailed, 0, "CF", since)
		parent.HasRetry = true
		if _, _, err := RetrySpec(parent, current, now); (err == nil) != want {
			t.Errorf("members %s: got %v, want a retry: %t", since, err, want)
		}
	}
}

func TestRetryDropsAPastDeadline(t *testing.T) {
	parent, current := decidedGroup(PhaseFailed, 0, "F", "F")
	for deadline, want := range map[time.Time]time.Time{now: {}, now.Add(1): now.Add(1)} {
		parent.Spec.Deadline = deadline
		if spec, _, err := RetrySpec(parent, current, now); err != nil || !spec.Deadline.Equal(want) {
			t.Errorf("deadline %v became %v, %v; want %v", deadline, spec.Deadline, err, want)
		}
	}
}

func TestRetryIDCountsOnlyRetries(t *testing.T) {
	for want, parent := range map[string]Spec{
		"g-r10":     {ID: "g-r9", Parent: "g-r8"},
		"job-r7-r1": {ID: "job-r7"},
		"g-rx-r1":   {ID: "g-rx", Parent: "g"},
	} {
		if got := RetryID(parent); got != want {
			t.Errorf("RetryID(%s) = %s, want %s", parent.ID, got, want)
		}
	}
}
