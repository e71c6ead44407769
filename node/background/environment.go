package background

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"godwit/node/internal/attach"
	"godwit/storage/backend/file"
	"godwit/storage/backend/hf"
)

// Environment is what a worker needs to resume the work of a command after a reboot. It holds no secret.
type Environment struct {
	// Machine is the id of the machine, or "" if it has none. Several machines may share a home folder.
	Machine string      `json:"machine,omitempty"`
	Umask   fs.FileMode `json:"umask"`
	// Group is the primary group, or 0 in the ticket of an earlier release.
	Group int `json:"group,omitempty"`
	// Variables has the settings among the environment variables.
	Variables map[string]string `json:"variables,omitempty"`
	// Secrets has a short hash of each variable with a secret. It tells whether a later command has the same.
	Secrets map[string]string `json:"secrets,omitempty"`
	// Slots limits the work of the worker. MemoryBudget is for the node, if the worker runs it. Zero selects the default.
	Slots        int   `json:"slots,omitempty"`
	MemoryBudget int64 `json:"memoryBudget,omitempty"`
}

// Variables are the environment variables of a process, by name.
type Variables map[string]string

// OwnVariables returns the variables of this process, with absolute paths.
func OwnVariables() Variables {
	all := Variables{}
	for _, variable := range os.Environ() {
		name, value, _ := strings.Cut(variable, "=")
		if slices.Contains(variablesOf("Hub", storedPath), name) {
			value = hf.ExpandPath(value) // a worker lacks the variables that the path refers to
		}
		if classOf(name) == storedPath || name == "SSH_AUTH_SOCK" {
			value = absolute(value)
		}
		all[name] = value
	}
	return all
}

// absolute takes a path or a list of paths. A tilde stays, because some readers of variables expand it.
func absolute(list string) string {
	paths := filepath.SplitList(list)
	for i, path := range paths {
		if !filepath.IsAbs(path) && !strings.HasPrefix(path, "~") {
			paths[i] = attach.Absolute(path)
		}
	}
	return strings.Join(paths, string(filepath.ListSeparator))
}

// list returns the variables as package exec takes them, sorted.
func (v Variables) list() []string {
	var all []string
	for name, value := range v {
		all = append(all, name+"="+value)
	}
	slices.Sort(all)
	return all
}

// only returns the variables whose names pass a test.
func (v Variables) only(keep func(name string) bool) Variables {
	kept := Variables{}
	for name, value := range v {
		if keep(name) {
			kept[name] = value
		}
	}
	return kept
}

// isSetting reports whether the variable with a name decides where work connects, or with which credentials.
func isSetting(name string) bool {
	return slices.Contains([]class{stored, storedPath, hashed}, classOf(name))
}

// isSecret reports whether the value of a setting must not be stored. That includes a URL with a login, which
// for a proxy may lack its scheme.
func isSecret(name, value string) bool {
	isURL := slices.Contains(variablesOf(proxySetting, stored), name) || strings.Contains(value, "://")
	return classOf(name) == hashed || (isURL && strings.Contains(value, "@"))
}

// environmentOf returns the Environment of this process if it had these variables.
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

// restore returns the variables for a worker that a process with other variables starts. The settings are those of
// the ticket. A secret is passed on only if it is the same as the ticket's: keys for another account would fail
// the work, or deliver its files to that account.
func (e Environment) restore(now Variables) Variables {
	restored := now.only(func(name string) bool {
		return !isSetting(name) || e.Secrets[name] == secretHash(name, now[name])
	})
	maps.Copy(restored, e.Variables)
	return restored
}

// machineID is not the host name, because a laptop may get its name from the network.
func machineID() string { return firstLine("/etc/machine-id") }

func firstLine(path string) string {
	text, _ := os.ReadFile(path) // the system may have no such file
	line, _, _ := strings.Cut(string(text), "\n")
	return line
}
