package cloudtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"godwit/internal/speedtest"
)

func TestEnvironOverridesTheMachineButNotTheTest(t *testing.T) {
	machine := []string{"HOME=/home/joe", "HF_ENDPOINT=https://hub.example"}
	cmd := exec.Cmd{Env: Environ(machine, "AWS_ENDPOINT_URL=http://127.0.0.1:9000")}
	got := cmd.Environ()
	for _, want := range []string{"HOME=/home/joe", "HF_ENDPOINT=http://127.0.0.1:1", "AWS_ENDPOINT_URL=http://127.0.0.1:9000"} {
		if !slices.Contains(got, want) {
			t.Errorf("%s is missing from %q", want, got)
		}
	}
}

func TestShellReadsTheSameValues(t *testing.T) {
	speedtest.Slow(t)
	cmd := exec.CommandContext(t.Context(), "sh", "-c", "set -a; . ./loopback.env; env")
	cmd.Env = []string{"PATH=/usr/bin:/bin"}
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range Environ(nil) {
		if !slices.Contains(strings.Split(string(out), "\n"), want) {
			t.Errorf("%s is missing from\n%s", want, out)
		}
	}
}
