package transfer

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/parts"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var storeAway = StoreFailed{Err: errcode.Errorf(errcode.StoreUnavailable, "status 503")}

func TestDisplacementBy(t *testing.T) {
	crash := Recovered{Hold: true}
	outage := []Event{cannotConnect}
	tomorrow := time.Unix(1e9, 0).Add(24 * time.Hour)
	queued := func(s *State) { s.Phase = PhaseQueued }
	publishing := func(s *State) { s.Phase = PhaseCompleting }
	renamed := func(s *State) {
		s.Delivered = true
		s.Renames = true
	}
	delivered := func(s *State) {
		s.Phase = PhaseCompleting
		s.Delivered = true
	}
	betweenRemovals := func(s *State) { s.Delivered = true }
	named := func(ordered time.Time) func(*State) {
		return func(s *State) {
			s.Phase = PhaseRunning
			s.SubmittedAt = ordered
		}
	}
	keepsFile := func(s *State) { s.Spec.IfExists = request.IfExistsFail }
	upload := func(s *State) { s.Spec.Direction = request.Upload }
	input := func(retries int, retryFor time.Duration) func(*State) {
		return func(s *State) {
			s.Spec.IfExists = request.IfExistsFail
			s.Spec.Outgoing.Spooled = true
			s.Spec.Retries = retries
			s.Spec.RetryFor = retryFor
		}
	}
	// failedInput returns an upload of standard input whose attempts failed with code, and that has stored some bytes.
	failedInput := func(retries, attempts int, code errcode.Code, stored int64) func(*State) {
		return func(s *State) {
			input(retries, 0)(s)
			s.Stalled = true
			s.Outages = attempts
			s.Err = errcode.Errorf(code, "attempt failed")
			if stored > 0 {
				s.Gen.Ledger.Add(parts.Part{Number: 1, Size: stored})
			}
		}
	}
	const down = errcode.StoreUnavailable
	gaveUp := failedInput(2, 3, down, 0)
	newInput := input(2, 0)
	skippingInput := func(s *State) {
		newInput(s)
		s.Spec.IfExists = request.IfExistsSkip
	}
	for name, c := range map[string]struct {
		earlier, later func(*State)
		events         []Event
		ofSync         bool
		want           Displacement
	}{
		"between attempts":           {events: outage, want: DisplacedStalled},
		"during an attempt":          {events: []Event{cannotConnect, Granted{}}, want: DisplacedStalled},
		"without patience":           {earlier: func(s *State) { s.Spec.RetryFor = 0 }, events: outage, want: DisplacedStalled},
		"after a crash":              {events: []Event{crash}, want: DisplacedStalled},
		"revived":                    {events: []Event{crash, Resume{}, Granted{}}, want: DisplacedStalled},
		"publishing fails":           {earlier: publishing, events: []Event{storeAway}, want: DisplacedStalled},
		"crash while publishing":     {earlier: publishing, events: []Event{crash, Granted{}}, want: DisplacedStalled},
		"its cancel awaits a store":  {earlier: publishing, events: []Event{storeAway, Cancel{}}, later: keepsFile, want: DisplacedStalled},
		"a newer download is named":  {events: outage, later: named(tomorrow), want: DisplacedStalled},
		"a rename has failed":        {earlier: renamed, events: outage, want: DisplacedStalled},
		"input of a script":          {earlier: gaveUp, later: newInput, want: DisplacedStalled},
		"input of a killed script":   {earlier: input(2, 0), events: []Event{crash}, later: newInput, want: DisplacedStalled},
		"input for a dead bucket":    {earlier: failedInput(10, 11, down, 0), later: newInput, want: DisplacedStalled},
		"paused upload":              {earlier: upload, events: []Event{Pause{}}, later: keepsFile, want: DisplacedPaused},
		"paused upload of a sync":    {earlier: upload, events: []Event{Pause{}}, ofSync: true, want: DisplacedPaused},
		"paused, and then a command": {events: []Event{Pause{}}, later: func(s *State) { s.Spec.ID = request.DeriveID("a", "b") }, want: DisplacedPaused},

		"running":                    {},
		"queued":                     {earlier: queued},
		"publishing":                 {earlier: publishing},
		"paused download":            {events: []Event{Pause{}}},
		"running again":              {events: []Event{cannotConnect, Granted{}, Advanced{}}},
		"running after a crash":      {events: []Event{crash, Resume{}, Granted{}, Advanced{}}},
		"taken over by a service":    {events: []Event{Recovered{Died: true}}},
		"planned, after a crash":     {earlier: func(s *State) { s.Spec.Start = tomorrow }, events: []Event{crash, Resume{}}},
		"postponed during an outage": {events: []Event{cannotConnect, Update{Start: &tomorrow}}},
		"in a queue, after a crash":  {earlier: func(s *State) { s.Spec.Group = "q" }, events: []Event{crash, Resume{}}},
		"removing its source":        {earlier: delivered, events: []Event{crash}},
		"between removals":           {earlier: betweenRemovals, events: outage},
		"an older download is named": {earlier: func(s *State) { s.SubmittedAt = tomorrow }, events: outage, later: named(tomorrow.Add(-time.Hour))},
		"file of a sync":             {events: outage, ofSync: true},
		"not overwriting":            {events: outage, later: keepsFile},
		"upload, not overwriting":    {earlier: upload, events: []Event{crash}, later: keepsFile},
		"skipping":                   {events: outage, later: func(s *State) { s.Spec.IfExists = request.IfExistsSkip }},
		"input that is running":      {earlier: input(2, 0), later: input(2, 0)},
		"input, default retries":     {earlier: input(10, 0), events: outage, later: input(2, 0)},
		"input with --retry-for":     {earlier: input(2, time.Hour), events: outage, later: input(2, 0)},
		"input, and then a file":     {earlier: gaveUp, later: keepsFile},
		"input, and then skipping":   {earlier: gaveUp, later: skippingInput},
		"input with a retry left":    {earlier: failedInput(2, 2, down, 0), later: newInput},
		"input that awaits space":    {earlier: failedInput(10, 11, errcode.StoreFull, 0), later: newInput},
		"input that is half stored":  {earlier: failedInput(10, 11, down, 10), later: newInput},
		"overwriting tomorrow":       {events: outage, later: func(s *State) { s.Spec.Start = tomorrow }},
		"not started":                {events: outage, later: func(s *State) { s.Phase = PhaseIdle }},
	} {
		r := newLongRetryRun(t, time.Hour)
		if c.earlier != nil {
			c.earlier(&r.State)
		}
		for _, ev := range c.events {
			r.apply(ev)
		}
		later := &State{Phase: PhaseQueued, Created: r.now}
		later.Spec = request.Spec{ID: "later", Destination: place.EndAt("file:///x"), IfExists: request.IfExistsOverwrite}
		if c.later != nil {
			c.later(later)
		}
		if got := r.DisplacementBy(later, !c.ofSync); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestYieldsEntirely(t *testing.T) {
	const newInput = "file:///spool/new"
	for name, c := range map[string]struct {
		change func(*State)
		want   bool
	}{
		"no retries":      {func(s *State) { s.Spec.Retries = 0 }, true},
		"default retries": {func(s *State) { s.Spec.Retries = request.DefaultRetries }, true},
		"about to start over": {func(s *State) {
			s.Phase = PhaseQueued
			s.Err = errcode.Errorf(errcode.UploadLost, "no such upload")
		}, true},

		"started over": {func(s *State) {
			s.Phase = PhaseCompleting
			s.Err = errcode.Errorf(errcode.UploadLost, "no such upload")
		}, false},
		"running":          {func(s *State) { s.Stalled = false }, false},
		"completed":        {func(s *State) { s.Phase = PhaseCompleted }, false},
		"a retry left":     {func(s *State) { s.Outages = s.Spec.Retries }, false},
		"half stored":      {func(s *State) { s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 10}) }, false},
		"began an upload":  {func(s *State) { s.Gen.Upload.ID = "upload" }, false},
		"awaits space":     {func(s *State) { s.Err = errcode.Errorf(errcode.StoreFull, "full") }, false},
		"with --retry-for": {func(s *State) { s.Spec.RetryFor = time.Hour }, false},
		"a file":           {func(s *State) { s.Spec.Outgoing.Spooled = false }, false},
		"the same input":   {func(s *State) { s.Spec.Source = place.EndAt(newInput) }, false},
		"interrupted": {func(s *State) {
			s.Phase = PhasePaused
			s.Pauses = append(s.Pauses, PauseSystemPolicy)
			s.Outages = 0
			s.Err = nil
		}, false},
	} {
		r := newLongRetryRun(t, 0)
		r.Spec.Outgoing.Spooled = true
		r.Spec.Retries = 2
		r.Stalled = true
		r.Outages = request.DefaultRetries + 1
		r.Err = errcode.Errorf(errcode.StoreUnavailable, "down")
		c.change(&r.State)
		later := &State{Phase: PhaseQueued, Created: r.now}
		later.Spec.Source = place.EndAt(newInput)
		later.Spec.Outgoing.Spooled = true
		if got := r.YieldsEntirely(later); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestInputRecordsItsLastRetryOfPublishing(t *testing.T) {
	r := newLongRetryRun(t, 0)
	r.Spec.Outgoing.Spooled = true
	r.Spec.Retries = 2
	r.Phase = PhaseCompleting
	for i, want := range []bool{false, false, true, false} {
		got := slices.ContainsFunc(r.apply(storeAway), func(e Effect) bool {
			_, ok := e.(Persist)
			return ok
		})
		if got != want {
			t.Errorf("failure %d: got persisted = %t, want %t", i+1, got, want)
		}
	}
}

func TestDisplacementByMirror(t *testing.T) {
	const dead, mirror = "http://dead/pub/v1/a.iso", "https://mirror/v1/a.iso"
	stored := func(s *State) { s.Gen.Ledger.Add(parts.Part{Number: 1, Size: 10}) }
	moves := func(s *State) { s.Spec.RemoveSource = true }
	paused := func(id string) func(*State) {
		return func(s *State) {
			s.Spec.ID = id
			s.Stalled = false
			s.Phase = PhasePaused
			s.Pauses = append(s.Pauses, PauseApplication)
		}
	}
	for name, c := range map[string]struct {
		from, to       string
		earlier, later func(*State)
		ofSync, want   bool
	}{
		"other host":             {want: true},
		"other port":             {to: "http://dead:8080/pub/v1/a.iso", want: true},
		"other protocol":         {to: "sftp://mirror/v1/a.iso", want: true},
		"signed URL":             {to: mirror + "?token=1", want: true},
		"other folder, no bytes": {to: "http://mirror/files/a.iso", want: true},
		"same folder, bytes":     {earlier: stored, want: true},
		"paused command":         {earlier: paused(request.DeriveID("a", "c")), want: true},
		"generic name":           {from: "http://dead/latest", to: "http://mirror/latest", want: true},

		"same host":           {to: "http://dead/pub/v2/a.iso"},
		"other name":          {to: "http://mirror/v1/b.iso"},
		"other folder, bytes": {to: "http://mirror/v2/a.iso", earlier: stored},
		"home pages":          {from: "http://dead/", to: "http://mirror/"},
		"named by the query":  {from: "http://dead/get.php?id=1", to: "http://mirror/get.php?id=2"},
		"local source":        {to: "file:///v1/a.iso"},
		"not stalled":         {earlier: func(s *State) { s.Stalled = false }},
		"paused by a program": {earlier: paused("mine")},
		"file of a sync":      {ofSync: true},
		"against a move":      {earlier: moves},
		"by a move":           {later: moves},
		"line of a list":      {later: func(s *State) { s.Spec.Listed = true }},
		"chosen id":           {later: func(s *State) { s.Spec.ID = "mine" }},
		"skipping":            {later: func(s *State) { s.Spec.IfExists = request.IfExistsSkip }},
		"planned":             {later: func(s *State) { s.Spec.Start = s.Created.Add(time.Hour) }},
		"not started":         {later: func(s *State) { s.Phase = PhaseIdle }},
	} {
		r := newLongRetryRun(t, time.Hour)
		r.Spec.Source = place.EndAt(cmp.Or(c.from, dead))
		r.apply(cannotConnect)
		if c.earlier != nil {
			c.earlier(&r.State)
		}
		later := &State{Phase: PhaseQueued, Created: r.now}
		later.Spec = request.Spec{ID: request.DeriveID("a", "b"), Direction: request.Download, IfExists: request.IfExistsFail}
		later.Spec.Source = place.EndAt(cmp.Or(c.to, mirror))
		if c.later != nil {
			c.later(later)
		}
		if got := r.DisplacementBy(later, !c.ofSync) != KeepsDestination; got != c.want {
			t.Errorf("%s: displaced = %t, want %t", name, got, c.want)
		}
	}
}

func TestReplacedHostIsTriedAtOnce(t *testing.T) {
	for source, want := range map[string]bool{"http://mirror/x": true, "http://origin/x?token=2": false} {
		r := newLongRetryRun(t, time.Hour)
		r.apply(cannotConnect)
		spec := r.Spec
		spec.Source = place.EndAt(source)
		r.apply(Replace{Spec: spec})
		if got := r.NotBefore.IsZero(); got != want {
			t.Errorf("%s: tried at once = %t, want %t", source, got, want)
		}
	}
}

func TestDisplacementStopsPublishing(t *testing.T) {
	r := newLongRetryRun(t, time.Hour)
	r.Spec.RemoveSource = true
	r.Phase = PhaseCompleting
	displace := Cancel{IfStalled: true, Reason: "a newer file"}
	if _, err := r.Apply(displace, Context{Now: r.now}); err == nil || r.Phase != PhaseCompleting || r.CancelWanted {
		t.Fatalf("without a stall, the transfer is %s after %v; want a refusal that changes nothing", r.Phase, err)
	}
	r.apply(storeAway)
	effects := r.apply(displace)
	if r.Phase != PhaseCanceled || r.CancelReason != displace.Reason || !slices.Contains(effects, Effect(Halt{})) {
		t.Fatalf("the transfer is %s because of %q, with the effects %v", r.Phase, r.CancelReason, effects)
	}
	if late := r.apply(Published{}); len(late) > 0 || r.StillNeeds(Complete{}) {
		t.Errorf("the canceled move continues: %v", late)
	}
}

func TestNeedsOtherDisk(t *testing.T) {
	card := func(uuid string) request.Disks {
		return request.Disks{Source: request.Disk{MountPoint: "/card", UUID: uuid}}
	}
	for phase, want := range map[Phase]bool{PhaseQueued: true, PhaseFailed: true, PhaseCompleted: false, PhaseCanceled: false} {
		s := &State{Phase: phase}
		s.Spec.SetDisks(card("a"))
		if s.NeedsOtherDisk(card("b")) != want || s.NeedsOtherDisk(card("a")) || s.NeedsOtherDisk(card("")) {
			t.Errorf("a transfer that is %s has the wrong verdict", phase)
		}
	}
}
