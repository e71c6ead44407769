package background

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/node"
	"godwit/storage/backend/file"
	"godwit/storage/backend/hf"
)

// Environment holds the settings that a worker needs to resume a command's jobs after a reboot. It contains no secrets.
type Environment struct {
	// Machine is the id of the machine, or "" if it has none. Several machines may share a home folder.
	Machine string      `json:"machine,omitempty"`
	Umask   fs.FileMode `json:"umask"`
	// Group is the primary group ID, or 0 in tickets from earlier releases.
	Group int `json:"group,omitempty"`
	// Variables holds the non-secret environment variables that affect the jobs.
	Variables map[string]string `json:"variables,omitempty"`
	// Secrets holds a short hash of each secret variable, to check whether a later command has the same value.
	Secrets map[string]string `json:"secrets,omitempty"`
	// Slots and MemoryBudget apply to the worker's node. Zero selects the default.
	Slots        int   `json:"slots,omitempty"`
	MemoryBudget int64 `json:"memoryBudget,omitempty"`
}

// Variables are the environment variables of a process, by name.
type Variables map[string]string

// OwnVariables returns this process's environment variables, with paths made absolute.
func OwnVariables() Variables {
	all := Variables{}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if slices.Contains(variablesOf("Hub", storedPath), name) {
			value = hf.ExpandPath(value) // a worker may not have the variables used in the path
		}
		if classOf(name) == storedPath || name == "SSH_AUTH_SOCK" {
			value = absolute(value)
		}
		all[name] = value
	}
	return all
}

// absolute makes a path or a list of paths absolute. Paths that start with a tilde are left alone, because some
// programs expand it themselves.
func absolute(list string) string {
	paths := filepath.SplitList(list)
	for i, path := range paths {
		if !filepath.IsAbs(path) && !strings.HasPrefix(path, "~") {
			paths[i] = node.Absolute(path)
		}
	}
	return strings.Join(paths, string(filepath.ListSeparator))
}

// list returns the variables as sorted NAME=VALUE strings for package exec.
func (v Variables) list() []string {
	var all []string
	for name, value := range v {
		all = append(all, name+"="+value)
	}
	slices.Sort(all)
	return all
}

// only returns the variables whose names satisfy keep.
func (v Variables) only(keep func(name string) bool) Variables {
	kept := Variables{}
	for name, value := range v {
		if keep(name) {
			kept[name] = value
		}
	}
	return kept
}

// isSetting reports whether the named variable affects where jobs connect or which credentials they use.
func isSetting(name string) bool {
	return slices.Contains([]class{stored, storedPath, hashed}, classOf(name))
}

// isSecret reports whether a setting's value must not be stored. That includes URLs with credentials, and proxy URLs
// may omit the scheme.
func isSecret(name, value string) bool {
	isURL := slices.Contains(variablesOf(proxySetting, stored), name) || strings.Contains(value, "://")
	mayHavePassword := isURL && strings.Contains(value, "@")
	return classOf(name) == hashed || mayHavePassword
}

// environmentOf returns this process's Environment, using the given variables.
func environmentOf(v Variables) Environment {
	e := Environment{Machine: machineID(), Umask: file.Umask(), Variables: map[string]string{}, Secrets: map[string]string{}}
	e.Group = os.Getegid()
	for name, value := range v.only(isSetting) {
		switch {
		case value == "":
		case isSecret(name, value):
			e.Secrets[name] = secretHash(name, value)
		default:
			e.Variables[name] = value
		}
	}
	return e
}

func secretHash(name, value string) string { return digest(name, value)[:10] }

// restore returns the environment for a new worker by combining the current environment with the settings saved in the
// ticket. A secret variable is kept only if it matches the saved hash, because keys for a different account would make
// the jobs fail or send files to the wrong account.
func (e Environment) restore(now Variables) Variables {
	restored := now.only(func(name string) bool {
		return !isSetting(name) || e.Secrets[name] == secretHash(name, now[name])
	})
	maps.Copy(restored, e.Variables)
	return restored
}

// machineID returns the machine's ID. It does not use the host name, because a laptop may get its name from the
// network.
func machineID() string { return firstLine("/etc/machine-id") }

func firstLine(path string) string {
	text, _ := os.ReadFile(path) // the system may have no such file
	line, _, _ := strings.Cut(string(text), "\n")
	return line
}
