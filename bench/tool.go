package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// workload describes the files that a tool must copy and the paths that it may use.
type workload struct {
	// source lists the files to copy.
	source   tree
	from, to *site
	// state is an empty folder for the tool's own state, and serves as its home directory.
	state string
	// shared is a folder in which a benchmark can leave files for a later one.
	shared string
	// cert is the PEM file of the origin's CA.
	cert string
	// self is the path of this program.
	self string
	// lists maps each tool to its input file, which lists the URLs of the files.
	lists map[string]string
}

// url and dest return the source URL and the local destination path of a single-file workload.
func (work workload) url() string  { return work.from.url + fileName }
func (work workload) dest() string { return filepath.Join(work.to.folder, fileName) }

// reset empties the destination and the state.
func (work workload) reset() error {
	if work.from.rewind != nil {
		work.from.rewind()
	}
	if err := errors.Join(work.to.clear(), makeEmpty(work.state)); err != nil {
		return fmt.Errorf("make a place for a run: %w", err)
	}
	if work.to.startsFull {
		return copyTree(work.source.root, work.to.folder, 1)
	}
	return nil
}

// commandLine returns the command line for program, with args and the flags needed to reach the source and destination.
func (work workload) commandLine(p programs, program string, args ...string) []string {
	return slices.Concat([]string{p[program]}, args, work.from.flags[program], work.to.flags[program])
}

// tool is one way of running a workload.
type tool struct {
	name string
	// needs lists the programs that the tool requires.
	needs []string
	// command builds the command line from the program paths and the workload.
	command func(p programs, work workload) []string
}

func (t tool) isGodwit() bool { return slices.Contains(t.needs, "godwit") }

// programs maps program names to paths.
type programs map[string]string

// find looks for programs on PATH and in the directory of go install. Missing programs are omitted.
func find(names ...string) programs {
	found := make(programs)
	home, _ := os.UserHomeDir()
	for _, name := range names {
		for _, candidate := range []string{name, filepath.Join(home, "go", "bin", name), filepath.Join("/usr/sbin", name)} {
			if path, err := exec.LookPath(candidate); err == nil {
				found[name] = path
				break
			}
		}
	}
	return found
}

// These errors do not count as benchmark failures.
var (
	errNotInstalled = errors.New("not installed")
	errSkipped      = errors.New("skipped")
)

// require returns errNotInstalled if one of the programs is missing.
func (p programs) require(names ...string) error {
	for _, name := range names {
		if p[name] == "" {
			return fmt.Errorf("%s is %w", name, errNotInstalled)
		}
	}
	return nil
}

// shell returns the command line that runs script with args as $1, $2 and so on, so that the
// arguments need no quoting.
func shell(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, "sh"}, args...)
}

// environment returns the environment variables for a tool. They specify a home directory without configuration, the S3
// server, and, for tools that read it from the environment, the CA certificate of the TLS server.
func environment(work workload) []string {
	env := []string{
		"HOME=" + work.state, "XDG_CONFIG_HOME=" + work.state, "XDG_DATA_HOME=" + work.state, "XDG_STATE_HOME=" + work.state,
		"RCLONE_CONFIG=" + filepath.Join(work.state, "rclone.conf"),
		"SSL_CERT_FILE=" + work.cert, "AWS_CA_BUNDLE=", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1",
	}
	return slices.Concat(env, work.from.env, work.to.env)
}
