package root

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/internal/cli"
)

// Versions holds the content of the VERSION file, and the version and commit set by a packager, if any.
type Versions struct{ Project, Package, Revision string }

// Stamp holds this program's version information. Package main sets it before any command runs.
var Stamp Versions

// build describes how this program was built.
type build struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"`
	Time     string `json:"time,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func (b build) String() string { return fmt.Sprintf("godwit %s, %s, %s", b.Version, b.Go, b.Platform) }

// thisBuild returns the build information recorded by the packager and the Go toolchain.
func thisBuild() build {
	b := build{
		Revision: Stamp.Revision,
		Go:       runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		info = &debug.BuildInfo{}
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Revision = s.Value
		case "vcs.time":
			b.Time = s.Value
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
	b.Version = cmp.Or(Stamp.Package, b.deriveVersion(strings.TrimSpace(Stamp.Project), info.Main.Version))
	return b
}

// deriveVersion returns the version of an unpackaged build, given the project and Go module versions. Only a build of
// the release tag gets the plain version number.
func (b build) deriveVersion(project, module string) string {
	switch {
	case module == "v"+project:
		return project
	case b.Modified:
		return fmt.Sprintf("%s+%.8s.dirty", project, b.Revision)
	case b.Revision != "":
		return fmt.Sprintf("%s+%.8s", project, b.Revision)
	case strings.HasPrefix(module, "v"):
		return module[1:]
	}
	return project + "+devel"
}

func newVersion(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Show the version",
		Args:  cli.Arguments(0, 0),
		RunE: func(*cobra.Command, []string) error {
			return a.Print(thisBuild(), func(w io.Writer) { fmt.Fprintln(w, thisBuild()) })
		},
	}
	a.AddOutput(cmd)
	return cmd
}
