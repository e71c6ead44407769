package upgrade

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	clusterpb "godwit/protos/godwit/cluster/v1"
	recordpb "godwit/protos/godwit/record/v1"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs"
	"godwit/transfer"
	"godwit/transfer/completion"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
	"godwit/transfer/task"
	"godwit/transfer/warm"
)

var (
	noon    = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	morning = noon.Add(-3 * time.Hour)
)

func TestTransfer(t *testing.T) {
	type state = transfer.State
	modified := func(s *state) { s.Gen.Validator.LastModified = "Fri, 02 Jan 2026 09:00:00 GMT" }
	for name, tc := range map[string]struct{ stored, added func(*state) }{
		"current":       {stored: modified},
		"no queue time": {func(s *state) { s.Queued = time.Time{} }, func(s *state) { s.Queued = noon }},
		"outage":        {func(s *state) { s.Outages = 1 }, func(s *state) { s.Delayed = true }},
		"outage before the user's retry": {stored: func(s *state) {
			s.Outages = 1
			s.SubmittedAt = noon
		}},
		"ended after an outage": {stored: func(s *state) {
			s.Outages = 1
			s.Phase = transfer.PhaseCompleted
		}},
		"name that must be free": {func(s *state) {
			s.Spec.ReplaceETag = "-"
			s.Spec.IfExists = request.IfExistsOverwrite
		}, func(s *state) {
			s.Spec.ReplaceETag = ""
			s.Spec.IfExists = request.IfExistsFail
		}},
		"version to replace": {stored: func(s *state) { s.Spec.ReplaceETag = "v1" }},
		"remote time without metadata": {func(s *state) {
			modified(s)
			s.Spec.RemoteTime = true
		}, func(s *state) { s.Gen.Metadata.ModTime = morning }},
		"remote time with metadata": {stored: func(s *state) {
			modified(s)
			s.Spec.RemoteTime = true
			s.Gen.Metadata.ModTime = noon
		}},
	} {
		got := state{Phase: transfer.PhaseRunning, Queued: morning, Updated: noon}
		tc.stored(&got)
		want := got
		if tc.added != nil {
			tc.added(&want)
		}
		Transfer(&got)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestMatchUpload(t *testing.T) {
	form := func(headers ...place.Header) (o request.Outgoing) {
		o.Form.Parts = []request.FormPart{{Name: "photo", Source: place.Of("file:///a"), Headers: headers}}
		return o
	}
	for name, tc := range map[string]struct {
		repeated, stored request.Outgoing
		same             bool
	}{
		"default type":     {form(place.Header{Name: "Content-Type", Value: request.BinaryType}), form(), true},
		"other type":       {form(place.Header{Name: "Content-Type", Value: "image/png"}), form(), false},
		"no stored name":   {request.Outgoing{Name: "a"}, request.Outgoing{}, true},
		"no repeated name": {request.Outgoing{}, request.Outgoing{Name: "a"}, false},
		"other name":       {request.Outgoing{Name: "b"}, request.Outgoing{Name: "a"}, false},
	} {
		if a, b := MatchUpload(tc.repeated, tc.stored); reflect.DeepEqual(a, b) != tc.same {
			t.Errorf("%s: got %+v and %+v, want the same: %t", name, a, b, tc.same)
		}
	}
}

func TestWrittenByCommand(t *testing.T) {
	for _, tc := range []struct {
		role           recordpb.Owner_Role
		writer, reader string
		careful, want  bool
	}{
		{recordpb.Owner_COMMAND, "local", "local", false, true},
		{recordpb.Owner_SERVICE, "local", "n1", true, false},
		{recordpb.Owner_ROLE_UNSPECIFIED, "n2", "n1", true, false},
		{recordpb.Owner_ROLE_UNSPECIFIED, "local", "n1", false, true},
		{recordpb.Owner_ROLE_UNSPECIFIED, "local", "local", false, false},
		{recordpb.Owner_ROLE_UNSPECIFIED, "local", "local", true, true},
	} {
		if got := WrittenByCommand(&recordpb.Owner{Node: tc.writer, Role: tc.role}, tc.reader, tc.careful); got != tc.want {
			t.Errorf("%+v: got %t", tc, got)
		}
	}
}

// listMarkers returns one marker at a time.
func listMarkers(after string) ([]string, error) {
	for _, key := range []string{"members/g/a", "members/g/b"} {
		if key > after {
			return []string{key}, nil
		}
	}
	return nil, nil
}

func TestMembers(t *testing.T) {
	open := string(completion.PhaseOpen)
	for name, tc := range map[string]struct {
		stored *recordpb.CompletionGroup
		want   []string
	}{
		"markers":    {&recordpb.CompletionGroup{Phase: open}, []string{"a", "b"}},
		"listed":     {&recordpb.CompletionGroup{Phase: open, SealedMembers: true, Members: []string{"c"}}, []string{"c"}},
		"no members": {&recordpb.CompletionGroup{Phase: open, SealedMembers: true}, nil},
		"ended":      {&recordpb.CompletionGroup{Phase: string(completion.PhaseFailed)}, nil},
	} {
		body, _ := proto.Marshal(tc.stored)
		for range 2 { // the second time must add nothing
			var err error
			body, err = Members(body, 1, listMarkers)
			got := &recordpb.CompletionGroup{}
			if err := errors.Join(err, proto.Unmarshal(body, got)); err != nil || !slices.Equal(got.GetMembers(), tc.want) {
				t.Errorf("%s: members %q, %v; want %q", name, got.GetMembers(), err, tc.want)
			}
		}
	}
	body, _ := proto.Marshal(&recordpb.CompletionGroup{Phase: open})
	down := errors.New("store is down")
	if _, err := Members(body, 1, func(string) ([]string, error) { return nil, down }); !errors.Is(err, down) {
		t.Errorf("a failed listing returned %v", err)
	}
}

func FuzzCompletionGroup(f *testing.F) {
	seed, _ := proto.Marshal(&recordpb.CompletionGroup{Phase: string(completion.PhaseDone), Members: []string{"a"}, Unsuccessful: []uint32{7}})
	f.Add(seed)
	f.Fuzz(func(t *testing.T, stored []byte) {
		body, err := Members(stored, 1, listMarkers)
		if err != nil {
			t.Fatal(err)
		}
		if b := (&recordpb.CompletionGroup{}); proto.Unmarshal(body, b) == nil {
			MemberPhases(b)
		}
	})
}

func TestMemberPhases(t *testing.T) {
	for name, tc := range map[string]struct {
		phase            completion.Phase
		failed, canceled int32
		stored, want     []byte
	}{
		"stored":       {completion.PhaseDone, 1, 1, []byte{1, 3, 2}, []byte{1, 3, 2}},
		"undecided":    {completion.PhaseEnabled, 2, 0, nil, nil},
		"failed":       {completion.PhaseDone, 2, 0, nil, []byte{1, 2, 2}},
		"canceled":     {completion.PhaseDone, 0, 2, nil, []byte{1, 3, 3}},
		"both":         {completion.PhaseDone, 1, 1, nil, []byte{1, 2, 2}},
		"early quorum": {completion.PhaseDone, 1, 0, nil, []byte{1, 0, 0}},
	} {
		got := MemberPhases(&recordpb.CompletionGroup{
			Phase: string(tc.phase), Failed: tc.failed, Canceled: tc.canceled, MemberPhases: tc.stored,
			Members: []string{"a", "b", "c"}, Unsuccessful: []uint32{1, 2},
		})
		if !bytes.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}

func TestSync(t *testing.T) {
	type state = syncs.State
	feed := func(s *state) {
		s.Spec.Outbox = true
		s.Spec.Task = &task.Spec{}
	}
	for name, tc := range map[string]struct {
		body          *recordpb.Sync
		stored, added func(*state)
	}{
		"mirror with a task":          {stored: func(s *state) { s.Spec.Task = &task.Spec{} }},
		"queued run without a number": {stored: func(s *state) { s.Queued = true }, added: func(s *state) { s.QueuedRun = 4 }},
		"queued run": {stored: func(s *state) {
			s.Queued = true
			s.QueuedRun = 7
		}},
		"feed without events": {stored: feed, added: func(s *state) {
			s.OpenEvents = []syncs.EventSeries{{First: "k1", Part: 1}, {First: "k2", Part: 1}}
		}},
		"feed whose events were delivered": {body: &recordpb.Sync{OpenEvents: &recordpb.SyncOpenEvents{}}, stored: feed},
		"outage without a submission": {stored: func(s *state) { s.Outage.Since = noon }, added: func(s *state) {
			s.Submission.Time = morning
			s.Submission.Delayed = true
			s.Submission.Resumed = true
			s.Submission.FirstRun = 3
		}},
		"outage": {stored: func(s *state) {
			s.Outage.Since = noon
			s.Submission.Time = noon
		}},
		"files that were not restored": {
			body:   &recordpb.Sync{Runs: []*recordpb.SyncRun{{Cursor: &recordpb.SyncCursor{TakenAway: 2}}}},
			stored: func(*state) {},
			added: func(s *state) {
				s.Inherited.Warning = errcode.Errorf(errcode.DestChanged, "did not restore 2 files removed from the destination; run the command again")
			},
		},
	} {
		got := state{Updated: noon, Runs: []syncs.Run{
			{Number: 3, Status: syncs.StatusRunning, Started: morning},
			{Number: 2, Status: syncs.StatusSucceeded, TaskID: "k2"},
			{Number: 1, Status: syncs.StatusSucceeded, TaskID: "k1"},
		}}
		tc.stored(&got)
		want := got
		if tc.added != nil {
			tc.added(&want)
		}
		Sync(&got, tc.body)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestMayDeliverOnce(t *testing.T) {
	for body, want := range map[*recordpb.Sync]bool{
		{}:                                       false,
		{MinFormat: 14}:                          false,
		{MinFormat: 11}:                          true,
		{OpenEvents: &recordpb.SyncOpenEvents{}}: true,
	} {
		if got := MayDeliverOnce(body); got != want {
			t.Errorf("%v: got %t, want %t", body, got, want)
		}
	}
}

func TestSyncName(t *testing.T) {
	for _, tc := range []struct{ source, url, want string }{
		{"/a", "file:///a", "mv-1a422feb3fd6ab49"},
		{"/a/.", "file:///a/.", "mv-1a422feb3fd6ab49"},
		{"file:///a/.", "file:///a/.", "mv-a97076f9cf31c789"},
	} {
		sync := &pb.Sync{Template: &pb.Transfer{Source: &pb.Endpoint{Url: tc.url}, Destination: &pb.Endpoint{Url: "file:///b"}}}
		if got := SyncName("mv", tc.source, sync); got != tc.want {
			t.Errorf("from %s: got %s, want %s", tc.source, got, tc.want)
		}
	}
}

func TestWarmSet(t *testing.T) {
	for name, tc := range map[string]struct {
		running    bool
		next, want time.Time
	}{
		"running, not scheduled": {true, time.Time{}, noon.Add(time.Hour)},
		"running since its time": {true, noon, noon.Add(time.Hour)},
		"running and scheduled":  {true, noon.Add(time.Minute), noon.Add(time.Minute)},
		"due":                    {false, noon, noon},
	} {
		s := warm.State{Spec: warm.Spec{Every: time.Hour}, Started: noon, Running: tc.running, Next: tc.next}
		WarmSet(&s)
		if !s.Next.Equal(tc.want) {
			t.Errorf("%s: next run at %v, want %v", name, s.Next, tc.want)
		}
	}
	versions := []warm.Version{{Time: morning}, {Time: morning}}
	versions[1].Validator.Date = noon
	WarmSet(&warm.State{Items: []warm.Item{{Versions: versions}}})
	a := versions[0].Validator.Date
	b := versions[1].Validator.Date
	if !a.Equal(morning) || !b.Equal(noon) {
		t.Errorf("the dates are %v and %v, want %v and %v", a, b, morning, noon)
	}
}

func TestMemberFormat(t *testing.T) {
	for version, want := range map[string]uint32{"0.8.0": 13, "0.9.0+devel": 13, "0.10.0": 14, "0.10.8": 14, "embedded": 14} {
		if got := MemberFormat(14, version); got != want {
			t.Errorf("version %s: got %d, want %d", version, got, want)
		}
	}
}

func TestPauses(t *testing.T) {
	type pauses = map[string]*timestamppb.Timestamp
	until := timestamppb.New(noon)
	for name, tc := range map[string]struct {
		sent hostMessage
		want pauses
	}{
		"current":   {&clusterpb.HostLease{LoginsBusyUntil: pauses{"": until}}, pauses{"": until}},
		"own field": {&clusterpb.HostDemand{BusyUntil: until, LoginsBusyUntil: pauses{"a": until}}, pauses{"": until, "a": until}},
		"none":      {&clusterpb.HostLease{}, nil},
	} {
		if got := Pauses(tc.sent); !maps.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
