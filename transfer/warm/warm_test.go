package warm

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

var noon = time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)

func spec(change func(*Spec)) Spec {
	s := Spec{Name: "w", Download: request.Spec{Source: place.EndAt("https://lists.example/l"), Destination: place.EndAt("file:///srv/w"), Size: content.UnknownSize}}
	change(&s)
	return s
}

func startedState(t *testing.T, change func(*Spec)) *State {
	t.Helper()
	s, e := Normalize(spec(change))
	if e != nil {
		t.Fatalf("Normalize of the fixture's set: %v", e)
	}
	state := &State{Spec: s}
	state.beginRun(noon)
	return state
}

func TestNormalizeRefuses(t *testing.T) {
	for field, change := range map[string]func(*Spec){
		"name":  func(s *Spec) { s.Name = "a.b" },
		"every": func(s *Spec) { s.Every = time.Second },
		"cron": func(s *Spec) {
			s.Every = time.Hour
			s.Cron = "0 3 * * *"
		},
		"max_items":            func(s *Spec) { s.MaxItems = MaxItems + 1 },
		"max_bytes":            func(s *Spec) { s.MaxBytes = -1 },
		"keep":                 func(s *Spec) { s.Keep = MaxKeep + 1 },
		"manifest":             func(s *Spec) { s.List = []byte("http://h/a") },
		"download":             func(s *Spec) { s.Download.Mirrors = []place.Place{place.Of("http://h/a")} },
		"download.source":      func(s *Spec) { s.Download.Source.Place = place.Of("gopher://h/") },
		"download.destination": func(s *Spec) { s.Download.Destination.Place = place.Of("srv") },
	} {
		if _, e := Normalize(spec(change)); e == nil || e.Field != field {
			t.Errorf("Normalize: %v, want an error in the field %s", e, field)
		}
	}
	if _, e := Normalize(spec(func(s *Spec) {
		s.Keep = 25
		s.MaxItems = 1000
	})); e == nil {
		t.Error("25000 versions are accepted")
	}
}

func TestNormalizeAccepts(t *testing.T) {
	s, e := Normalize(spec(func(s *Spec) {
		s.Download.Source.Place = place.Of("s3://lists/today")
		s.Download.Destination.Place = place.Of("s3://results")
	}))
	if e != nil || s.Download.Destination.URL() != "s3://results/" || s.Download.Source.URL() != "s3://lists/today" || s.MaxItems != defaultItems || s.Keep != 1 {
		t.Errorf("Normalize = %+v, %v; want the same source, the destination s3://results/, the default MaxItems and Keep 1, nil", s, e)
	}
	if s, e = Normalize(spec(func(s *Spec) {
		s.Download.Source.Place = place.Place{}
		s.List = []byte("http://h/a")
	})); e != nil || s.Download.Source.URL() != "" {
		t.Errorf("Normalize with a given list = %+v, %v; want no source, nil", s, e)
	}
}

func TestTake(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.MaxItems = 5 })
	s.setList([]ListEntry{
		{URL: "http://h/a?sig=1"}, {URL: "http://h/b", Name: "sub/../x.iso"}, {URL: "http://h/c", Name: "/etc/"}, {URL: "http://m/a"}, {URL: "http://m/A"}, {URL: "http://h/e"},
	}, withoutQuery)
	var names []string
	for _, item := range s.Items {
		names = append(names, item.Name+string(item.Outcome))
	}
	if want := []string{"a", "sub/x.iso", "etc/c", "aFAILED", "A"}; !reflect.DeepEqual(names, want) || s.Omitted != 1 {
		t.Errorf("%q, %d left out", names, s.Omitted)
	}
	// A new signature does not change an item, but a different path does.
	s.Items[0].Versions = []Version{{Destination: "file:///srv/w/a"}}
	s.setList([]ListEntry{{URL: "http://h/a?sig=2"}, {URL: "http://h/new/a", Name: "a2"}}, withoutQuery)
	if s.Items[0].Latest() == nil || s.Items[1].Latest() != nil || s.Omitted != 0 {
		t.Errorf("after the second list the items are %+v with %d omitted, want a version only for the first and none omitted",
			s.Items, s.Omitted)
	}
	// A second item of the same name takes no versions from the first.
	for range 2 {
		s.setList([]ListEntry{{URL: "http://h/a?id=1"}, {URL: "http://h/a?id=2"}}, withoutQuery)
	}
	if s.Items[0].Latest() == nil || s.Items[1].Outcome != Failed {
		t.Errorf("with two items of one name the items are %+v, want the first to keep its version and the second FAILED", s.Items)
	}
}

func TestRequest(t *testing.T) {
	secret := []place.Header{{Name: "Authorization", Value: "sesame"}, {Name: "Accept", Value: "k"}}
	s := startedState(t, func(s *Spec) { s.Download.Server().Headers = secret })
	sum := fmt.Sprintf("%064d", 0)
	s.setList([]ListEntry{{URL: "https://lists.example/a", Checksum: "sha256:" + sum, Size: 7}, {URL: "https://cdn.example/b"}, {URL: "file:///etc/passwd", Name: "p"}, {URL: "http://h/c", Checksum: "crc:1"}}, withoutQuery)
	home, e := s.Request(&s.Items[0])
	if e != nil || home.Destination.URL() != "file:///srv/w/a" || len(home.Server().Headers) != 2 || home.SHA256 != sum || home.Size != 7 || home.CompletionGroup != s.Run || home.Labels[Label] != "w" {
		t.Errorf("Request = %+v, %v; want file:///srv/w/a with both headers, the listed checksum and size, the run's group and the set's label, nil", home, e)
	}
	if again, _ := s.Request(&s.Items[0]); !reflect.DeepEqual(home, again) {
		t.Errorf("made again it is %+v", again)
	}
	if away, e := s.Request(&s.Items[1]); e != nil || len(away.Server().Headers) != 1 || away.Server().Headers[0].Name != "Accept" {
		t.Errorf("another server gets %v, %v", away.Server().Headers, e)
	}
	for _, bad := range s.Items[2:] {
		if got, e := s.Request(&bad); e == nil {
			t.Errorf("Request for %s = %+v, nil; want an error", bad.URL, got)
		}
	}
}

