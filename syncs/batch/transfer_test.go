package batch

import (
	"testing"
	"time"

	"godwit/transfer"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

func TestCopiedVersion(t *testing.T) {
	listedAt := time.Date(2020, 1, 2, 3, 4, 5, 6, time.UTC)
	const same, later = "Thu, 02 Jan 2020 03:04:05 GMT", "Thu, 02 Jan 2020 04:00:00 GMT"
	for _, tc := range []struct {
		name, source string
		listed       content.Version
		copied       content.Validator
		changed      bool
	}{
		{"same file", "file:///a", content.Version{Size: 9, ModTime: listedAt}, content.Validator{ETag: "x", LastModified: same}, false},
		{"later file", "file:///a", content.Version{Size: 9, ModTime: listedAt}, content.Validator{ETag: "x", LastModified: later}, true},
		{"other size", "file:///a", content.Version{Size: 8, ModTime: listedAt}, content.Validator{LastModified: same}, true},
		{"same object", "s3://b/a", content.Version{Size: 9, ETag: "x"}, content.Validator{ETag: `"x"`}, false},
		{"other object", "s3://b/a", content.Version{Size: 9, ETag: "x"}, content.Validator{ETag: `"y"`}, true},
		{"tag in another format", "https://host.example/a", content.Version{Size: 9, ETag: "x"}, content.Validator{ETag: `W/"x-gzip"`}, false},
	} {
		end := &transfer.State{Phase: transfer.PhaseCompleted}
		end.Spec.Source.Place = place.Of(tc.source)
		end.Gen.Validator = tc.copied
		end.Gen.Plan.Size = 9
		if got := CopiedVersion(tc.listed, end); (*got != tc.listed) != tc.changed || got.Size != 9 {
			t.Errorf("%s: version %+v, want changed = %v", tc.name, got, tc.changed)
		}
	}
}

func TestCheckResult(t *testing.T) {
	for _, tc := range []struct {
		name          string
		phase         transfer.Phase
		warning, want errcode.Code
	}{
		{"completed", transfer.PhaseCompleted, "", ""},
		{"canceled", transfer.PhaseCanceled, "", errcode.State},
		{"unconfirmed end", transfer.PhaseCompleted, errcode.Protocol, errcode.Protocol},
		{"other warning", transfer.PhaseCompleted, errcode.WebPage, ""},
	} {
		end := &transfer.State{Phase: tc.phase}
		if tc.warning != "" {
			end.Gen.Warning = &errcode.Error{Code: tc.warning}
		}
		var got errcode.Code
		if err := CheckResult(end); err != nil {
			got = err.Code
		}
		if got != tc.want {
			t.Errorf("%s: code %q, want %q", tc.name, got, tc.want)
		}
	}
}
