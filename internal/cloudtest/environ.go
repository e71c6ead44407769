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

// Environ returns an environment for a process, in the form of os.Environ. It has the variables of
// base, then those that point each cloud service at an unused loopback address, and then more. Of two
// values for one variable, the later one takes precedence.
func Environ(base []string, more ...string) []string {
	var loopback []string
	for line := range strings.Lines(settings) {
		if !strings.HasPrefix(line, "#") {
			loopback = append(loopback, strings.ReplaceAll(strings.TrimSpace(line), "'", ""))
		}
	}
	return slices.Concat(base, loopback, more)
}
