package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// job is one task for a tool, with the paths that a run may use.
type job struct {
	// source lists the files to copy.
	source   tree
	from, to *site
	// state is an empty folder for the tool's other files, and is its home directory.
	state string
	// cert is the PEM file of the origin's CA.
	cert string
	// lists maps each tool to its input file, which lists the URLs of the files.
	lists map[string]string
}

// url and dest are the source and the local destination in a job that has one file.
func (j job) url() string  { return j.from.url + fileName }
func (j job) dest() string { return filepath.Join(j.to.folder, fileName) }

// reset empties the destination and the state.
func (j job) reset() error {
	if err := errors.Join(j.to.clear(), makeEmpty(j.state)); err != nil {
		return fmt.Errorf("make a place for a run: %w", err)
	}
	return nil
}

// commandLine returns a program, its arguments, and the options that it needs for the two sites.
func (j job) commandLine(p programs, program string, args ...string) []string {
	return slices.Concat([]string{p[program]}, args, j.from.flags[program], j.to.flags[program])
}

// tool is one way of doing a job.
type tool struct {
	name string
	// needs lists the programs that the tool requires.
	needs []string
	// command builds the command line from the program paths and the job.
	command func(p programs, j job) []string
}

func (t tool) isGodwit() bool { return slices.Contains(t.needs, "godwit") }

// programs are paths by name.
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

var errNotInstalled = errors.New("not installed")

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

// environment returns the environment variables for a tool. They set a home directory without
// configuration, the S3 server, and the CA of the TLS origin for tools that read the CA from the
// environment.
func environment(j job) []string {
	env := []string{
		"HOME=" + j.state, "XDG_CONFIG_HOME=" + j.state, "XDG_DATA_HOME=" + j.state, "XDG_STATE_HOME=" + j.state,
		"RCLONE_CONFIG=" + filepath.Join(j.state, "rclone.conf"),
		"SSL_CERT_FILE=" + j.cert, "AWS_CA_BUNDLE=", "NO_PROXY=127.0.0.1", "no_proxy=127.0.0.1",
	}
	return slices.Concat(env, j.from.env, j.to.env)
}
