package request

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func goodSpec() Spec {
	return Spec{
		ID: "a", Source: place.EndAt("http://h/x"), Destination: place.EndAt("file:///d/x"), Size: content.UnknownSize, Retries: DefaultRetries,
	}
}

func TestNormalizeFillsDefaults(t *testing.T) {
	in := goodSpec()
	in.Source.Place = place.Of("HTTP://H:80")
	in.Mirrors = []place.Place{place.Of("https://M:443/x#y")}
	in.Server().Headers = []place.Header{{Name: "x-token", Value: " \tv "}}
	in.SHA256 = "sha256:" + strings.Repeat("AB", 32)
	in.Recoverable = []int{503, 401, 503}
	before := in
	got, err := Normalize(in)
	if err != nil {
		t.Fatal(err)
	}
	want := goodSpec()
	want.Direction = Download
	want.Method = "GET"
	want.IfExists = IfExistsFail
	want.Priority = PriorityDefault
	want.Cost = CostDefault
	want.Source.Place = place.Of("http://h/")
	want.Mirrors = []place.Place{place.Of("https://m/x")}
	want.Server().Headers = []place.Header{{Name: "X-Token", Value: "v"}}
	want.SHA256 = strings.Repeat("ab", 32)
	want.Recoverable = []int{401, 503}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got  %+v\nwant %+v", got, want)
	}
	if !reflect.DeepEqual(in, before) || in.Mirrors[0].URL() != "https://M:443/x#y" || in.Server().Headers[0].Name != "x-token" || in.Recoverable[0] != 503 {
		t.Fatalf("the argument was changed: %+v", in)
	}
	if again, err := Normalize(got); err != nil || !reflect.DeepEqual(again, got) {
		t.Fatalf("the canonical form is not stable: %+v (%v)", again, err)
	}
}

func TestNormalizeUpload(t *testing.T) {
	in := goodSpec()
	in.Direction = Upload
	in.Source.Place = place.Of("file:///d//x")
	in.Destination.Place = place.Of("HTTP://h:80/x")
	got, err := Normalize(in)
	if err != nil || got.Source.URL() != "file:///d/x" || got.Destination.URL() != "http://h/x" || got.Method != "PUT" {
		t.Fatalf("Normalize = %+v, %v; want a PUT of file:///d/x to http://h/x, nil", got, err)
	}
}

func repeatHeaders(n int) []place.Header {
	var out []place.Header
	for i := range n {
		out = append(out, place.Header{Name: fmt.Sprintf("X-%d", i), Value: "v"})
	}
	return out
}

func labels(n int) map[string]string {
	out := map[string]string{}
	for i := range n {
		out[fmt.Sprintf("k%d", i)] = "v"
	}
	return out
}

const canary = "S3CR3T"

