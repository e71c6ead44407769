package create

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/internal/abspath"
	pb "godwit/protos/godwit/v1"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// uploadFolder is a local folder that put uploads. Its symlinks and empty folders are treated as by a sync.
type uploadFolder struct {
	*putCommand
	// root is the folder's absolute path, and name is its path at the destination.
	root, name string
	dataFolder string

	found []uploadSource
	// empty holds the subfolders without anything to upload, with trailing slashes. The folder itself is "".
	empty []string
}

// walk finds the files in dir, which is "" or ends in a slash. parents holds the resolved paths of its parents.
func (f *uploadFolder) walk(dir string, parents []string) error {
	resolved := abspath.Resolve(filepath.Join(f.root, dir))
	if slices.Contains(parents, resolved) {
		return nil
	}
	if resolved == abspath.Resolve(f.dataFolder) {
		fmt.Fprintf(f.App.Stderr, "skipping %s: godwit data folder\n", cli.Printable(resolved))
		return nil
	}
	parents = append(parents, resolved)
	entries, err := os.ReadDir(resolved)
	before := len(f.found) + len(f.empty)
	for _, entry := range entries {
		if err != nil || len(f.found) > maxTargets {
			break
		}
		name := dir + entry.Name()
		file := filepath.Join(f.root, name)
		isLink := entry.Type() == fs.ModeSymlink
		switch info, statErr := os.Stat(file); {
		case isLink && f.links == "skip":
		case os.IsPermission(statErr):
			err = statErr
		case statErr != nil || !(info.IsDir() || info.Mode().IsRegular()):
			fmt.Fprintf(f.App.Stderr, "skipping %s: not a regular file\n", cli.Printable(file))
		case isLink && f.links != "follow-all" && !strings.HasPrefix(abspath.Resolve(file)+"/", strings.TrimSuffix(parents[0], "/")+"/"):
			f.outsideLinks = append(f.outsideLinks, file)
		case info.IsDir():
			err = f.walk(name+"/", parents)
		default:
			f.found = append(f.found, uploadSource{file, path.Join(f.name, name)})
		}
	}
	if len(f.found)+len(f.empty) == before {
		f.empty = append(f.empty, dir)
	}
	return err
}

// copyEmpty creates the empty folders below to, if that is on a server with folders. A transfer cannot do that, so it
// runs a sync of only those folders.
func (f *uploadFolder) copyEmpty(ctx context.Context, s *session.Session, to operand) error {
	hasFolders := to.Scheme().Lists && to.Scheme().Removes && !to.Scheme().HasBuckets()
	declined := f.emptyDirsOption() != nil && !f.emptyDirs
	unwanted := f.sync.GetDryRun() || declined
	if len(f.empty) == 0 || !hasFolders || unwanted {
		return nil
	}
	from, err := f.locator.locateFolder(f.root, "SRC")
	if err != nil {
		return err
	}
	t, err := f.requests.build(folders, &file{operands: &operands{from: from, to: to}})
	if err != nil {
		return err
	}
	t.Destination.Url = place.BelowURL(t.GetDestination().GetUrl(), f.name)
	want := &pb.Sync{
		Template:  &pb.Transfer{Source: t.GetSource(), Destination: t.GetDestination(), Retries: t.Retries, RetryFor: t.GetRetryFor()},
		Filter:    &pb.SyncFilter{Files: slices.DeleteFunc(f.empty, func(dir string) bool { return dir == "" })},
		IfExists:  pb.ExistsPolicy_SKIP,
		Links:     f.linkMode(),
		EmptyDirs: new(true),
	}
	if want.Name, err = s.NameSync(ctx, &pb.NameSyncRequest{Sync: want, Command: "cp"}); err != nil {
		return err
	}
	f.Quiet.Quiet = true
	f.App.Stdout = io.Discard // the result of put is its transfers
	return submit.StartSyncOnce(ctx, &f.Runner, s, want)()
}

// reportOutsideLinks returns an error if symlinks were left out because they lead outside their folder.
func (c *putCommand) reportOutsideLinks() error {
	if len(c.outsideLinks) == 0 {
		return nil
	}
	for _, link := range c.outsideLinks {
		fmt.Fprintf(c.App.Stderr, "%s: %s\n", cli.Printable(link), plan.OutsideLink)
	}
	return &cli.Error{Code: cli.CodeSomeFailed, Message: cli.Counted(len(c.outsideLinks), "symlink was", "symlinks were") + " not uploaded"}
}
