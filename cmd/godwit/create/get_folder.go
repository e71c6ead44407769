package create

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"google.golang.org/protobuf/proto"

	"godwit/client"
	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// adviceTimeout bounds a listing that only serves to advise the user.
const adviceTimeout = 3 * time.Second

// folderFlags are the flags of get that apply to a folder too.
var folderFlags = []string{
	"recursive", "directory-prefix", "if-exists", "if-newer", "continue", "checksum-file",
	"header", "user", "load-cookies", "save-cookies", "proxy", "no-proxy", "proxy-insecure", "first-byte-timeout", "cacert", "cert", "key", "insecure-tls", "host-key",
	"ssh-config", "ssh-option", "pass", "pass-file", "ignore-size",
	"source-endpoint-url", "source-profile", "no-sign-request", "request-payer",
	"retries", "limit-rate", "total-rate", "priority", "cost-policy", "label", "detach", "timeout",
	"server", "quiet", "no-progress", "output", "data-dir", "log-level", "api-token-file", "namespace", "tls-key", "tls-cert", "tls-ca",
}

// singleFileFlag returns the name of a given flag that does not apply to a folder, or "".
func (g *getCommand) singleFileFlag() (name string) {
	g.spec.set.Visit(func(f *pflag.Flag) {
		if !slices.Contains(folderFlags, f.Name) {
			name = f.Name
		}
	})
	return name
}

// wildcardOf returns the wildcard of a source on the command line; nil if it has none.
func (g *getCommand) wildcardOf(arg string) *address.Wildcard {
	if g.spec.places.Names(arg) {
		return address.CutRemoteWildcard(arg)
	}
	return address.CutWildcard(address.Complete(arg))
}

// downloadFolder executes get -r.
func (g *getCommand) downloadFolder(ctx context.Context, args []string) error {
	if name := g.singleFileFlag(); name != "" {
		return cli.Usagef("--%s applies to single files, not to -r; 'godwit sync' has more options for folders", name)
	}
	if len(args) == 0 || len(args) > 2 || len(args) == 2 && place.SchemeOf(args[1]).HasHost() {
		return cli.Usagef("-r takes one folder: godwit get -r URL [DIR]")
	}
	source := args[0]
	if !g.spec.places.Names(source) {
		if source = address.Complete(source); !isSource(source) {
			err := cli.Usagef("%s is not a URL; local folders are copied with 'godwit sync'", cli.Printable(source))
			return g.spec.places.Advise(err, source)
		}
	}
	return g.Target.With(ctx, g.App, func(s *session.Session) error {
		if w := g.wildcardOf(args[0]); w != nil && g.expands(ctx, s, w) {
			return g.runSync(ctx, s, w.Folder, g.folderArgument(args, "."), w)
		}
		bare, _ := place.CutLogin(source)
		if _, below, ok := remote.Cut(source); ok && g.spec.places.Names(source) {
			bare = place.FileURL("/" + below)
		}
		return g.runSync(ctx, s, source, g.folderArgument(args, address.FolderName(bare)), nil)
	})
}

// folderArgument returns the DIR argument joined to --directory-prefix. If there is no such
// argument, it uses otherwise.
func (g *getCommand) folderArgument(args []string, otherwise string) string {
	dir := "./" + otherwise
	if len(args) == 2 {
		dir = args[1]
	}
	if g.folder == "" || strings.Contains(dir, "://") || path.IsAbs(dir) || g.spec.places.Names(dir) {
		return dir
	}
	if dir = path.Clean(dir); dir == "." {
		return g.folder
	}
	return strings.TrimSuffix(g.folder, "/") + "/" + dir
}

// downloadMatches downloads the files that match a source with a wildcard. It reports false if the
// command is for a single file.
func (g *getCommand) downloadMatches(ctx context.Context, args []string) (done bool, err error) {
	if len(args) == 0 || len(args) > 2 || len(args) == 2 && (place.SchemeOf(args[1]).HasHost() || args[1] == "-") || g.singleFileFlag() != "" {
		return false, nil
	}
	w := g.wildcardOf(args[0])
	if w == nil {
		return false, nil
	}
	if s, err := g.Target.Session(ctx, g.App); err != nil || !g.expands(ctx, s, w) {
		return err != nil, err
	}
	return true, g.Target.With(ctx, g.App, func(s *session.Session) error {
		dir := g.folderArgument(args, ".")
		if info, err := os.Stat(dir); len(args) == 2 && !place.NamesFolder(dir) && !strings.HasSuffix(dir, ":") && (err != nil || !info.IsDir()) {
			return cli.Usagef("the URL is a pattern, so DEST must be a folder: end it with a slash")
		}
		return g.runSync(ctx, s, w.Folder, dir, w)
	})
}

