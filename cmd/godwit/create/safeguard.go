package create

import (
	"context"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/syncs"
)

// This file has the part of the safeguard that the node cannot apply, because it concerns how a place was
// typed. See [syncs.Destruction] for the rest.

// removesSource reports whether the command moves files.
func (c *command) removesSource() bool {
	return c.moves || c.sync.GetRemoveSource() || c.archiveDir != ""
}

// destroys reports whether the command removes files at either end.
func (c *command) destroys() bool { return c.removes || c.removesSource() || c.delete != "" }

// checkNotRoot refuses a wildcard of mv in the root folder. Without -r the node sees only the matches.
func (c *command) checkNotRoot(folder *pb.Endpoint) error {
	at, _ := place.ParseFolder(folder.GetUrl(), "") // the listing reports an invalid URL
	isRoot := at.Scheme().IsLocal() && (at.Path() == "/" || (c.local() && disk.IsRoot(at.Path())))
	if e := (syncs.Destruction{Root: isRoot}).Check(); e != nil {
		return e
	}
	return nil
}

// checkFolderReadings refuses a sync that removes files if an argument has two readings. With --delete that
// includes the source, because the wrong source would delete the copies of the right one.
func (c *command) checkFolderReadings(ctx context.Context, source, destination string, ends *pb.Transfer) error {
	if !c.destroys() {
		return nil
	}
	if err := c.checkFolderReading(ctx, source, ends.GetSource()); err != nil || c.delete == "" {
		return err
	}
	return c.checkFolderReading(ctx, destination, ends.GetDestination())
}

// checkFolderReading is checkOneReading for the argument of locateFolder, which drops spaces after a URL.
func (c *command) checkFolderReading(ctx context.Context, arg string, server *pb.Endpoint) error {
	arg = c.expandHost(arg)
	exact := address.CompleteExact(arg)
	if server.GetRemote() == "" && place.SchemeOf(exact).Known() && exact != address.Complete(arg) {
		switch found, err := c.findsURL(ctx, exact, server); {
		case err != nil:
			return err
		case found:
			return cli.Usagef("%q ends in white space, which may be part of its name; remove it, or add a final slash to keep it", shownName(exact))
		}
	}
	if c.moves { // addSource has checked the whole argument
		return nil
	}
	return c.checkOneReading(ctx, arg, server)
}

// checkMovedReading is checkOneReading for a source of mv.
func (c *command) checkMovedReading(ctx context.Context, arg string, from, to end) error {
	if !c.moves || !strings.Contains(arg, "%") || !from.Scheme().ServesFiles() {
		return nil
	}
	listing, err := c.listing(from, to, false)
	if err != nil {
		return err
	}
	return c.checkOneReading(ctx, arg, listing.GetPlace())
}

// checkOneReading refuses an argument with percent escapes if a file has that very name, because the
// command would remove the file with the decoded name. The endpoint has the login for the argument's server.
func (c *command) checkOneReading(ctx context.Context, arg string, server *pb.Endpoint) error {
	if server.GetRemote() != "" { // the path in a remote is never decoded
		return nil
	}
	for _, url := range address.LiteralReadings(c.expandHost(arg)) {
		switch found, err := c.findsURL(ctx, url, server); {
		case err != nil:
			return err
		case found:
			return errTwoReadings(url)
		}
	}
	return nil
}

func errTwoReadings(literal string) error {
	name := shownName(literal)
	return cli.WithAdvice(
		cli.Usagef("%s has two readings: the server has that name, but in a URL it stands for %s", cli.ShownPath(name), cli.ShownPath(place.DecodeEscapes(name))),
		"For the first, write %25 in place of each percent sign. For the second, write the name without escapes.")
}

// shownName returns the path of a URL, and so no login.
func shownName(url string) string { return place.Of(url).Path() }

// findsURL reports whether something has the name in a URL on a server, or matches its wildcard.
func (c *command) findsURL(ctx context.Context, url string, server *pb.Endpoint) (bool, error) {
	at := proto.CloneOf(server)
	at.Url, _ = place.CutLogin(url)
	s, err := c.Target.Session(ctx, c.App)
	if err != nil {
		return false, err
	}
	found, err := c.exists(ctx, s, at)
	w := address.CutWildcard(at.GetUrl())
	if found || err != nil || w == nil || (!c.moves && !c.removes) {
		return found, err
	}
	at.Url = w.Folder
	matches := w.Filter(true).Compile()
	deep := strings.Contains(strings.TrimSuffix(w.Name, "/"), "/") || strings.Contains(w.Name, "**")
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: at, Recursive: deep}) {
		if err != nil {
			return false, unlessAbsent(err)
		}
		if matches.SelectsPath(client.EntryPath(entry)) {
			return true, nil
		}
	}
	return false, nil
}

// exists reports whether there is a file or a folder at an endpoint.
func (c *command) exists(ctx context.Context, s *session.Session, at *pb.Endpoint) (bool, error) {
	err := probe(ctx, s, &pb.ListEntriesRequest{Place: at, SortFirst: c.sync.GetSortFirst(), AnyIndex: c.sync.GetAnyIndex()})
	return err == nil, unlessAbsent(err)
}

// unlessAbsent returns nil for an error which says that a name does not exist, or cannot exist.
func unlessAbsent(err error) error {
	switch errcode.Code(client.CodeOf(err)) {
	case errcode.NotFolder, errcode.ListDenied, errcode.URLInvalid, errcode.PathInvalid, errcode.PathEscape:
		return nil
	}
	if isNoName(err) {
		return nil
	}
	return err
}
