package syncs_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"godwit/syncs"
	"godwit/syncs/plan"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// identityFields has a change for each field that makes different work.
var identityFields = map[string]func(*plan.Spec){
	"Template.Source":      func(s *plan.Spec) { s.Template.Source = place.EndAt("sftp://a.test/other/") },
	"Template.Destination": func(s *plan.Spec) { s.Template.Destination = place.EndAt("s3://bucket/other/") },
	"Template.Site":        func(s *plan.Spec) { s.Template.Site = "http://127.0.0.1:2" },
	"Filter.Include":       func(s *plan.Spec) { s.Filter.Include = []string{"a"} },
	"Filter.Exclude":       func(s *plan.Spec) { s.Filter.Exclude = []string{"a"} },
	"Filter.Files":         func(s *plan.Spec) { s.Filter.Files = []string{"a"} },
	"Filter.MinSize":       func(s *plan.Spec) { s.Filter.MinSize = 1 },
	"Filter.MaxSize":       func(s *plan.Spec) { s.Filter.MaxSize = 1 },
	"Filter.MinAge":        func(s *plan.Spec) { s.Filter.MinAge = 1 },
	"Filter.MaxAge":        func(s *plan.Spec) { s.Filter.MaxAge = 1 },
	"Links":                func(s *plan.Spec) { s.Links = plan.LinksFollow },
	"Options.RemoveSource": func(s *plan.Spec) { s.RemoveSource = true },
	"Options.DoneFile":     func(s *plan.Spec) { s.DoneFile = "_SUCCESS" },
}

// optionFields has the other fields, by the struct that contains them.
var optionFields = map[string]string{
	"": `Name Compare IfExists Delete MaxDelete BackupDir EmptyDirs Perms StableFor DryRun Checksums LongList Every Cron ExpectEvery Task
		Notifications Binding Submission KeepsFailures`,
	"Options.": `KeepRuns Update BackupSuffix DeleteExcluded IgnoreErrors SkipArchived SortFirst AnyIndex ArchiveDir
		RemoveSourceDirs Outbox`,
	"Template.": `ID Direction Mirrors Method Body ContinueFrom Previous CredentialsHash SHA256 Declared WantSHA256 RemoteTime RandomAccess
		NoShare IgnoreSize NoMetadata RemoveSource ReplaceETag OfMove ParentDelayed ParentScheduled Stream ObjectHeaders Size IfExists Priority Cost PartSize
		Connections RateLimit RateSchedule TotalRate TotalRateKey Start WhileAttached Retries RetryFor Recoverable Labels Group
		CompletionGroup Resolver MaxSize MaxTime Listed ListID AttentionTTL BodySource BodyPin Notifications Webhook Outgoing Traceparent CreatedBy
		CreatedByUser SourceMount DestinationMount SourceUUID DestinationUUID NameLater KeepOtherURL ReplaceOtherURL ListedSize KeepIdentical WindowSize
		StableFor Recheck IfNewer Updates ListRun`,
}

func singleRun(changes ...func(*plan.Spec)) *plan.Spec {
	spec := between("sftp://a.test/from/", "s3://bucket/to/")
	spec.Template.Site = "http://127.0.0.1:1"
	for _, change := range changes {
		change(&spec)
	}
	return &spec
}

func derivedName(s *plan.Spec) string { return syncs.NameFor(s, "cp", nil, false) }

// setAnything gives a field another value than zero, if it has a simple type.
func setAnything(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Int, reflect.Int64:
		v.SetInt(1)
	case reflect.String:
		v.SetString("x")
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	}
}

func TestEveryFieldIsIdentityOrOption(t *testing.T) {
	names := map[string]string{derivedName(singleRun()): "no field"}
	for prefix, part := range map[string]func(*plan.Spec) any{
		"":          func(s *plan.Spec) any { return s },
		"Options.":  func(s *plan.Spec) any { return &s.Options },
		"Filter.":   func(s *plan.Spec) any { return &s.Filter },
		"Template.": func(s *plan.Spec) any { return &s.Template },
	} {
		for _, field := range reflect.VisibleFields(reflect.TypeOf(part(singleRun())).Elem()) {
			path := prefix + field.Name
			switch change := identityFields[path]; {
			case len(field.Index) > 1, path == "Options", path == "Filter", path == "Template":
			case change != nil:
				name := derivedName(singleRun(change))
				if other, taken := names[name]; taken {
					t.Errorf("a change of %s gives the name %s, as does a change of %s; want another name", path, name, other)
				}
				names[name] = path
			case slices.Contains(strings.Fields(optionFields[prefix]), field.Name):
				spec := singleRun()
				setAnything(reflect.ValueOf(part(spec)).Elem().FieldByIndex(field.Index))
				if got, want := derivedName(spec), derivedName(singleRun()); got != want {
					t.Errorf("a change of the option %s gives the name %s, want %s", path, got, want)
				}
			default:
				t.Errorf("%s is in neither identityFields nor optionFields; if it changes which files go where, add it to Spec.identity", path)
			}
		}
	}
}

