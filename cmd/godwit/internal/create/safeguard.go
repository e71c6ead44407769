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

// safeguard performs safety checks before files are removed. The node cannot perform them, because they depend on
// exactly what the user typed. See [plan.Destruction] for the remaining checks.
type safeguard struct {
	*invocation
	locator  *locator
	requests *requestBuilder
}

// checkNotRoot rejects moving the matches of a wildcard in the root folder. The node cannot check this itself, because
// without -r it sees only the individual files.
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

// checkNoTime checks the destination arguments with [plan.CheckNoTime]. Sources are not checked, because their names
// may legitimately contain {time}.
func checkNoTime(destinations ...string) error {
	for _, text := range destinations {
		if e := plan.CheckNoTime(text); e != nil {
			return cli.Usagef("%s", e.Message)
		}
	}
	return nil
}

// checkNotExpanded rejects an rm or mv command if the shell appears to have expanded an unquoted --include or --exclude
// pattern. The pattern's second match would then be treated as a positional argument.
func (g *safeguard) checkNotExpanded(args []string) error {
	removesSeveral := g.removes && len(args) > 1
	movesSeveral := g.moves && len(args) > 2
	hasSpare := removesSeveral || movesSeveral
	for typed := g.App.Args; hasSpare && len(typed) > 2; typed = typed[1:] {
		flag := typed[0]
		takesPattern := flag == "--include" || flag == "--exclude"
		if takesPattern && slices.Contains(args, typed[2]) && matchOnePattern(typed[1], typed[2]) {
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

// checkFoldersUnambiguous rejects a sync that removes files if percent escapes or trailing whitespace make its source
// ambiguous. With --delete, it checks both the source and the destination, because syncing from the wrong source would
// delete the copies of the intended one.
func (g *safeguard) checkFoldersUnambiguous(ctx context.Context, source, destination string, ends *pb.Transfer) error {
	if !g.destroys() {
		return nil
	}
	if err := g.checkFolderUnambiguous(ctx, source, ends.GetSource()); err != nil || g.delete == "" {
		return err
	}
	return g.checkFolderUnambiguous(ctx, destination, ends.GetDestination())
}

// checkFolderUnambiguous rejects a folder URL that could name two different folders, because of either percent escapes
// or trailing whitespace. The whitespace would normally be trimmed, so it is an error if a folder with the untrimmed
// name exists.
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

// checkMoveUnambiguous rejects an mv source with percent escapes if a file with that literal name exists, since mv
// would otherwise move a different file.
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
	if found || err != nil {
		return found, err
	}
	w := address.CutWildcard(at.GetUrl())
	removesFiles := g.moves || g.removes
	if w == nil || !removesFiles {
		return false, nil
	}
	at.Url = w.Folder
	matches := w.Filter(true).Compile()
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: at, Recursive: w.SpansFolders()}) {
		if err != nil {
			return false, ignoreNotFound(err)
		}
		if matches.SelectsPath(client.EntryPath(entry)) {
			return true, nil
		}
	}
	return false, nil
}