// expands reports whether w should be treated as a pattern. That is the case if no entry has that
// literal name and at least one file matches. In case of doubt w is treated as a name, so that its
// download reports the error.
func (g *getCommand) expands(ctx context.Context, s *session.Session, w *address.Wildcard) bool {
	c := &syncCommand{get: *g}
	folder, err := c.locate(w.Folder, "URL")
	if err != nil || g.spec.places.ApplyFlags(folder, nil) != nil || c.connect(folder, &c.source, false) != nil {
		return false
	}
	file := &pb.Transfer{Source: withoutLogin(folder), Headers: folder.GetHeaders(), Network: folder.GetNetwork()}
	file.Source.Url = place.BelowURL(strings.TrimSuffix(folder.GetUrl(), "/")+"/", strings.TrimSuffix(w.Name, "/"))
	found, err := s.InspectSource(ctx, file, &pb.InspectSourceRequest{})
	if code := errcode.Code(client.CodeOf(err)); err == nil && found.Size != nil || err != nil && code != errcode.SourceMissing && code != errcode.Status {
		return false
	}
	filter := w.Filter(g.recursive).Compile()
	matched := false
	recursive := g.recursive || strings.Contains(w.Name, "/") || strings.Contains(w.Name, "**")
	// On a file server, a non-recursive listing is read to its end, so that every matching symbolic
	// link gets a warning.
	toEnd := !recursive && place.SchemeOf(folder.GetUrl()).ReadsUnchecked()
	for entry, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: folder, Recursive: recursive}) {
		name := entry.GetPath()
		if err != nil || name == w.Name || strings.HasPrefix(name, strings.TrimSuffix(w.Name, "/")+"/") {
			return false
		}
		selected := !entry.GetDir() && filter.SelectsPath(name)
		if selected && entry.GetLink() {
			g.warn("%s is skipped: it is a symbolic link; download it by its own URL", cli.Printable(name))
		}
		if matched = matched || selected && !entry.GetLink(); matched && !toEnd && name > w.Name+"/" {
			break
		}
	}
	if !matched && strings.Contains(w.Name, "*") {
		g.warn("no file matches %s", cli.Printable(w.Name))
	}
	return matched
}

// withoutLogin returns an endpoint without the headers and network settings of its server.
func withoutLogin(end *pb.Endpoint) *pb.Endpoint {
	end = proto.CloneOf(end)
	end.Headers, end.Network = nil, nil
	return end
}

// runSync downloads the files of a folder, or those that match a wildcard, in one run that deletes
// nothing.
func (g *getCommand) runSync(ctx context.Context, s *session.Session, source, dir string, w *address.Wildcard) (err error) {
	c := &syncCommand{get: *g}
	want := &pb.Sync{IfExists: existsPolicy(cmp.Or(g.spec.ifExists, "fail"))}
	if want.Template, err = c.template(source, dir); err != nil {
		return err
	}
	from, to := want.GetTemplate().GetSource(), want.GetTemplate().GetDestination()
	if want.Checksums, err = c.checksums(ctx, s, from); err != nil {
		return err
	}
	if w != nil {
		filter := w.Filter(g.recursive)
		want.Filter = &pb.SyncFilter{Include: filter.Include, Exclude: filter.Exclude}
	}
	// Give this sync its own name, so that it does not affect the settings and runs of other syncs
	// between these folders.
	identity := []string{from.GetRemote(), place.ShownLocation(from.GetUrl()), to.GetRemote(), place.ShownLocation(to.GetUrl())}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", append(identity, want.GetFilter().GetInclude()...)))
	want.Name = fmt.Sprintf("get-%x", sum[:8])
	return submit.RunSync(ctx, &g.Job, s, want)
}

// warnOfIndex warns if a download has saved the index page of a folder under a name that does not
// suggest a web page.
func (g *getCommand) warnOfIndex(ctx context.Context, s *session.Session, t *pb.Transfer) {
	if !place.SchemeOf(t.GetSource().GetUrl()).TakesHTTPOptions() || path.Ext(t.GetDestination().GetUrl()) == ".html" ||
		cmp.Or(t.GetMethod(), http.MethodGet) != http.MethodGet || g.Detached() {
		return
	}
	done, err := s.Get(ctx, t.GetId())
	isPage := slices.ContainsFunc(done.GetResponse().GetHeaders(), func(h *pb.Header) bool {
		return strings.EqualFold(h.GetName(), "Content-Type") && content.IsPage(h.GetValue())
	})
	if err != nil || !isPage || !strings.HasSuffix(done.GetResponse().GetActualUrl(), "/") {
		return
	}
	if listsFiles(ctx, s, t) {
		g.warn("this is the index page of a folder; to download the files in the folder, use get -r")
	}
}

// adviseOfFolder adds advice to the error of a download whose source is a folder. S3 and FTP servers
// report a folder as a missing file.
func adviseOfFolder(ctx context.Context, s *session.Session, t *pb.Transfer, err error) error {
	scheme := place.SchemeOf(t.GetSource().GetUrl())
	if (scheme.HasBuckets() || scheme.ReadsUnchecked() && !scheme.SSH) && cli.Describe(err).GetCode() == string(errcode.SourceMissing) && listsFiles(ctx, s, t) {
		return cli.WithAdvice(err, "The URL names a folder; download its files with get -r.")
	}
	return err
}

// listsFiles reports whether the source of a download is a folder with entries.
func listsFiles(ctx context.Context, s *session.Session, t *pb.Transfer) bool {
	place, e := place.ParseFolder(t.GetSource().GetUrl(), "url")
	if e != nil {
		return false
	}
	folder := proto.CloneOf(t.GetSource())
	if folder.Url = place.URL(); place.Scheme().HasHost() {
		folder.Headers, folder.Network = t.GetHeaders(), t.GetNetwork()
	}
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	for _, err := range s.Entries(ctx, &pb.ListEntriesRequest{Place: folder}) {
		return err == nil
	}
	return false
}
