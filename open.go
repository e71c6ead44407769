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
	Program  string              // the godwit binary; defaults to "godwit" next to this executable, or else in $PATH
	Commands map[string][]string // programs and arguments, keyed by Group.Run; they run in the current working folder
}

// Open returns a Manager that uses a background process with its state in dir, creating dir if necessary. It resumes
// jobs that were interrupted by a crash or a reboot. It fails with exec.ErrNotFound if there is no godwit binary. It
// does not work on Windows.
//
// Requests may use relative paths. Several programs may open the same dir at once. The context applies only to startup,
// and opts may be nil.
//
// If a path in a started group's command is missing, as after an upgrade, Open substitutes the command of the same name
// in Options.Commands, and runs it if the old one already failed for that reason.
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

// findProgram returns the absolute path of the godwit binary.
func findProgram(given string) (string, error) {
	candidates := []string{given}
	if given == "" {
		candidates = []string{"godwit"}
		// Skip the executable's folder if the application itself is named godwit, or it would launch itself
		// recursively.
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
	if errors.Is(err, os.ErrNotExist) { // LookPath returns different errors for paths and bare names
		err = &exec.Error{Name: given, Err: exec.ErrNotFound}
	}
	return "", fmt.Errorf("install the godwit binary or set Options.Program: %w", err)
}