func TestNormalizeRefuses(t *testing.T) {
	for _, tc := range []struct {
		change func(*Spec)
		field  string
		code   errcode.Code
	}{
		{func(s *Spec) { s.Source.Place = place.Place{} }, "source", errcode.URLEmpty},
		{func(s *Spec) { s.Mirrors = []place.Place{place.Of("http://u:" + canary + "@h/")} }, "mirrors", errcode.URLUserinfo},
		{func(s *Spec) { s.Mirrors = slices.Repeat([]place.Place{place.Of("http://h/")}, MaxMirrors+1) }, "mirrors", errcode.URLInvalid},
		{func(s *Spec) {
			s.Mirrors = slices.Repeat([]place.Place{place.Of("http://h/" + strings.Repeat("a", 8000))}, 17)
		}, "mirrors", errcode.URLInvalid},
		{func(s *Spec) {
			s.RateLimit = 1 << 20
			s.RateSchedule = "08:00,1M"
		}, "rate_limit", errcode.Rate},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X", Value: canary + "\r\nY: z"}} }, "headers", errcode.HeaderValue},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X", Value: canary + "\x00"}} }, "headers", errcode.HeaderValue},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X", Value: canary + "\xff"}} }, "headers", errcode.HeaderValue},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X Y", Value: canary}} }, "headers", errcode.HeaderName},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X:Y", Value: canary}} }, "headers", errcode.HeaderName},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "", Value: canary}} }, "headers", errcode.HeaderName},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "Ü", Value: canary}} }, "headers", errcode.HeaderName},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: strings.Repeat("x", 300), Value: canary}} }, "headers", errcode.HeaderName},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "proxy-\x1b[31m", Value: canary}} }, "headers", errcode.HeaderResrvd},
		{func(s *Spec) { s.Server().Headers = repeatHeaders(101) }, "headers", errcode.HeaderCount},
		{func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X", Value: strings.Repeat("v", 16<<10)}} }, "headers", errcode.HeaderValue},
		{func(s *Spec) {
			s.Server().Headers = []place.Header{{Name: "Authorization", Value: canary}, {Name: "authorization", Value: canary}}
		}, "headers", errcode.HeaderCount},
		{func(s *Spec) {
			s.Server().Headers = repeatHeaders(9)
			for i := range s.Server().Headers {
				s.Server().Headers[i].Value = strings.Repeat("v", 8<<10)
			}
		}, "headers", errcode.HeaderCount},
		{func(s *Spec) { s.Size = -2 }, "size", errcode.SizeInvalid},
		{func(s *Spec) { s.PartSize = 1 }, "part_size", errcode.PartSize},
		{func(s *Spec) { s.PartSize = -1 }, "part_size", errcode.PartSize},
		{func(s *Spec) {
			s.PartSize = 5<<20 - 1
			s.Destination.Place = place.Of("s3://bucket/k")
		}, "part_size", errcode.PartSize},
		{func(s *Spec) { s.PartSize = 5<<30 + 1 }, "part_size", errcode.PartSize},
		{func(s *Spec) { s.Connections = -1 }, "connections", errcode.Connections},
		{func(s *Spec) { s.Connections = 65 }, "connections", errcode.Connections},
		{func(s *Spec) { s.RateLimit = -1 }, "rate_limit", errcode.Rate},
		{func(s *Spec) { s.RateLimit = 1 }, "rate_limit", errcode.Rate},
		{func(s *Spec) { s.Retries = -1 }, "retries", errcode.Retries},
		{func(s *Spec) { s.Retries = 1001 }, "retries", errcode.Retries},
		{func(s *Spec) { s.SHA256 = "abc" }, "checksum", errcode.Checksum},
		{func(s *Spec) { s.Destination.Place = place.Of("file:///a/../b") }, "destination", errcode.PathEscape},
		{func(s *Spec) { s.Destination.Place = place.Of("s3://AB/x") }, "destination", errcode.Bucket},
		{func(s *Spec) { s.ID = "a/b" }, "id", errcode.ID},
		{func(s *Spec) { s.ID = "" }, "id", errcode.ID},
		{func(s *Spec) { s.Labels = map[string]string{"k": "\x1b[31m"} }, "labels", errcode.Label},
		{func(s *Spec) { s.Labels = labels(33) }, "labels", errcode.Label},
		{func(s *Spec) { s.Labels = map[string]string{"": "v"} }, "labels", errcode.Label},
		{func(s *Spec) { s.Labels = map[string]string{"a b": "v"} }, "labels", errcode.Label},
		{func(s *Spec) { s.Labels = map[string]string{strings.Repeat("k", 64): "v"} }, "labels", errcode.Label},
		{func(s *Spec) { s.Labels = map[string]string{"k": strings.Repeat("v", 257)} }, "labels", errcode.Label},
		{func(s *Spec) { s.Recoverable = []int{399} }, "recoverable", errcode.Recoverable},
		{func(s *Spec) { s.Recoverable = []int{600} }, "recoverable", errcode.Recoverable},
		{func(s *Spec) { s.Method = "G T" }, "method", errcode.Method},
		{func(s *Spec) { s.Method = strings.Repeat("X", 33) }, "method", errcode.Method},
		{func(s *Spec) { s.Method = "HEAD" }, "method", errcode.Method},
		{func(s *Spec) { s.Method = "connect" }, "method", errcode.Method},
		{func(s *Spec) { s.Body = []byte(canary) }, "body", errcode.Body},
		{func(s *Spec) {
			s.Method = "POST"
			s.Body = make([]byte, 1<<20+1)
		}, "body", errcode.Body},
		{func(s *Spec) { s.Direction = "SIDEWAYS" }, "direction", errcode.Enum},
		{func(s *Spec) { s.IfExists = "ASK" }, "if_exists", errcode.Enum},
		{func(s *Spec) { s.Priority = "URGENT" }, "priority", errcode.Enum},
		{func(s *Spec) { s.Cost = "FREE" }, "cost_policy", errcode.Enum},
	} {
		t.Run(string(tc.code), func(t *testing.T) {
			spec := goodSpec()
			tc.change(&spec)
			got, err := Normalize(spec)
			if err == nil || err.Code != tc.code || err.Field != tc.field {
				t.Fatalf("got %+v and %+v, want %s of %s", got, err, tc.code, tc.field)
			}
			if text := err.Error(); strings.Contains(text, canary) || strings.ContainsFunc(text, chars.Unprintable) {
				t.Fatalf("the error repeats its input: %q", text)
			}
			if err.Code.Info().Exit != 2 {
				t.Fatalf("exit %d", err.Code.Info().Exit)
			}
		})
	}
}

