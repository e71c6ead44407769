// Command godwit downloads and uploads large files in the background. The command tree is built in
// package root, and transfers are implemented by packages node and client.
package main

import (
	_ "embed"

	"godwit/cmd/godwit/internal/root"
)

// versionFile has the version of the project. deploy/version.sh changes it.
//
//go:embed VERSION
var versionFile string

// version and revision are set with -ldflags "-X main.version=…" where a program is packaged.
var version, revision string

func main() {
	root.Stamp = root.Versions{Project: versionFile, Package: version, Revision: revision}
	root.Main()
}
