package groups

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"godwit/cmd/godwit/internal/cli"
	pb "godwit/protos/godwit/v1"
)

func TestParseDeadline(t *testing.T) {
	now := time.Date(2026, 5, 4, 3, 2, 1, 0, time.UTC)
	for text, want := range map[string]string{
		"24h": "2026-05-05T03:02:01Z", "7d": "2026-05-11T03:02:01Z", "2027-01-01T00:00:00+01:00": "2026-12-31T23:00:00Z",
	} {
		if got, err := parseDeadline(text, now); err != nil || cli.Stamp(got) != want {
			t.Errorf("parseDeadline(%q) = %v, %v; want %s, nil", text, got, err, want)
		}
	}
	if got, err := parseDeadline("", now); got != nil || err != nil {
		t.Errorf("none: %v, %v", got, err)
	}
}

func TestParseTransferTemplate(t *testing.T) {
	for text, good := range map[string]bool{
		`{"source":{"url":"http://h/{name}"},"limitRate":"2048","retries":3}`: true,
		"source: {url: 'http://h/'}\nlimit_rate: 2048\nlabels: {a: b}\n":      true,
		"": false, "[]": false, "x": false, "a: 1\na: 2": false, "source: 1": false, "nothing: here": false, "1: 2": false, "priority: CANARY": false,
		strings.Repeat("[", 100000): false,
	} {
		_, err := parseTransfer([]byte(text))
		if (err == nil) != good || (err != nil && strings.Contains(err.Error(), "CANARY")) {
			t.Errorf("parseTransfer(%.40q): %v, want success: %t, and no value in an error", text, err, good)
		}
	}
}

func TestTransferTemplateAsPeopleWriteIt(t *testing.T) {
	got, err := parseTransfer([]byte("\ufeffid: 012\r\npriority: \"high \"\r\ncost_policy: unrestricted-only\r\nlabels: {a: 1}\r\nattentionTtl: 60s\r\n" +
		"mirrors:\r\n  - url: http://m/\r\n"))
	want := &pb.Transfer{
		Id: "012", Priority: pb.PriorityClass_HIGH, CostPolicy: pb.CostClass_UNRESTRICTED_ONLY, Labels: map[string]string{"a": "1"},
		AttentionTtl: durationpb.New(time.Minute), Mirrors: []*pb.Endpoint{{Url: "http://m/"}},
	}
	if err != nil || !proto.Equal(got, want) {
		t.Errorf("parseTransfer = %v, %v; want %v, nil", got, err, want)
	}
	for text, message := range map[string]string{
		"source:\n  uri: CANARY":        "line 2: unknown field source.uri",
		"id: a\npriority: CANARY":       "line 2: priority must be one of low, default, high",
		"id: a\n\nretries: CANARY":      "line 3: invalid value for retries",
		"id: a\nid: CANARY":             "line 2: duplicate field id",
		"source: CANARY":                "line 1: source must be an object",
		"source:\n  url: [CANARY":       "not valid YAML: line ",
		"mirrors:\n- {url: [CANARY]}\n": "line 2: invalid value for mirrors.url",
	} {
		if _, err := parseTransfer([]byte(text)); err == nil || !strings.Contains(err.Error(), message) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%q: %v, want %s", text, err, message)
		}
	}
}

func FuzzParseTransferTemplate(f *testing.F) {
	f.Add([]byte("source: {url: 'http://h/'}"))
	f.Add([]byte("a: &a [*a]"))
	f.Fuzz(func(_ *testing.T, text []byte) {
		_, _ = parseTransfer(text)
	})
}

func TestSetsHaveColours(t *testing.T) {
	for text, want := range map[string]string{
		"done  ": cli.Green("done  "), "succeeded": cli.Green("succeeded"), "failed": cli.Red("failed"), "dead-letter": cli.Red("dead-letter"), "open": "open",
	} {
		if got := setColors.Paint(text); got != want {
			t.Errorf("%q is painted %q", text, got)
		}
	}
}