func TestRequestsOfAllSchemes(t *testing.T) {
	own := place.LoginHeader("bob:secret")
	s := startedState(t, func(s *Spec) {
		s.Download.Source.Place = place.Place{}
		s.List = []byte("sent with the set")
		s.Download.Server().Headers = []place.Header{place.LoginHeader("ann:sesame"), {Name: "Accept", Value: "k"}}
	})
	s.setList([]ListEntry{{URL: "s3://bucket/a%20b"}, {URL: "file:///srv/c"}, {URL: "sftp://h/d", Headers: []place.Header{own}}}, withoutQuery)
	for i, want := range []struct {
		destination string
		headers     []place.Header
	}{{"file:///srv/w/a%2520b", nil}, {"file:///srv/w/c", nil}, {"file:///srv/w/d", []place.Header{own}}} {
		if got, e := s.Request(&s.Items[i]); e != nil || got.Destination.URL() != want.destination || !slices.Equal(got.Server().Headers, want.headers) {
			t.Errorf("%s: to %s with %v, %v", s.Items[i].URL, got.Destination.URL(), got.Server().Headers, e)
		}
	}
}

func TestVersions(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.Keep = 2 })
	s.setList([]ListEntry{{URL: "http://h/a", Name: "sub/a"}}, withoutQuery)
	for range 3 {
		request, e := s.Request(&s.Items[0])
		if e != nil {
			t.Fatalf("Request: %v, want no error", e)
		}
		s.addVersion(&s.Items[0], Version{Destination: request.Destination.URL()})
		s.endRun(noon)
		s.beginRun(noon) // in the same second
	}
	if want := []string{"file:///srv/w/sub/20260102-120000-a"}; !reflect.DeepEqual(s.Obsolete, want) || s.Items[0].Latest().Destination != "file:///srv/w/sub/20260102-120002-a" {
		t.Errorf("dropped %q, kept %+v", s.Obsolete, s.Items[0].Versions)
	}
}

func TestBound(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.MaxBytes = 10 })
	s.setList([]ListEntry{{URL: "http://h/a"}, {URL: "http://h/b"}, {URL: "http://h/c"}, {URL: "http://h/d"}}, withoutQuery)
	s.Items[0].Outcome = Unchanged
	s.Items[0].Versions = []Version{{Size: 6}}
	s.applyMaxBytes(map[int]int64{1: 5, 2: content.UnknownSize, 3: 4}, nil)
	for i, want := range []Outcome{Unchanged, Skipped, "", ""} {
		if got := s.Items[i].Outcome; got != want {
			t.Errorf("item %d is %q, not %q", i, got, want)
		}
	}
}

func withoutQuery(url string) string { return strings.Split(url, "?")[0] }

func TestAdmittedDownloadsCountFirst(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.MaxBytes = 10 })
	s.setList([]ListEntry{{URL: "http://h/late"}, {URL: "http://h/early"}}, withoutQuery)
	s.applyMaxBytes(map[int]int64{0: 5}, map[int]int64{1: 6})
	if s.Items[0].Outcome != Skipped || s.Items[1].Outcome != "" {
		t.Errorf("after applyMaxBytes the items are %+v, want late skipped and early without an outcome", s.Items)
	}
}

func TestNextRunTakesOverDownloads(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.Every = time.Minute })
	s.setList([]ListEntry{{URL: "http://h/same?sig=1"}, {URL: "http://h/changed"}, {URL: "http://h/gone"}, {URL: "http://h/uncreated"}}, withoutQuery)
	for i := range s.Items {
		s.Items[i].Transfer = s.Items[i].Name
	}
	s.recoverRun([]string{"uncreated"})
	s.beginRun(s.Next)
	unwanted := s.setList([]ListEntry{{URL: "http://h/same?sig=2"}, {URL: "http://h/changed", Checksum: "md5:0"}, {URL: "http://h/uncreated"}}, withoutQuery)
	if !slices.Equal(unwanted, []string{"changed", "gone"}) || !slices.Equal(s.pending(), []string{"same"}) || !s.Next.Equal(noon.Add(2*time.Minute)) {
		t.Errorf("unwanted %q, pending %q, next run at %v", unwanted, s.pending(), s.Next)
	}
}

// Retrying the removal of an old version must not remove a new version of the same name.
func TestReusedNameIsNotObsolete(t *testing.T) {
	s := startedState(t, func(*Spec) {})
	s.Obsolete = []string{"file:///srv/w/a", "file:///srv/w/20260101-000000-a"}
	s.setList([]ListEntry{{URL: "http://h/a"}}, withoutQuery)
	if !slices.Equal(s.Obsolete, []string{"file:///srv/w/20260101-000000-a"}) {
		t.Errorf("after the name is listed again Obsolete = %q, want only the dated version", s.Obsolete)
	}
}

func TestAbandonedRunIsNotRepeatedAtOnce(t *testing.T) {
	s := startedState(t, func(s *Spec) { s.Every = time.Minute })
	now := noon.Add(time.Hour)
	s.abandonRun(errcode.Invalid(errcode.TooLarge, "", "too large"), now)
	if s.Running || !s.Next.After(now) {
		t.Errorf("running %v, next run at %v", s.Running, s.Next)
	}
}
