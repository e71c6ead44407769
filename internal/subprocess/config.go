package subprocess

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"godwit/transfer/chars"
	"godwit/transfer/request"
)

// DefaultTimeout is the default time limit of a command. maxTimeout is the longest limit that can
// be configured.
const (
	DefaultTimeout = time.Hour
	maxTimeout     = 24 * time.Hour
)

// Config configures one command.
type Config struct {
	// Argv is the absolute path of a program and its arguments.
	Argv []string `yaml:"argv"`
	// Timeout is how long the command may run; 0 means DefaultTimeout.
	Timeout time.Duration `yaml:"timeout"`
	// Limit is the maximum number of concurrent runs on each node; 0 means no limit. The caller of [Runner.Run] enforces it.
	Limit int `yaml:"limit"`
	// Env holds additional environment variables. The command gets only these, PATH, and the
	// variables that identify the task.
	Env map[string]string `yaml:"env"`
}

// ConfigError describes an invalid command configuration.
type ConfigError struct {
	// Name is the name of the command. Key is the key of the setting, or "" if the error concerns
	// the whole command.
	Name, Key string
	Message   string
	Err       error
}

func (e *ConfigError) Error() string { return "command " + e.Name + ": " + e.Message }

// Unwrap returns the cause.
func (e *ConfigError) Unwrap() error { return e.Err }

// Runner runs commands. It is safe for concurrent use.
type Runner struct {
	commands map[string]prepared
	// grace is the time between SIGTERM and SIGKILL.
	grace time.Duration
}

// prepared is a validated command.
type prepared struct {
	argv    []string
	timeout time.Duration
	env     []string
	// first is the program's file info at the time the configuration was loaded.
	first os.FileInfo
}

// New checks commands and the files they name. It fails with a *ConfigError.
func New(configs map[string]Config) (*Runner, error) {
	r := &Runner{commands: make(map[string]prepared, len(configs)), grace: killAfter}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		p, err := prepare(configs[name])
		if err == nil && request.CheckID(name) != nil {
			err = &ConfigError{Message: "name must be at most 128 letters, digits, dots, hyphens or underscores, and start with a letter or digit"}
		}
		if err == nil && !supported {
			err = &ConfigError{Message: "commands are supported only on Linux"}
		}
		if err != nil {
			err.Name = name
			return nil, err
		}
		r.commands[name] = p
	}
	return r, nil
}

// Has reports whether a command with this name is configured.
func (r *Runner) Has(name string) bool {
	_, known := r.commands[name]
	return known
}

func prepare(c Config) (prepared, *ConfigError) {
	p := prepared{argv: slices.Clone(c.Argv), timeout: cmp.Or(c.Timeout, DefaultTimeout)}
	if p.timeout < 0 || p.timeout > maxTimeout {
		return prepared{}, &ConfigError{Key: "timeout", Message: "must be at most " + maxTimeout.String()}
	}
	if c.Limit < 0 {
		return prepared{}, &ConfigError{Key: "limit", Message: "must not be negative"}
	}
	if err := checkArgv(c.Argv); err != nil {
		return prepared{}, err
	}
	if err := checkEnv(c.Env); err != nil {
		return prepared{}, err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		p.env = append(p.env, name+"="+c.Env[name])
	}
	p.first, _ = os.Stat(c.Argv[0]) // findProgram reports the error
	_, err := p.findProgram()
	return p, err
}

func checkArgv(argv []string) *ConfigError {
	if len(argv) == 0 || !filepath.IsAbs(argv[0]) {
		return &ConfigError{Key: "argv", Message: "must start with the absolute path of a program"}
	}
	if slices.ContainsFunc(argv, func(arg string) bool { return strings.ContainsRune(arg, 0) }) {
		return &ConfigError{Key: "argv", Message: "argument contains a NUL byte"}
	}
	return nil
}

// findProgram returns the path of a program with symbolic links resolved, or an error if the program must not
// be run, for example because it is world-writable. Each run calls it, because a deployment may replace the
// program or a link to it.
func (p prepared) findProgram() (string, *ConfigError) {
	path, err := filepath.EvalSymlinks(p.argv[0])
	if err != nil {
		return "", &ConfigError{Key: "argv", Message: "program not found", Err: err}
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return "", &ConfigError{Key: "argv", Message: "cannot access program", Err: err}
	case !info.Mode().IsRegular():
		return "", &ConfigError{Key: "argv", Message: "program is not a regular file"}
	case info.Mode()&0o111 == 0:
		return "", &ConfigError{Key: "argv", Message: "program is not executable"}
	case info.Mode()&0o002 != 0:
		return "", &ConfigError{Key: "argv", Message: "program is writable by other users; remove their write permission with chmod o-w"}
	}
	// In a world-writable folder, any user could have replaced the program or a link to it.
	same := os.SameFile(info, p.first) && info.ModTime().Equal(p.first.ModTime())
	if folder := cmp.Or(openFolder(p.argv[0]), openFolder(path)); !same && folder != "" {
		return "", &ConfigError{Key: "argv", Message: "program was replaced, and other users can write to " + folder + "; remove their write permission with chmod o-w"}
	}
	return path, nil
}

// openFolder returns a world-writable, non-sticky ancestor of path, or "" if there is none.
func openFolder(path string) string {
	for path != filepath.Dir(path) {
		path = filepath.Dir(path)
		if info, err := os.Stat(path); err == nil && info.Mode()&(0o002|os.ModeSticky) == 0o002 {
			return path
		}
	}
	return ""
}

// checkEnv rejects variables that affect which code runs, and variables that the node sets.
func checkEnv(env map[string]string) *ConfigError {
	for _, name := range slices.Sorted(maps.Keys(env)) {
		switch {
		case !isVariableName(name):
			return &ConfigError{Key: "env", Message: "name must contain only letters, digits and underscores, and not start with a digit"}
		case isReservedVariable(name):
			return &ConfigError{Key: "env", Message: name + " must not be set"}
		case strings.ContainsRune(env[name], 0):
			return &ConfigError{Key: "env", Message: "value of " + name + " contains a NUL byte"}
		}
	}
	return nil
}

func isReservedVariable(name string) bool {
	hasPrefix := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	return slices.Contains([]string{"PATH", "IFS", "ENV", "BASH_ENV"}, name) ||
		slices.ContainsFunc([]string{"LD_", "DYLD_", "GODWIT_"}, hasPrefix)
}

func isVariableName(name string) bool {
	if name == "" || ('0' <= name[0] && name[0] <= '9') {
		return false
	}
	return chars.Only(name, "_")
}
