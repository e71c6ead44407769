package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/types/known/timestamppb"

	pb "godwit/protos/godwit/v1"
)

// hiddenText has characters that a terminal interprets, some of which JSON leaves unescaped.
const hiddenText = "a\u009b31m\u0085\x7f\u2066\u2028\n\t\u00a0b: \"\\u009b"

func sample() *pb.Transfer {
	size := int64(2048)
	return &pb.Transfer{
		Id: "t1", Status: pb.Transfer_RUNNING, Source: &pb.Endpoint{Url: "https://h/x"},
		Destination: &pb.Endpoint{Url: "file:///srv/evil\x1b[31m\u202e.iso"},
		Progress:    &pb.Progress{BytesDone: 512, BytesInFlight: 1024, BytesTotal: &size},
		Owner:       &pb.Owner{Node: "n1", Epoch: 3}, Labels: map[string]string{"k": "1", "a": "yes"},
		CreateTime: timestamppb.New(time.Unix(1000, 0)), Attempts: 2, CancelReason: hiddenText,
	}
}

func TestJSONIsWhatTheAPISays(t *testing.T) {
	var got map[string]any
	text, err := indentJSON(encode(sample()))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	progress := got["progress"].(map[string]any)
	if progress["bytesDone"] != "512" || progress["restarts"] != float64(0) || got["status"] != "RUNNING" || got["createTime"] != "1970-01-01T00:16:40Z" {
		t.Errorf(`the JSON is %v, want bytesDone "512", restarts 0, status RUNNING and createTime 1970-01-01T00:16:40Z`, got)
	}
	if _, there := got["error"]; there {
		t.Error("an absent message is shown")
	}
	if s := CompactJSON(sample()); strings.ContainsAny(s, "\n") || strings.Contains(s, `": `) {
		t.Errorf("not compact: %s", s)
	}
	if hidden := strings.IndexFunc(string(text)+CompactJSON(sample()), isTerminalControl); hidden >= 0 || got["cancelReason"] != hiddenText {
		t.Errorf("%q, a hidden character at %d:\n%s", got["cancelReason"], hidden, text)
	}
}

func FuzzYAMLKeepsStrings(f *testing.F) {
	for _, s := range []string{
		"", "1", "012", "0o7", "1e3", "true", "null", "~", "<<", "2026-01-02", "a: b", "[a]", "- a", "# a", "a #b", "*a", " a ",
		"'", `"`, "\n", "a\n", " a\nb", "\na\n\n", "a \nb", "\ta\nb", "a\u2028b", "\ufeffa", "---", hiddenText,
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if !utf8.ValidString(s) || strings.ContainsAny(s, "\ufffe\uffff") || len(s) > 100 {
			return
		}
		text, err := asYAML(encode(&pb.Transfer{Labels: map[string]string{s: s}}))
		if err != nil {
			t.Fatal(err)
		}
		var got struct{ Labels map[any]any }
		if err := yaml.Load(text, &got); err != nil || got.Labels[s] != s {
			t.Errorf("the label %q is read back as %#v, %v", s, got.Labels, err)
		}
	})
}

// The YAML output has the same content as the JSON output.
func TestYAMLIsTheSameDocument(t *testing.T) {
	text, err := asYAML(encode(sample()))
	if err != nil {
		t.Fatal(err)
	}
	var fromYAML, fromJSON any
	if err := yaml.Unmarshal(text, &fromYAML); err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	if err := json.Unmarshal(encode(sample()), &fromJSON); err != nil {
		t.Fatal(err)
	}
	again, err := json.Marshal(fromYAML)
	if err != nil {
		t.Fatal(err)
	}
	want, err := json.Marshal(fromJSON)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(again, want) || bytes.ContainsFunc(text, isTerminalControl) {
		t.Errorf("YAML says\n%s\nJSON\n%s", again, want)
	}
	if !bytes.HasPrefix(text, []byte("id: t1\ndirection: ")) {
		t.Errorf("order or style is lost:\n%s", text)
	}
}
