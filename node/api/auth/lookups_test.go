package auth

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"godwit/internal/network"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

func downloadTo(path string) *request.Spec {
	return &request.Spec{
		Direction:   request.Download,
		Source:      place.EndAt("https://example.com/file"),
		Destination: place.EndAt(place.FileURL(path)),
	}
}

// TestSharedLookups: the files of one call share the lookups of their folder, and each file still gets
// its own verdict.
func TestSharedLookups(t *testing.T) {
	top := t.TempDir()
	state := filepath.Join(top, "state")
	out := filepath.Join(top, "out")
	for _, err := range []error{
		os.Mkdir(state, 0o700),
		os.Mkdir(out, 0o700),
		os.Symlink(state, filepath.Join(out, "link")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	rules := Rules{Policy: network.ForegroundPolicy(), Personal: true, Private: []string{state, ""}}
	ctx := WithSharedLookups(t.Context())
	for i := range 100 {
		if e := rules.Check(ctx, downloadTo(filepath.Join(out, strconv.Itoa(i)))); e != nil {
			t.Fatalf("Check of download %d: %v, want no error", i, e)
		}
	}
	resolved := 0
	for range lookupsOf(ctx).resolved.results.Range {
		resolved++
	}
	if resolved != 1 {
		t.Errorf("%d folders were resolved and remembered, want 1", resolved)
	}
	for _, path := range []string{"out/link", "out/link/new", "out/link/new/deeper", "state", "state/new"} {
		if rules.Check(ctx, downloadTo(filepath.Join(top, path))) == nil {
			t.Errorf("%s is allowed", path)
		}
	}

	if err := os.RemoveAll(out); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(state, out); err != nil {
		t.Fatal(err)
	}
	if rules.Check(WithSharedLookups(t.Context()), downloadTo(filepath.Join(out, "0"))) == nil {
		t.Error("a later call does not see that the folder has become a link")
	}
}

func TestRulesForManyProtectTheSameFiles(t *testing.T) {
	top := t.TempDir()
	at := func(path string) string { return filepath.Join(top, path) }
	if err := errors.Join(
		os.Mkdir(at("state"), 0o700), os.Mkdir(at("out"), 0o700),
		os.WriteFile(at("state/log"), nil, 0o600), os.WriteFile(at("key"), nil, 0o600), os.WriteFile(at("out/log"), nil, 0o600),
		os.Link(at("key"), at("out/hard")), os.Symlink(at("key"), at("out/soft")), os.Symlink(at("state"), at("out/folder")),
	); err != nil {
		t.Fatal(err)
	}
	rules := Rules{Personal: true, Private: []string{at("state"), at("key")}}.ForMany()
	denies := func(path string) bool { return rules.CheckURL(place.FileURL(at(path))) != nil }
	for _, path := range []string{"key", "state/log", "out/hard", "out/soft", "out/folder/log"} {
		if !denies(path) {
			t.Errorf("%s is allowed", path)
		}
	}
	if denies("out/log") {
		t.Error("an ordinary file is denied")
	}
	if err := errors.Join(os.Rename(at("out"), at("former")), os.Symlink(at("state"), at("out"))); err != nil {
		t.Fatal(err)
	}
	if !denies("out/log") {
		t.Error("a file is allowed after its folder was replaced by a symlink to the state")
	}
}