func TestNormalizeAccepts(t *testing.T) {
	for name, change := range map[string]func(*Spec){
		"limits": func(s *Spec) {
			s.Server().Headers = repeatHeaders(100)
			s.Connections = 64
			s.Retries = 1000
			s.RateLimit = 1024
			s.Labels = labels(32)
			s.PartSize = 4096
			s.Recoverable = []int{400, 599}
		},
		"zero": func(s *Spec) {
			s.Size = 0
			s.Connections = 0
			s.Retries = 0
		},
		"post": func(s *Spec) {
			s.Method = "POST"
			s.Body = make([]byte, 1<<20)
		},
		"own verb": func(s *Spec) {
			s.Method = "REPORT"
			s.Body = []byte("x")
		},
		"s3": func(s *Spec) {
			s.Destination.Place = place.Of("s3://bucket/k")
			s.PartSize = 5 << 20
		},
		"label key": func(s *Spec) { s.Labels = map[string]string{"a.b/C_d-9": "ü"} },
		"tab":       func(s *Spec) { s.Server().Headers = []place.Header{{Name: "X", Value: "a\tb"}} },
		"as curl": func(s *Spec) {
			s.Server().Headers = []place.Header{{Name: "host", Value: "a.example:81"}, {Name: "Accept-Encoding", Value: "gzip"}}
		},
	} {
		spec := goodSpec()
		change(&spec)
		if _, err := Normalize(spec); err != nil {
			t.Errorf("%s: Normalize: %v, want no error", name, err)
		}
	}
}

func TestCheckID(t *testing.T) {
	for id, ok := range map[string]bool{
		"a": true, "A": true, "0": true, "01J_x.y-z": true, strings.Repeat("a", 128): true,
		"": false, strings.Repeat("a", 129): false, "..": false, ".a": false, "_a": false, "-a": false,
		"a/b": false, "a%2fb": false, "ü": false, "a b": false, "a\n": false,
	} {
		if err := CheckID(id); (err == nil) != ok {
			t.Errorf("CheckID(%q) = %v, want success: %t", id, err, ok)
		}
	}
}

func TestDeriveID(t *testing.T) {
	ids := []string{
		DeriveID("http://h/a", "file:///b"), DeriveID("http://h/a", "file:///c"),
		DeriveID("http://h/b", "file:///b"), DeriveID("http://h/afile", ":///b"),
	}
	distinct := map[string]bool{}
	for _, id := range ids {
		distinct[id] = true
		if err := CheckID(id); err != nil || id[0] < 'a' || id[0] > 'z' || strings.Contains(id, "http") {
			t.Errorf(`DeriveID = %q, for which CheckID returns %v; want a valid id that begins with a letter and has no "http"`, id, err)
		}
	}
	if len(distinct) != len(ids) {
		t.Errorf("ids collide: %v", slices.Sorted(maps.Keys(distinct)))
	}
	// Later versions must derive the same ids, to find existing transfers.
	if want := "tgrcz2omgprvjlxwfzulossv4dy"; ids[0] != want {
		t.Errorf("the id is not stable: %s, want %s", ids[0], want)
	}
}
