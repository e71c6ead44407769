package main

import (
	"context"
	"debug/buildinfo"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"
)

// describeMachine describes this machine for the header of a report.
func describeMachine() string {
	return fmt.Sprintf("%d processors, %s/%s, %s, %s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH, runtime.Version(), time.Now().Format(time.DateOnly))
}

// versionNumber matches a version string such as v1.2.3.
var versionNumber = regexp.MustCompile(`v?\d+\.\d+(\.\d+)?[-.\w]*`)

// versions returns the versions of the programs.
func (p programs) versions(ctx context.Context) string {
	var list []string
	for name, path := range p {
		list = append(list, strings.TrimSpace(name+" "+versionOf(ctx, name, path)))
	}
	slices.Sort(list)
	return strings.Join(list, ", ")
}

// versionOf returns the version that a program reports, or "".
func versionOf(ctx context.Context, name, path string) string {
	if name == "fake-gcs-server" { // it has no version flag
		if info, err := buildinfo.ReadFile(path); err == nil {
			return info.Main.Version
		}
		return ""
	}
	args := []string{"--version"}
	if name == "nginx" || name == "apache2" {
		args = []string{"-v"}
	}
	if name == "s5cmd" {
		args = []string{"version"}
	}
	if name == "pure-ftpd" { // it has no --version and starts serving if run without arguments
		args = []string{"--help"}
	}
	output, _ := exec.CommandContext(ctx, path, args...).CombinedOutput() // some programs exit nonzero here
	return versionNumber.FindString(string(output))
}
