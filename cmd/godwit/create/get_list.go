package create

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/internal/manifest"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// maxUnpackedList bounds a compressed list after decompression, in bytes.
const maxUnpackedList = 256 << 20

// downloadRequest is one download of the command line or of a list.
type downloadRequest struct {
	transfer *pb.Transfer
	// entry is the entry from which the transfer was built. On the command line, its Line is the
	// position among the URLs.
	entry manifest.Entry
	// required are the checksums that the user has given, all of which are checked. listed are the
	// checksums from lists and documents, of which the strongest is checked.
	required, listed []content.Checksum
	// named reports that the destination has an explicit name. nameless reports that the server has
	// yet to supply the name. askedName reports that the name is left to the server, and stays set
	// after the server has supplied it.
	named, nameless, askedName bool
	// absolute reports that the destination does not depend on --directory-prefix.
	absolute     bool
	fromMetalink bool
}

// readList returns the downloads of a local input file, and none if the list is on a server.
func (g *getCommand) readList(args []string) ([]*downloadRequest, error) {
	switch {
	case len(args) > 1 || len(args) == 1 && (place.SchemeOf(args[0]).HasHost() || args[0] == "-"):
		return nil, cli.Usagef("with --input-file only a folder may follow: godwit get -i FILE [FOLDER]")
	case g.spec.id != "" || g.out != "":
		return nil, cli.Usagef("--id and --out name one download; they cannot be combined with --input-file")
	case len(g.checksum) > 0:
		return nil, cli.Usagef("a checksum applies to a single download; write it into the input file, or pass a checksum file with --checksum-file")
	case len(g.spec.mirrors) > 0:
		return nil, cli.Usagef("a mirror applies to a single download; write it into the input file, after a tab")
	}
	if len(args) == 1 {
		g.folder, g.folderGiven = args[0], true
	}
	if g.isStoredList() {
		return nil, nil
	}
	saved, err := cli.File{Flag: "--input-file", Name: g.input, Stdin: g.App.Stdin}.Bytes()
	if err != nil {
		return nil, err
	}
	list, err := g.parseList(saved, g.base)
	if err != nil {
		return nil, err
	}
	if err := g.checkDestinations(list); err != nil {
		return nil, err
	}
	return g.listRequests(list)
}

// checkDestinations checks the destinations of a local list. Those of a Metalink are never remotes.
func (g *getCommand) checkDestinations(list manifest.List) error {
	if list.Metalink {
		return nil
	}
	for _, e := range list.Entries {
		if err := cmp.Or(g.spec.places.Check(e.Dir), g.spec.places.Check(e.Dest)); err != nil {
			return cli.WithLocation(err, fmt.Sprintf("line %d", e.Line))
		}
	}
	return nil
}

// fetchList returns the downloads of a list on a server. Such a list cannot write outside the folder
// of the command, read local files, or direct credentials to another server.
func (g *getCommand) fetchList(ctx context.Context, s *session.Session) ([]*downloadRequest, error) {
	input, err := g.spec.places.Locate(g.input)
	if err != nil {
		return nil, err
	}
	template, err := g.spec.build(input, &pb.Endpoint{Url: place.FileURL("/list")})
	if err != nil {
		return nil, err
	}
	saved, err := g.document(ctx, s, g.input, template)
	if err != nil {
		return nil, cli.WithLocation(err, "--input-file")
	}
	list, err := g.parseList(saved, g.base)
	if err != nil {
		return nil, err
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		// A list that is stored on a remote may name files of the same remote.
		if name, _, short := remote.Cut(e.URL); !place.SchemeOf(e.URL).IsRemote() && (!short || name != input.GetRemote()) {
			return nil, cli.Usagef("line %d of the list has no URL of a server; relative URLs need --base", e.Line)
		}
		if e.Dest != "" || e.Dir != "" {
			e.Dest, e.Dir = g.plainName(place.SafePath(e.Dir+"/"+e.Dest, e.URL)), ""
		}
	}
	all, err := g.listRequests(list)
	for _, o := range all {
		g.dropCredentials(o, g.input)
	}
	return all, err
}

// parseList reads a list and prints its warnings.
func (g *getCommand) parseList(saved []byte, base string) (manifest.List, error) {
	list, err := manifest.Parse(saved, manifest.Options{Base: base, MaxBytes: maxUnpackedList})
	if coded := (*errcode.Error)(nil); errors.As(err, &coded) {
		return list, &cli.Error{Code: string(coded.Code), Message: cli.Printable(coded.Message), Advice: "Correct the list."}
	} else if err != nil {
		return list, cli.Usagef("%s", cli.Printable(err.Error()))
	}
	for _, warning := range list.Warnings {
		g.warn("%s", warning)
	}
	if list.Metalink {
		for i := range list.Entries {
			list.Entries[i].Dest = g.plainName(list.Entries[i].Dest)
		}
	}
	return list, nil
}

// isStoredList reports whether the node has to fetch the input file.
func (g *getCommand) isStoredList() bool { return isSource(g.input) || g.spec.places.Names(g.input) }

// plainName changes a file name from a document, if necessary, so that it is not interpreted as
// REMOTE:PATH.
func (g *getCommand) plainName(name string) string {
	if g.spec.places.Names(name) {
		return strings.Replace(name, ":", "_", 1)
	}
	return name
}

