package main

import (
	"os"
	"os/exec"
	"path/filepath"

	"godwit/storage/backend/webtest"
)

// job is one task for a tool, with the paths that a run may use.
type job struct {
	// url is the URL to fetch. It consists of base, which ends in a slash, and name.
	url, base, name string
	// out is an empty folder for results. dest is the path of the result within that folder.
	out, dest string
	// state is an empty folder for the tool's other files, and is its home directory.
	state string
	// cert is the PEM file of the origin's CA.
	cert string
	// lists maps each tool to its input file, which lists the URLs of a batch.
	lists map[string]string
	// content is the content to fetch. source is its path on disk, which the row "put" uploads.
	content webtest.Content
	source  string
	// target and key say where in S3 the result goes.
	target *s3Target
	key    string
	// ssh is the server of SFTP.
	ssh *sshServer
}

// tool is one way of doing a job.
type tool struct {
	name string
	// needs lists the programs that the tool requires.
	needs []string
	// command builds the command line from the program paths and the job.
	command func(p programs, j job) []string
}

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

// lacks returns the first program that is missing, or "".
func (p programs) lacks(names []string) string {
	for _, name := range names {
		if p[name] == "" {
			return name
		}
	}
	return ""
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
	if j.target != nil {
		env = append(env, "AWS_ENDPOINT_URL="+j.target.endpoint, "AWS_REGION=us-east-1",
			"AWS_ACCESS_KEY_ID="+accessKey, "AWS_SECRET_ACCESS_KEY="+secretKey)
	}
	return env
}
