// Command godwit downloads and uploads large files in the background. The command tree is built in
// package root, and transfers are implemented by packages node and client.
package main

import (
	_ "embed"

	_ "godwit/cmd/godwit/internal/firstgc" // postpones the first garbage collection
	"godwit/cmd/godwit/internal/root"
)

// versionFile holds the project version. It is updated by deploy/version.sh.
//
//go:embed VERSION
var versionFile string

// version and revision are set by packagers with -ldflags "-X main.version=…".
var version, revision string

func main() {
	root.Stamp = root.Versions{Project: versionFile, Package: version, Revision: revision}
	root.Main()
}
