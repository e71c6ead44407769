package godwit

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"

	"godwit/client"
	"godwit/internal/abspath"
)

// Options are the optional settings of Open.
type Options struct {
	Program  string              // the godwit program; by default "godwit" beside this executable, or else in $PATH
	Commands map[string][]string // programs with their arguments, by the name in Group.Run; they run in the present working folder
}

// Open uses a background process with its state in dir, which it creates. It resumes the work that a crash or a
// reboot has interrupted. Without a godwit program it fails with exec.ErrNotFound. It does not work on Windows.
// Requests may have relative paths. Several programs may open one dir at a time. The context limits only the
// start, and opts may be nil. A started group keeps its command, unless a path in it is gone, as after an upgrade.
// Open then gives the group the command with that name in Options.Commands, and lets it run if it was not found.
func Open(ctx context.Context, dir string, opts *Options) (*Manager, error) {
	if opts == nil {
		opts = &Options{}
	}
	r, err := newRelay(dir, opts)
	if err == nil {
		err = r.start(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("open godwit in %q: %w", dir, err)
	}
	c, err := client.New(client.Config{Servers: []string{"http://localhost"}, HTTPClient: &http.Client{Transport: r.transport}})
	if err != nil {
		r.close()
		return nil, err
	}
	m := New(c)
	m.relay = r
	m.journal.Dir = filepath.Join(r.dataDir, "background", "calls")
	return m, nil
}

// findProgram returns the absolute path of the godwit program.
func findProgram(given string) (string, error) {
	candidates := []string{given}
	if given == "" {
		candidates = []string{"godwit"}
		// An application that is named godwit itself would start itself without end.
		if self, err := os.Executable(); err == nil && filepath.Base(self) != "godwit" {
			candidates = []string{filepath.Join(filepath.Dir(self), "godwit"), "godwit"}
		}
	}
	var path string
	var err error
	for _, name := range candidates {
		if path, err = exec.LookPath(name); err == nil {
			return abspath.Of(path)
		}
	}
	if errors.Is(err, os.ErrNotExist) { // LookPath reports a path and a name differently
		err = &exec.Error{Name: given, Err: exec.ErrNotFound}
	}
	return "", fmt.Errorf("install the godwit binary or set Options.Program: %w", err)
}
