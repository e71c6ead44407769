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

// All simulated nodes call the same time.Now. To give each node a clock of its own, the simulation is
// compiled with a changed package time, in which each goroutine has an offset.

// clockOffsetSource is the file that is added to package time.
//
//go:embed clock_offset.go.txt
var clockOffsetSource string

// clockEdits has pairs of old and new text for the files of package time.
var clockEdits = map[string][][2]string{
	"time.go":  {{"mono := runtimeNow()\n", "mono := runtimeNow()\n\tsec += offsetSeconds()\n"}},
	"tick.go":  {{"sendTime, c,", "sendOwnTime(), c,"}},
	"sleep.go": {{"sendTime, c,", "sendOwnTime(), c,"}, {"goFunc, f,", "goFunc, withOwnClock(f),"}},
}

// clockOffsetter is a time.Duration of the changed package.
type clockOffsetter interface{ OffsetClock() }

// HasClocks reports whether [BuildWithClocks] has compiled this program.
func HasClocks() bool {
	_, has := any(time.Hour).(clockOffsetter)
	return has
}

// offsetClock sets the clock of this goroutine, and of those that it starts, if the program has such clocks.
func offsetClock(ahead time.Duration) {
	if offset, has := any(ahead).(clockOffsetter); has {
		offset.OffsetClock()
	}
}

// BuildWithClocks compiles a command into a folder, so that its simulated nodes can have wrong clocks, and
// returns the program. The first call compiles all dependencies again, which takes minutes.
func BuildWithClocks(ctx context.Context, folder, pkg string) (string, error) {
	overlay, err := writeClockOverlay(ctx, folder)
	if err != nil {
		return "", fmt.Errorf("change package time: %w", err)
	}
	program := filepath.Join(folder, "with-clocks")
	return program, command(ctx, "go", "build", "-overlay", overlay, "-o", program, pkg)
}

// writeClockOverlay writes the changed files into a folder, and returns the file for go build -overlay.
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

// edited returns the text of a file after edits, each of which must match one place.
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
