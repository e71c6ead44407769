package create

import (
	"context"
	"path"
	"strings"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/cmd/godwit/internal/submit"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// isOneFolder reports whether the arguments have the form URL [DIR].
func isOneFolder(args []string) bool {
	hasLocalDestination := len(args) == 2 && !place.SchemeOf(args[1]).HasHost()
	return len(args) == 1 || hasLocalDestination
}

// getFolder executes get -r.
func (c *getCommand) getFolder(ctx context.Context, args []string) error {
	if err := c.checkRoute(folders); err != nil {
		return err
	}
	if !isOneFolder(args) {
		return cli.Usagef("-r requires exactly one folder URL: godwit get -r URL [DIR]")
	}
	source := args[0]
	if !c.places.Names(source) {
		if source = address.Complete(source); !isSource(source) {
			err := cli.Usagef("%s is not a URL; use 'godwit cp -r' to copy local folders", cli.Printable(source))
			return c.places.Advise(err, source)
		}
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		if w := c.locator.wildcardOf(source); w != nil {
			switch expands, err := c.wildcards.expands(ctx, s, w, operand{}); {
			case err != nil:
				return err
			case expands:
				return c.runSync(ctx, s, w.Folder, c.folderArgument(args, "."), w)
			}
		}
		bare, _ := place.CutLogin(source)
		if _, below, ok := remote.Cut(source); ok && c.places.Names(source) {
			bare = place.FileURL("/" + below)
		}
		return c.runSync(ctx, s, source, c.folderArgument(args, address.FolderName(bare)), nil)
	})
}

// folderArgument returns the DIR argument joined to --directory-prefix. The otherwise parameter is the default if DIR
// is omitted.
func (c *getCommand) folderArgument(args []string, otherwise string) string {
	dir := "./" + otherwise
	if len(args) == 2 {
		dir = args[1]
	}
	if c.folder == "" || strings.Contains(dir, "://") || path.IsAbs(dir) || c.places.Names(dir) {
		return dir
	}
	if dir = path.Clean(dir); dir == "." {
		return c.folder
	}
	return strings.TrimSuffix(c.folder, "/") + "/" + dir
}

// getMatches downloads the files that match a wildcard source. It returns false if the command is not a wildcard
// download.
func (c *getCommand) getMatches(ctx context.Context, args []string) (done bool, err error) {
	if c.curl.globOff || !isOneFolder(args) || args[len(args)-1] == standardStream || c.checkRoute(folders) != nil {
		return false, nil
	}
	w := c.locator.wildcardOf(args[0])
	if w == nil || (!isSource(w.Folder) && !c.places.Names(w.Folder)) {
		return false, nil
	}
	s, err := c.Target.Session(ctx, c.App)
	if err != nil {
		return true, err
	}
	if expands, err := c.wildcards.expands(ctx, s, w, operand{}); !expands {
		return err != nil, err
	}
	return true, c.Target.With(ctx, c.App, func(s *session.Session) error {
		dir := c.folderArgument(args, ".")
		if len(args) == 2 && !place.NamesFolder(dir) && !strings.HasSuffix(dir, ":") && !isLocalFolder(dir) {
			return cli.Usagef("DEST must be a folder (end it with a slash) when the URL contains wildcards")
		}
		return c.runSync(ctx, s, w.Folder, dir, w)
	})
}

// runSync downloads a folder, or the files in it that match a wildcard, as a one-off sync that deletes nothing.
func (c *getCommand) runSync(ctx context.Context, s *session.Session, source, dir string, w *address.Wildcard) error {
	want, err := c.syncs.singleRun(ctx, source, dir, w)
	if err != nil {
		return err
	}
	if err := c.syncs.askName(ctx, s, want); err != nil {
		return err
	}
	return submit.RunSync(ctx, &c.Runner, s, want)
}