func TestNameDependsOnServerAndUser(t *testing.T) {
	login := func(base64 string) func(*plan.Spec) {
		return func(s *plan.Spec) {
			s.Template.Source.Headers = []place.Header{{Name: "Authorization", Value: "Basic " + base64}}
		}
	}
	ann := login("YW5uOjE=")
	for what, tc := range map[string]struct {
		change func(*plan.Spec)
		same   bool
	}{
		"password": {login("YW5uOjI="), true},
		"region":   {func(s *plan.Spec) { s.Template.Site += "?region=eu" }, true},
		"user":     {login("Ym9iOjE="), false},
		"endpoint": {func(s *plan.Spec) { s.Template.Destination.Account.S3.Endpoint = "http://127.0.0.1:3" }, false},
		"remote":   {func(s *plan.Spec) { s.Template.Destination.Account.Remote = "r" }, false},
	} {
		if same := derivedName(singleRun(ann)) == derivedName(singleRun(ann, tc.change)); same != tc.same {
			t.Errorf("with another %s the name is the same: %t, want %t", what, same, tc.same)
		}
	}
}

func TestNameFor(t *testing.T) {
	const earlier = "cp-0123456789abcdef"
	excludes := identityFields["Filter.Exclude"]
	detached := func(s *plan.Spec) { s.Template.Labels = map[string]string{syncs.DetachedLabel: "true"} }
	running := func(changes ...func(*plan.Spec)) *syncs.State {
		state := &syncs.State{Spec: *singleRun(changes...), Runs: []syncs.Run{{Status: syncs.StatusRunning}}}
		state.Spec.Name = earlier
		return state
	}
	interrupted := func(changes ...func(*plan.Spec)) *syncs.State {
		state := running(changes...)
		state.Interrupted = true
		return state
	}
	for what, tc := range map[string]struct {
		known           *syncs.State
		onDemand, taken bool
	}{
		"the same work":                        {running(), false, true},
		"another selection":                    {running(excludes), true, false},
		"an interrupted command":               {interrupted(excludes), true, true},
		"a paused run on a service":            {interrupted(excludes), false, false},
		"interrupted detached work":            {interrupted(excludes, detached), true, false},
		"an interrupted copy of other files":   {interrupted(identityFields["Filter.Include"]), true, false},
		"an interrupted copy to another store": {interrupted(identityFields["Template.Site"]), true, false},
	} {
		want := derivedName(singleRun())
		if tc.taken {
			want = earlier
		}
		if got := syncs.NameFor(singleRun(), "cp", []*syncs.State{tc.known}, tc.onDemand); got != want {
			t.Errorf("beside %s the name is %s, want %s", what, got, want)
		}
	}

	successor := running(excludes)
	successor.Spec.Name = derivedName(singleRun())
	if got := syncs.NameFor(singleRun(), "cp", []*syncs.State{successor}, true); got == successor.Spec.Name {
		t.Errorf("the name is %s, which other work has taken over; want another name", got)
	}
}

func TestCommandDoesNotCancelAnother(t *testing.T) {
	for what, change := range map[string]func(*plan.Spec){
		"selection": identityFields["Filter.MinSize"],
		"policy":    func(s *plan.Spec) { s.IfExists = request.IfExistsSkip },
	} {
		w := newSimulation(t, page{copies: 1})
		first := settings()
		first.Name = "sync-0123456789abcdef"
		w.sync.Name = first.Name
		w.start(first)
		second := first
		change(&second)
		create := syncs.Create{Spec: &second, Replace: true, Run: true}
		if err := w.apply(create); err == nil || err.Code != errcode.IDConflict {
			t.Errorf("a command with another %s got %v during a run, want id.conflict", what, err)
		}
		w.apply(syncs.Pause{})
		if err := w.apply(create); err != nil {
			t.Errorf("a command with another %s got %v during a pause, want no error", what, err)
		}
	}
}
