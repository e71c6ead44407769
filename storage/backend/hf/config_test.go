package hf_test

import (
	"cmp"
	"os"
	"path/filepath"
	"testing"

	"godwit/storage/backend/hf"
)

func TestSavedTokenIsOnlyForTheUser(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	steps := []struct{ variable, value, file, want string }{
		{"HOME", home, ".cache/huggingface/token", "default"},
		{"XDG_CACHE_HOME", home + "/cache", "cache/huggingface/token", "cache"},
		{"HF_HOME", "~/hub", "hub/token", "hub"},
		{"HF_HOME", "${XDG_CACHE_HOME}/other", "cache/other/token", "braces"},
		{"HF_HOME", "$HOME/$GODWIT_UNSET", "$GODWIT_UNSET/token", "unset"},
		{"HF_TOKEN_PATH", "$HOME/named", "named", "named"},
		{"HF_HUB_DISABLE_IMPLICIT_TOKEN", "true", "unused", ""},
		{"HUGGING_FACE_HUB_TOKEN", "older", "unused", "older"},
		{"HF_TOKEN", "variable", "unused", "variable"},
	}
	for _, step := range steps[1:] {
		t.Setenv(step.variable, "")
	}
	for _, step := range steps {
		file := filepath.Join(home, step.file)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(step.want+"\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv(step.variable, step.value)
		if got := hf.ForUser().Token; got != step.want {
			t.Errorf("with %s: %q, want %q", step.variable, got, step.want)
		}
		if got := hf.FromEnvironment().Token; got != cmp.Or(os.Getenv("HF_TOKEN"), os.Getenv("HUGGING_FACE_HUB_TOKEN")) {
			t.Errorf("with %s a service has the token %q", step.variable, got)
		}
	}
}
