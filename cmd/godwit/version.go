package main

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"godwit/cmd/godwit/cli"
)

// version is set with -ldflags "-X main.version=…" where a program is packaged.
var version string

// build describes this program.
type build struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"`
	Time     string `json:"time,omitempty"`
	Modified bool   `json:"modified,omitempty"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
}

func (b build) String() string { return fmt.Sprintf("godwit %s, %s, %s", b.Version, b.Go, b.Platform) }

// thisBuild returns the build information that the Go tool recorded: the tag or commit of the
// repository, or of this module if it is a dependency of another module.
func thisBuild() build {
	b := build{
		Version:  cmp.Or(version, "unknown"),
		Go:       runtime.Version(),
		Platform: runtime.GOOS + "/" + runtime.GOARCH,
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	b.Version = cmp.Or(version, info.Main.Version, b.Version)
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
	return b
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
