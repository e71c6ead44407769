// Package cloudtest prevents test subprocesses from contacting cloud services or the instance
// metadata service.
package cloudtest

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed loopback.env
var settings string

// Environ returns an environment for a subprocess, in the form of os.Environ. It consists of base, followed by
// variables that point each cloud service at an unused loopback address, followed by more. If a variable appears more
// than once, the last value takes precedence.
func Environ(base []string, more ...string) []string {
	var loopback []string
	for line := range strings.Lines(settings) {
		if !strings.HasPrefix(line, "#") {
			loopback = append(loopback, strings.ReplaceAll(strings.TrimSpace(line), "'", ""))
		}
	}
	return slices.Concat(base, loopback, more)
}
