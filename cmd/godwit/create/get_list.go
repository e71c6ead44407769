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
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/session"
	"godwit/internal/manifest"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// readList returns the downloads of a local input file, and none if the list is on a server.
func (c *command) readList(args []string) ([]*file, error) {
	switch {
	case len(args) > 1 || (len(args) == 1 && (place.SchemeOf(args[0]).HasHost() || args[0] == "-")):
		return nil, cli.Usagef("with --input-file only a folder may follow: godwit get -i FILE [FOLDER]")
	case c.transfer.GetId() != "" || c.out != "":
		return nil, cli.Usagef("--id and --out name one download; they cannot be combined with --input-file")
	case len(c.checksum) > 0:
		return nil, cli.Usagef("a checksum applies to a single download; write it into the input file, or pass a checksum file with --checksum-file")
	case len(c.mirrors) > 0:
		return nil, cli.Usagef("a mirror applies to a single download; write it into the input file, after a tab")
	}
	if len(args) == 1 {
		c.folder = args[0]
		c.folderGiven = true
	}
	if c.isStoredList() {
		return nil, nil
	}
	saved, err := cli.File{Flag: "--input-file", Name: c.input, Stdin: c.App.Stdin, MaxSize: cli.MaxList}.Bytes()
	if err != nil {
		return nil, err
	}
	list, err := c.parseList(saved, c.base)
	if err != nil {
		return nil, err
	}
	if err := c.checkDestinations(list); err != nil {
		return nil, err
	}
	return c.listRequests(list)
}

// checkDestinations checks the destinations of a local list. Those of a Metalink are never remotes.
func (c *command) checkDestinations(list manifest.List) error {
	if list.Metalink {
		return nil
	}
	for _, e := range list.Entries {
		if err := cmp.Or(c.places.Check(e.Dir), c.places.Check(e.Dest)); err != nil {
			return cli.WithLocation(err, fmt.Sprintf("line %d", e.Line))
		}
	}
	return nil
}

// fetchList returns the downloads of a list on a server. Such a list cannot write outside the folder
// of the command, read local files, or direct credentials to another server.
func (c *command) fetchList(ctx context.Context, s *session.Session) ([]*file, error) {
	input, err := c.resolveChecked(c.input)
	if err != nil {
		return nil, err
	}
	template, err := c.request(downloads, &file{from: input, to: endAt(place.FileURL("/list"))})
	if err != nil {
		return nil, err
	}
	saved, err := c.document(ctx, s, "--input-file", c.input, template)
	if err != nil {
		return nil, cli.WithLocation(err, "--input-file")
	}
	list, err := c.parseList(saved, c.base)
	if err != nil {
		return nil, err
	}
	for i := range list.Entries {
		e := &list.Entries[i]
		// A list that is stored on a remote may name files of the same remote.
		if name, _, short := remote.Cut(e.URL); !place.SchemeOf(e.URL).IsRemote() && (!short || name != input.remote) {
			return nil, cli.Usagef("line %d of the list has no URL of a server; relative URLs need --base", e.Line)
		}
		if e.Dest != "" || e.Dir != "" {
			e.Dest = c.plainName(place.SafePath(e.Dir+"/"+e.Dest, e.URL))
			e.Dir = ""
		}
	}
	all, err := c.listRequests(list)
	for _, f := range all {
		c.dropDocumentLogin(f, c.input)
	}
	return all, err
}

// parseList reads a list and prints its warnings.
func (c *command) parseList(saved []byte, base string) (manifest.List, error) {
	list, err := manifest.Parse(saved, manifest.Options{Base: base, MaxBytes: cli.MaxList})
	if coded := (*errcode.Error)(nil); errors.As(err, &coded) {
		return list, &cli.Error{
			Code:    string(coded.Code),
			Message: cli.Printable(coded.Message),
			Advice:  "Correct the list.",
		}
	} else if err != nil {
		return list, cli.Usagef("%s", cli.Printable(err.Error()))
	}
	for _, warning := range list.Warnings {
		c.warn("%s", warning)
	}
	if list.Metalink {
		for i := range list.Entries {
			list.Entries[i].Dest = c.plainName(list.Entries[i].Dest)
		}
	}
	return list, nil
}

// isStoredList reports whether the node has to fetch the input file.
func (c *command) isStoredList() bool { return isSource(c.input) || c.places.Names(c.input) }

// plainName changes a file name from a document, if necessary, so that it is not interpreted as
// REMOTE:PATH.
func (c *command) plainName(name string) string {
	if c.places.Names(name) {
		return strings.Replace(name, ":", "_", 1)
	}
	return name
}

// listRequests makes the downloads of the input file.
func (c *command) listRequests(list manifest.List) ([]*file, error) {
	if i := slices.IndexFunc(list.Entries, func(e manifest.Entry) bool { return e.Dest == "-" }); i >= 0 {
		return nil, cli.Usagef("line %d: a download of a list cannot go to standard output", list.Entries[i].Line)
	}
	if len(list.Entries) == 0 {
		c.warn("the list contains no URLs")
	}
	all, err := c.requests(list.Entries)
	if err != nil {
		return nil, err
	}
	for _, f := range all {
		f.fromMetalink = list.Metalink
	}
	return c.distinct(askOnCollision(all))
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
func (c *command) requests(entries []manifest.Entry) ([]*file, error) {
	folder, err := address.CurrentFolder()
	if err != nil {
		return nil, err
	}
	var all []*file
	for _, e := range entries {
		f, err := c.entryRequest(e, folder)
		if err != nil && c.input != "" {
			err = cli.WithLocation(err, fmt.Sprintf("line %d", e.Line))
		}
		if err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, nil
}

// entryRequest makes the download of an entry.
func (c *command) entryRequest(e manifest.Entry, folder address.Folder) (f *file, err error) {
	f = &file{entry: e, absolute: c.folderGiven || destinationOf(e, c.folder) == destinationOf(e, "")}
	dest := e.Dest
	if dest != standardStream && !c.places.Names(dest) {
		dest = destinationOf(e, c.folder)
	}
	if f.from, err = c.resolve(e.URL); err != nil {
		return nil, err
	}
	if f.to, err = c.resolve(dest); err != nil {
		return nil, err
	}
	return f, c.prepareDownload(f, folder)
}

// dropDocumentLogin removes the credentials meant for the server of a document, such as a list or a
// Metalink, from a download that the document names.
func (c *command) dropDocumentLogin(f *file, document string) {
	if place, err := c.places.Resolve(document); err == nil {
		document = place.GetUrl()
	}
	bare, _ := place.CutLogin(document)
	c.dropCredentials(f.transfer, bare)
	_, userinfo := place.CutLogin(f.entry.URL)
	f.transfer.Headers = login.Add(f.transfer.GetHeaders(), userinfo)
}
