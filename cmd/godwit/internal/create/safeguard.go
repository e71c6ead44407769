package create

import (
	"context"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/storage/disk"
	"godwit/syncs/plan"
	"godwit/transfer/place"
)

// safeguard implements the pre-removal checks that the node cannot perform because they depend on how a location was
// typed. See [plan.Destruction] for the other checks.
type safeguard struct {
	*invocation
	locator  *locator
	requests *requestBuilder
}

// checkNotRoot rejects an mv wildcard in the root folder. Without -r, the node sees only the matches and cannot check
// this.
func (g *safeguard) checkNotRoot(folder *pb.Endpoint) error {
	at, _ := place.ParseFolder(folder.GetUrl(), "") // the listing reports an invalid URL
	isRoot := at.Scheme().IsLocal() && (at.Path() == "/" || (g.local() && disk.IsRoot(at.Path())))
	if e := (plan.Destruction{Root: isRoot}).Check(); e != nil {
		return e
	}
	return nil
}

// checkNotEmpty rejects empty flag values, as from an unset shell variable, that would disable a safeguard. It applies
// only if destroys is set.
func (g *safeguard) checkNotEmpty(destroys bool) error {
	switch {
	case !destroys:
	case g.flagSet.Changed("server") && g.local():
		return submit.ErrEmptyServer
	case g.flagSet.Changed("webhook") && g.webhook == "":
		return cli.Usagef("--webhook must not be empty: files would be removed without notification")
	case g.flagSet.Changed("exec") && g.sync.GetExec() == "":
		return cli.Usagef("--exec must not be empty: files would be removed without notification")
	case g.flagSet.Changed("max-delete") && g.sync.GetMaxDelete() == "":
		return cli.Usagef("--max-delete must not be empty; specify a file count, a percentage, or off")
	}
	return nil
}

// checkNoTime applies [plan.CheckNoTime] to destinations as typed. Source names may contain {time}.
func checkNoTime(destinations ...string) error {
	for _, text := range destinations {
		if e := plan.CheckNoTime(text); e != nil {
			return cli.Usagef("%s", e.Message)
		}
	}
	return nil
}

// checkNotExpanded rejects an --include or --exclude pattern for rm or mv that the shell appears to have expanded,
// turning its second match into one of the locations in args.
func (g *safeguard) checkNotExpanded(args []string) error {
	hasSpare := (g.removes && len(args) > 1) || (g.moves && len(args) > 2)
	for typed := g.App.Args; hasSpare && len(typed) > 2; typed = typed[1:] {
		flag := typed[0]
		if (flag == "--include" || flag == "--exclude") && slices.Contains(args, typed[2]) && matchOnePattern(typed[1], typed[2]) {
			return cli.WithAdvice(
				cli.Usagef("%s %s is followed by %s: the shell may have expanded the pattern", flag, cli.ShownPath(typed[1]), cli.ShownPath(typed[2])),
				"Quote the pattern. If the second name is a source or destination, use "+flag+"=PATTERN.")
		}
	}
	return nil
}

// matchOnePattern guesses whether two paths came from the same glob: both exist locally and share a prefix or suffix.
func matchOnePattern(a, b string) bool {
	const suffixLength = 2 // many unrelated names share their last letter
	_, errA := os.Lstat(a)
	_, errB := os.Lstat(b)
	if errA != nil || errB != nil {
		return false
	}
	a = strings.Trim(a, "/") // ignore slashes: /tmp is a common pattern and /srv a common location
	b = strings.Trim(b, "/")
	prefix := a[:min(len(a), 1)]
	suffix := a[max(len(a)-suffixLength, 0):]
	return strings.HasPrefix(b, prefix) || strings.HasSuffix(b, suffix)
}

// checkFoldersUnambiguous rejects a sync that removes files if an argument is ambiguous. With --delete the source is
// checked too, because syncing the wrong source would delete the copies of the right one.
func (g *safeguard) checkFoldersUnambiguous(ctx context.Context, source, destination string, ends *pb.Transfer) error {
	if !g.destroys() {
		return nil
	}
	if err := g.checkFolderUnambiguous(ctx, source, ends.GetSource()); err != nil || g.delete == "" {
		return err
	}
	return g.checkFolderUnambiguous(ctx, destination, ends.GetDestination())
}

// checkFolderUnambiguous is like checkUnambiguous for an argument passed to locateFolder, which trims trailing spaces
// from URLs.
func (g *safeguard) checkFolderUnambiguous(ctx context.Context, arg string, server *pb.Endpoint) error {
	arg = g.locator.expandHost(arg)
	exact := address.CompleteExact(arg)
	if server.GetRemote() == "" && place.SchemeOf(exact).Known() && exact != address.Complete(arg) {
		switch found, err := g.findsURL(ctx, exact, server); {
		case err != nil:
			return err
		case found:
			return cli.Usagef("%q ends with whitespace; remove it, or add a trailing slash if it is part of the name", urlPath(exact))
		}
	}
	if g.moves { // addSource already checked the whole argument
		return nil
	}
	return g.checkUnambiguous(ctx, arg, server)
}

// checkMoveUnambiguous applies checkUnambiguous to an mv source.
func (g *safeguard) checkMoveUnambiguous(ctx context.Context, arg string, from, to operand) error {
	if !g.moves || !strings.Contains(arg, "%") || !from.Scheme().ServesFiles() {
		return nil
	}
	listing, err := g.requests.listing(from, to, false)
	if err != nil {
		return err
	}
	return g.checkUnambiguous(ctx, arg, listing.GetPlace())
}

// checkUnambiguous rejects an argument with percent escapes if a file with that literal name exists, because the
// command would remove the file with the decoded name instead. server supplies the credentials for the argument's
// server.
func (g *safeguard) checkUnambiguous(ctx context.Context, arg string, server *pb.Endpoint) error {
	if server.GetRemote() != "" { // paths in a remote are never decoded
		return nil
	}
	for _, url := range address.LiteralURLs(g.locator.expandHost(arg)) {
		switch found, err := g.findsURL(ctx, url, server); {
		case err != nil:
			return err
		case found:
			return errAmbiguousURL(url)
		}
	}
	return nil
}

func errAmbiguousURL(literal string) error {
	name := urlPath(literal)
	return cli.WithAdvice(
		cli.Usagef("%s is ambiguous: that name exists on the server, but it also URL-decodes to %s", cli.ShownPath(name), cli.ShownPath(place.DecodeEscapes(name))),
		"For the literal name, replace each percent sign with %25. For the decoded name, type it without escapes.")
}

// urlPath returns a URL's path, which contains no credentials.
func urlPath(url string) string { return place.Of(url).Path() }

// findsURL reports whether url exists on the server or, for mv and rm, whether anything matches its wildcard.
func (g *safeguard) findsURL(ctx context.Context, url string, server *pb.Endpoint) (bool, error) {
	at := proto.CloneOf(server)
	at.Url, _ = place.CutLogin(url)
	s, err := g.Target.Session(ctx, g.App)
	if err != nil {
		return false, err
	}
	found, err := g.exists(ctx, s, at)
	w := address.CutWildcard(at.GetUrl())
	if found || err != nil || w == nil || (!g.moves && !g.removes) {
		return found, err
	}
	at.Url = w.Folder
	matches := w.Filter(true).Compile()
	deep := strings.Contains(strings.TrimSuffix(w.Name, "/"), "/") || strings.Contains(w.Name, "**")
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: at, Recursive: deep}) {
		if err != nil {
			return false, ignoreNotFound(err)
		}
		if matches.SelectsPath(client.EntryPath(entry)) {
			return true, nil
		}
	}
	return false, nil
}
