package completion

import (
	"maps"
	"strings"
	"testing"
	"time"

	"godwit/transfer/errcode"
	"godwit/transfer/request"
	"godwit/transfer/task"
)

var now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestNormalize(t *testing.T) {
	submit := func(group string) func(*Spec) {
		return func(s *Spec) {
			s.Task = &task.Spec{Kind: task.Submit, Template: &request.Spec{CompletionGroup: group}}
		}
	}
	for name, tc := range map[string]struct {
		change func(*Spec)
		code   errcode.Code
		field  string
	}{
		"plain":          {func(*Spec) {}, "", ""},
		"no id":          {func(s *Spec) { s.ID = "" }, errcode.ID, "id"},
		"dot in the id":  {func(s *Spec) { s.ID = "a.b" }, errcode.ID, "id"},
		"hyphen before":  {func(s *Spec) { s.ID = "-a" }, errcode.ID, "id"},
		"longest id":     {func(s *Spec) { s.ID = strings.Repeat("a", 128) }, "", ""},
		"id too long":    {func(s *Spec) { s.ID = strings.Repeat("a", 129) }, errcode.ID, "id"},
		"unknown policy": {func(s *Spec) { s.Policy = "SOME" }, errcode.Policy, "policy"},
		"quorum": {func(s *Spec) {
			s.Policy = Quorum
			s.Quorum = 1
		}, "", ""},
		"greatest quorum": {func(s *Spec) {
			s.Policy = Quorum
			s.Quorum = MaxMembers
		}, "", ""},
		"quorum too great": {func(s *Spec) {
			s.Policy = Quorum
			s.Quorum = MaxMembers + 1
		}, errcode.Policy, "quorum"},
		"no quorum": {func(s *Spec) { s.Policy = Quorum }, errcode.Policy, "quorum"},
		"negative quorum": {func(s *Spec) {
			s.Policy = Quorum
			s.Quorum = -1
		}, errcode.Policy, "quorum"},
		"quorum for nothing":  {func(s *Spec) { s.Quorum = 1 }, errcode.Policy, "quorum"},
		"deadline":            {func(s *Spec) { s.Deadline = now.Add(1) }, "", ""},
		"deadline now":        {func(s *Spec) { s.Deadline = now }, errcode.Duration, "deadline"},
		"least auto enable":   {func(s *Spec) { s.AutoEnableAfter = time.Second }, "", ""},
		"most auto enable":    {func(s *Spec) { s.AutoEnableAfter = 720 * time.Hour }, "", ""},
		"too soon":            {func(s *Spec) { s.AutoEnableAfter = time.Second - 1 }, errcode.Duration, "auto_enable_after"},
		"too late":            {func(s *Spec) { s.AutoEnableAfter = 720*time.Hour + 1 }, errcode.Duration, "auto_enable_after"},
		"negative":            {func(s *Spec) { s.AutoEnableAfter = -time.Hour }, errcode.Duration, "auto_enable_after"},
		"label":               {func(s *Spec) { s.Labels = map[string]string{"a b": ""} }, errcode.Label, "labels"},
		"notification":        {func(s *Spec) { s.Notifications = []request.Notification{{}} }, errcode.Channel, "notifications.channel"},
		"submits elsewhere":   {submit("h"), "", ""},
		"submits into itself": {submit("g"), errcode.Members, "submit"},
		"by a variable":       {submit("{group}"), errcode.Members, "submit"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := Spec{ID: "g"}
			tc.change(&spec)
			got, err := Normalize(spec, now)
			if tc.code != "" {
				if err == nil || err.Code != tc.code || err.Field != tc.field {
					t.Fatalf("Normalize: %v, want %s in the field %q", err, tc.code, tc.field)
				}
				return
			}
			if err != nil || got.Policy == "" {
				t.Fatalf("Normalize = %+v, %v; want a spec with a policy, nil", got, err)
			}
		})
	}
}

func TestNormalizeMakesEqualOnesEqual(t *testing.T) {
	zone := time.FixedZone("", 3600)
	spec := Spec{ID: "g", Deadline: now.Add(time.Hour).In(zone), Labels: map[string]string{"a": "b"}}
	got, err := Normalize(spec, now)
	if err != nil || got.Policy != AllFinished || got.Deadline != now.Add(time.Hour) {
		t.Fatalf("Normalize = %+v, %v; want the policy %s and the deadline %v, nil", got, err, AllFinished, now.Add(time.Hour))
	}
	got.Labels["a"] = "c"
	if !maps.Equal(spec.Labels, map[string]string{"a": "b"}) {
		t.Fatal("the argument was changed")
	}
}

// Derived ids are valid, and different for different ids.
func TestDerivedIDs(t *testing.T) {
	seen := map[string]string{}
	for _, n := range []int{1, 80, 110, 119, 120, 121, 122, 123, 124, 127, 128} {
		for _, end := range []string{"a", "b"} {
			group := strings.Repeat("a", n-1) + end
			ids := []string{
				TaskID(group, ""), notificationID(group, "", 0), notificationID(group, "", 7),
				TaskID(group, "1"), TaskID(group, "2"), notificationID(group, "2", 0),
			}
			spec := Spec{ID: group}
			for range 30 {
				retry := RetryID(spec)
				spec.Parent = spec.ID
				spec.ID = retry
				ids = append(ids, spec.ID)
			}
			if !strings.HasSuffix(spec.ID, "-r30") {
				t.Errorf("the 30th retry of %s is %s", group, spec.ID)
			}
			for _, id := range ids {
				if err := checkID(id); err != nil {
					t.Errorf("checkID of the derived id %q: %v, want no error", id, err)
				}
				if other := seen[id]; other != "" {
					t.Errorf("%s and %s both have %s", group, other, id)
				}
				seen[id] = group
			}
		}
	}
	long := TaskID(strings.Repeat("a", 128), "")
	if TaskID(strings.TrimPrefix(long, "task_"), "") == long {
		t.Error("a group can be named so that it takes the task of another")
	}
}
