package nodes

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// All simulated nodes call the same time.Now. To give each node its own clock, the simulation is compiled with a
// patched package time in which each goroutine has a clock offset.

// clockOffsetSource is the file that is added to package time.
//
//go:embed clock_offset.go.txt
var clockOffsetSource string

// clockEdits maps files in package time to pairs of old and new text.
var clockEdits = map[string][][2]string{
	"time.go":  {{"mono := runtimeNow()\n", "mono := runtimeNow()\n\tsec += offsetSeconds()\n"}},
	"tick.go":  {{"sendTime, c,", "sendOwnTime(), c,"}},
	"sleep.go": {{"sendTime, c,", "sendOwnTime(), c,"}, {"goFunc, f,", "goFunc, withOwnClock(f),"}},
}

// clockOffsetter is implemented by time.Duration in the patched package time.
type clockOffsetter interface{ OffsetClock() }

// HasClocks reports whether this program was compiled by [BuildWithClocks].
func HasClocks() bool {
	_, has := any(time.Hour).(clockOffsetter)
	return has
}

// offsetClock sets the clock offset of this goroutine and the goroutines that it starts. It does nothing unless
// [HasClocks] is true.
func offsetClock(ahead time.Duration) {
	if offset, has := any(ahead).(clockOffsetter); has {
		offset.OffsetClock()
	}
}

// BuildWithClocks compiles pkg into folder with support for per-node clock offsets, and returns the binary's path. The
// first call recompiles all dependencies, which takes minutes.
func BuildWithClocks(ctx context.Context, folder, pkg string) (string, error) {
	overlay, err := writeClockOverlay(ctx, folder)
	if err != nil {
		return "", fmt.Errorf("change package time: %w", err)
	}
	program := filepath.Join(folder, "with-clocks")
	return program, command(ctx, "go", "build", "-overlay", overlay, "-o", program, pkg)
}

// writeClockOverlay writes the patched files to folder and returns the path to pass to go build -overlay.
func writeClockOverlay(ctx context.Context, folder string) (string, error) {
	root, err := exec.CommandContext(ctx, "go", "env", "GOROOT").Output()
	if err != nil {
		return "", err
	}
	original := filepath.Join(strings.TrimSpace(string(root)), "src", "time")
	sources := map[string]string{"offset.go": clockOffsetSource}
	for name, edits := range clockEdits {
		if sources[name], err = edited(filepath.Join(original, name), edits); err != nil {
			return "", err
		}
	}
	replace := map[string]string{}
	for name, text := range sources {
		path := filepath.Join(folder, name+".txt")
		replace[filepath.Join(original, name)] = path
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(folder, "overlay.json")
	return overlay, os.WriteFile(overlay, text, 0o600)
}

// edited returns a file's text with edits applied. Each edit must match exactly once.
func edited(path string, edits [][2]string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	text := string(content)
	for _, edit := range edits {
		if n := strings.Count(text, edit[0]); n != 1 {
			return "", fmt.Errorf("%s has %q in %d places: adapt clockEdits to this version of Go", path, edit[0], n)
		}
		text = strings.Replace(text, edit[0], edit[1], 1)
	}
	return text, nil
}
