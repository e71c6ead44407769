package create

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// wildcardOf returns the wildcard of a source on the command line; nil if it has none.
func (c *command) wildcardOf(arg string) *address.Wildcard {
	if c.places.Names(arg) {
		return address.CutRemoteWildcard(arg)
	}
	return address.CutWildcard(address.Complete(arg))
}

// isOneFolder reports whether the arguments have the form URL [DIR].
func isOneFolder(args []string) bool {
	return len(args) == 1 || (len(args) == 2 && !place.SchemeOf(args[1]).HasHost())
}

// getFolder executes get -r.
func (c *command) getFolder(ctx context.Context, args []string) error {
	if err := c.checkRoute(folders); err != nil {
		return err
	}
	if !isOneFolder(args) {
		return cli.Usagef("-r takes one folder: godwit get -r URL [DIR]")
	}
	source := args[0]
	if !c.places.Names(source) {
		if source = address.Complete(source); !isSource(source) {
			err := cli.Usagef("%s is not a URL; local folders are copied with 'godwit sync'", cli.Printable(source))
			return c.places.Advise(err, source)
		}
	}
	return c.Target.With(ctx, c.App, func(s *session.Session) error {
		if w := c.wildcardOf(args[0]); w != nil && c.expands(ctx, s, w) {
			return c.runSync(ctx, s, w.Folder, c.folderArgument(args, "."), w)
		}
		bare, _ := place.CutLogin(source)
		if _, below, ok := remote.Cut(source); ok && c.places.Names(source) {
			bare = place.FileURL("/" + below)
		}
		return c.runSync(ctx, s, source, c.folderArgument(args, address.FolderName(bare)), nil)
	})
}

// folderArgument returns the DIR argument joined to --directory-prefix. If there is no such
// argument, it uses otherwise.
func (c *command) folderArgument(args []string, otherwise string) string {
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

// getMatches downloads the files that match a source with a wildcard. It reports false if the
// command is for a single file.
func (c *command) getMatches(ctx context.Context, args []string) (done bool, err error) {
	if !isOneFolder(args) || args[len(args)-1] == standardStream || c.checkRoute(folders) != nil {
		return false, nil
	}
	w := c.wildcardOf(args[0])
	if w == nil {
		return false, nil
	}
	if s, err := c.Target.Session(ctx, c.App); err != nil || !c.expands(ctx, s, w) {
		return err != nil, err
	}
	return true, c.Target.With(ctx, c.App, func(s *session.Session) error {
		dir := c.folderArgument(args, ".")
		if info, err := os.Stat(dir); len(args) == 2 && !place.NamesFolder(dir) && !strings.HasSuffix(dir, ":") && (err != nil || !info.IsDir()) {
			return cli.Usagef("the URL is a pattern, so DEST must be a folder: end it with a slash")
		}
		return c.runSync(ctx, s, w.Folder, dir, w)
	})
}

// expands reports whether w should be treated as a pattern. That is the case if no entry has that
// literal name and at least one file matches. In case of doubt w is treated as a name, so that its
// download reports the error.
func (c *command) expands(ctx context.Context, s *session.Session, w *address.Wildcard) bool {
	from, err := c.locateFolder(w.Folder, "URL")
	if err != nil {
		return false
	}
	template, err := c.request(folders, &file{from: from})
	if err != nil {
		return false
	}
	folder := template.GetSource()
	named := &pb.Transfer{Source: withoutLogin(folder), Headers: folder.GetHeaders(), Network: folder.GetNetwork()}
	named.Source.Url = place.BelowURL(strings.TrimSuffix(folder.GetUrl(), "/")+"/", strings.TrimSuffix(w.Name, "/"))
	found, err := s.InspectSource(ctx, named, &pb.InspectSourceRequest{})
	if code := errcode.Code(client.CodeOf(err)); (err == nil && found.Size != nil) || (err != nil && code != errcode.SourceMissing && code != errcode.Status) {
		return false
	}
	filter := w.Filter(c.recursive).Compile()
	matched := false
	recursive := c.recursive || strings.Contains(w.Name, "/") || strings.Contains(w.Name, "**")
	// On a file server, a non-recursive listing is read to its end, so that every matching symbolic
	// link gets a warning.
	toEnd := !recursive && from.Scheme().ReadsUnchecked()
	listing := &pb.ListEntriesRequest{
		Place:     folder,
		Recursive: recursive,
		SortFirst: c.sync.GetSortFirst(),
		AnyIndex:  c.sync.GetAnyIndex(),
	}
	for entry, err := range s.Entries(ctx, listing) {
		name := client.EntryPath(entry)
		if err != nil || name == w.Name || strings.HasPrefix(name, strings.TrimSuffix(w.Name, "/")+"/") {
			return false
		}
		selected := !entry.GetDir() && filter.SelectsPath(name)
		if selected && entry.GetLink() {
			c.warn("%s is skipped: it is a symbolic link; download it by its own URL", cli.Printable(name))
		}
		if matched = matched || (selected && !entry.GetLink()); matched && !toEnd && name > w.Name+"/" {
			break
		}
	}
	if !matched && strings.Contains(w.Name, "*") {
		c.warn("no file matches %s", cli.Printable(w.Name))
	}
	return matched
}

// withoutLogin returns an endpoint without the headers and network settings of its server.
func withoutLogin(at *pb.Endpoint) *pb.Endpoint {
	at = proto.CloneOf(at)
	at.Headers = nil
	at.Network = nil
	return at
}

// runSync downloads the files of a folder, or those that match a wildcard, in one run that deletes
// nothing.
func (c *command) runSync(ctx context.Context, s *session.Session, source, dir string, w *address.Wildcard) error {
	if !c.sync.GetUpdate() {
		c.ifExists = cmp.Or(c.ifExists, "fail")
	}
	want, err := c.syncRequest(ctx, source, dir)
	if err != nil {
		return err
	}
	from := want.GetTemplate().GetSource()
	to := want.GetTemplate().GetDestination()
	if w != nil {
		filter := w.Filter(c.recursive)
		want.Filter = &pb.SyncFilter{Include: filter.Include, Exclude: filter.Exclude}
	}
	// Give this sync its own name, so that it does not affect the settings and runs of other syncs
	// between these folders.
	identity := []string{from.GetRemote(), place.ShownLocation(from.GetUrl()), to.GetRemote(), place.ShownLocation(to.GetUrl())}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", append(identity, want.GetFilter().GetInclude()...)))
	want.Name = fmt.Sprintf("get-%x", sum[:8])
	return submit.RunSync(ctx, &c.Job, s, want)
}