// listRequests makes the downloads of the input file.
func (g *getCommand) listRequests(list manifest.List) ([]*downloadRequest, error) {
	if i := slices.IndexFunc(list.Entries, func(e manifest.Entry) bool { return e.Dest == "-" }); i >= 0 {
		return nil, cli.Usagef("line %d: a download of a list cannot go to standard output", list.Entries[i].Line)
	}
	if len(list.Entries) == 0 && !g.Quiet.Quiet {
		g.warn("the list contains no URLs")
	}
	all, err := g.requests(list.Entries)
	if err != nil {
		return nil, err
	}
	for _, o := range all {
		o.fromMetalink = list.Metalink
	}
	return g.distinct(askOnCollision(all))
}

// destinationOf joins the folder and the name of an entry. The entry's own folder takes precedence
// over the command's folder.
func destinationOf(e manifest.Entry, folder string) string {
	if e.Dir != "" {
		folder = e.Dir
	}
	if folder == "" || strings.Contains(e.Dest, "://") || strings.HasPrefix(e.Dest, "/") {
		return e.Dest
	}
	if folder = strings.TrimSuffix(folder, "/") + "/"; place.SchemeOf(folder).Known() {
		return place.BelowURL(folder, strings.TrimPrefix(e.Dest, "./"))
	}
	return folder + e.Dest
}

// requests makes a transfer of each entry.
func (g *getCommand) requests(entries []manifest.Entry) ([]*downloadRequest, error) {
	folder, err := address.CurrentFolder()
	if err != nil {
		return nil, err
	}
	var all []*downloadRequest
	for _, e := range entries {
		o, err := g.entryRequest(e, folder)
		if err != nil && g.input != "" {
			err = cli.WithLocation(err, fmt.Sprintf("line %d", e.Line))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	return all, nil
}

// distinct merges repeated entries, and rejects different entries with the same destination.
func (g *getCommand) distinct(all []*downloadRequest) ([]*downloadRequest, error) {
	writers := map[string]*downloadRequest{}
	var kept []*downloadRequest
	for _, o := range all {
		to := o.transfer.GetDestination().GetUrl()
		key := address.Identity(to, o.transfer.GetDestination())
		if o.nameless { // its destination is not final
			key += "\n" + o.transfer.GetId()
		}
		switch first := writers[key]; {
		case first == nil:
			writers[key] = o
			kept = append(kept, o)
		case first.transfer.GetId() != o.transfer.GetId():
			what, how := "lines", "add a tab and another name to one of the lines"
			if g.input == "" {
				what, how = "URLs", "get them one by one, with a DEST"
			}
			return nil, cli.Usagef("%s %d and %d have the same destination %s; %s", what, first.entry.Line, o.entry.Line, cli.ShownPlace(to), how)
		default:
			if err := g.merge(first, o); err != nil {
				return nil, err
			}
		}
	}
	return kept, nil
}

// merge adds the checks of a repeated entry to the first one.
func (g *getCommand) merge(first, again *downloadRequest) error {
	first.required, first.listed = slices.Concat(first.required, again.required), slices.Concat(first.listed, again.listed)
	if size := again.transfer.ExpectedSize; size != nil {
		if own := first.transfer.GetExpectedSize(); own > 0 && own != *size {
			return cli.Usagef("lines %d and %d have different sizes for %s", first.entry.Line, again.entry.Line, first.name())
		}
		first.transfer.ExpectedSize = size
	}
	if a, b := first.entry, again.entry; len(b.Mirrors) > 0 && !slices.Equal(a.Mirrors, b.Mirrors) || len(b.Headers) > 0 && !slices.Equal(a.Headers, b.Headers) {
		g.warn("a download is listed more than once; only the mirrors and headers of its first line are used")
	}
	return nil
}

func (g *getCommand) entryRequest(e manifest.Entry, folder address.Folder) (*downloadRequest, error) {
	spec := g.spec
	spec.mirrors = e.Mirrors
	spec.headers = append(append([]string(nil), spec.headers...), e.Headers...)
	dest := e.Dest
	switch {
	case dest == "-":
		var err error
		if dest, err = g.stdoutFile(e.URL); err != nil {
			return nil, err
		}
	case (g.folder != "" || e.Dir != "") && !g.spec.places.Names(dest):
		dest = destinationOf(e, g.folder)
	}
	from, err := g.spec.places.Resolve(e.URL)
	if err != nil {
		return nil, err
	}
	to, err := g.spec.places.Resolve(dest)
	if err != nil {
		return nil, err
	}
	source, dest := from.GetUrl(), to.GetUrl()
	destination, err := folder.Resolve(dest, source)
	keepsName := g.literal && !place.SchemeOf(source).TakesHTTPOptions()
	if err == nil && keepsName {
		destination, err = resolveKeepingName(folder, dest, from)
	}
	if err != nil {
		return nil, err
	}
	to.Url = destination
	t, err := spec.build(from, to)
	if err != nil {
		return nil, g.spec.places.Advise(err, e.URL)
	}
	if e.Size > 0 {
		t.ExpectedSize = &e.Size
	}
	// Find out whether dest names the file: if it does, a different URL resolves to the same
	// destination.
	other, err := folder.Resolve(dest, "http://localhost/other-"+t.GetId())
	o := &downloadRequest{transfer: t, entry: e, required: slices.Clone(g.checksum), listed: e.Checksums, named: other == destination}
	o.absolute = g.folderGiven || destinationOf(e, g.folder) == destinationOf(e, "")
	o.nameless = !o.named && !keepsName && g.asksServerForName(source)
	o.askedName = o.nameless
	return o, err
}
