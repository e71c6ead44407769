//go:build integration

package deploy_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// settings returns the instructions of the last stage that determine how the image runs.
func settings(t *testing.T, path string) []string {
	t.Helper()
	text := strings.ReplaceAll(string(read(t, path)), "\\\n", " ")
	var found []string
	for line := range strings.Lines(text) {
		switch word, _, _ := strings.Cut(line, " "); word {
		case "FROM":
			found = nil
		case "LABEL", "ENV", "USER", "WORKDIR", "VOLUME", "EXPOSE", "HEALTHCHECK", "STOPSIGNAL", "ENTRYPOINT", "CMD":
			found = append(found, strings.Join(strings.Fields(line), " "))
		}
	}
	return found
}

// Users get the same image with and without a registry.
func TestDockerfilesAgree(t *testing.T) {
	built := settings(t, "Dockerfile")
	packed := settings(t, "local.Dockerfile")
	if !slices.Equal(built, packed) || len(built) < 8 {
		t.Errorf("Dockerfile says       %q\nlocal.Dockerfile says %q", built, packed)
	}
}

// Both binaries are built by the same Go command, and the builder's Go version is at least the one
// that the module requires.
func TestDockerfileBuildsAsTheScriptDoes(t *testing.T) {
	dockerfile := string(read(t, "Dockerfile"))
	script := string(read(t, "image.sh"))
	for _, part := range []string{"CGO_ENABLED=0", "-trimpath", `-ldflags "-s -w -X main.version=$`, "./cmd/godwit", "etc/passwd", "owned/data", "ca-certificates.crt"} {
		if !strings.Contains(dockerfile, part) || !strings.Contains(script, part) {
			t.Errorf("one of Dockerfile and image.sh lacks %s", part)
		}
	}
	wanted := regexp.MustCompile(`(?m)^go (\d+\.\d+)`).FindStringSubmatch(string(read(t, "../go.mod")))
	if !strings.Contains(dockerfile, "ARG GO_VERSION="+wanted[1]+"\n") {
		t.Errorf("the builder is not golang:%s", wanted[1])
	}
}
