package create

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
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

// listReader converts the entries of lists and Metalinks to downloads.
type listReader struct {
	*command
	// folderGiven reports that folder is the argument after a list, not the value of --directory-prefix.
	folderGiven bool
}

// readList returns the downloads of a local input file, and none if the list is on a server.
func (r *listReader) readList(args []string) ([]*file, error) {
	switch {
	case len(args) > 1 || (len(args) == 1 && (place.SchemeOf(args[0]).HasHost() || args[0] == "-")):
		return nil, cli.Usagef("with --input-file only a folder may follow: godwit get -i FILE [FOLDER]")
	case r.transfer.GetId() != "" || r.out != "":
		return nil, cli.Usagef("--id and --out name one download; they cannot be combined with --input-file")
	case len(r.downloader.checksum) > 0:
		return nil, cli.Usagef("a checksum applies to a single download; write it into the input file, or pass a checksum file with --checksum-file")
	case len(r.mirrors) > 0:
		return nil, cli.Usagef("a mirror applies to a single download; write it into the input file, after a tab")
	}
	if len(args) == 1 {
		r.folder = args[0]
		r.folderGiven = true
	}
	if r.isStoredList() {
		return nil, nil
	}
	saved, err := cli.File{Flag: "--input-file", Name: r.input, Stdin: r.App.Stdin, MaxSize: cli.MaxList}.Bytes()
	if err != nil {
		return nil, err
	}
	list, err := r.parseList(saved, r.base)
	if err != nil {
		return nil, err
	}
	if err := r.checkDestinations(list); err != nil {
		return nil, err
	}
	return r.listRequests(list)
}

// checkDestinations checks the destinations of a local list. Those of a Metalink are never remotes.
func (r *listReader) checkDestinations(list manifest.List) error {
	if list.Metalink {
		return nil
	}
	for _, e := range list.Entries {
		if err := cmp.Or(r.places.Check(e.Dir), r.places.Check(e.Dest)); err != nil {
			return cli.WithLocation(err, fmt.Sprintf("line %d", e.Line))
		}
	}
	return nil
}

// fetchList returns the downloads of a list on a server. Such a list cannot write outside the folder
// of the command, read local files, or direct credentials to another server.
func (r *listReader) fetchList(ctx context.Context, s *session.Session) ([]*file, error) {
	input, err := r.locator.resolveChecked(r.input)
	if err != nil {
		return nil, err
	}
	template, err := r.downloader.request(&file{from: input, to: operandAt(place.FileURL("/list"))})
	if err != nil {
		return nil, err
	}
	saved, err := r.documents.read(ctx, s, "--input-file", r.input, template)
	if err != nil {
		return nil, cli.WithLocation(err, "--input-file")
	}
	list, err := r.parseList(saved, r.base)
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
			e.Dest = r.plainName(place.SafePath(e.Dir+"/"+e.Dest, e.URL))
			e.Dir = ""
		}
	}
	all, err := r.listRequests(list)
	for _, f := range all {
		r.dropDocumentLogin(f, r.input)
	}
	return all, err
}

// parseList reads a list and prints its warnings.
func (r *listReader) parseList(saved []byte, base string) (manifest.List, error) {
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
		r.warn("%s", warning)
	}
	if list.Metalink {
		for i := range list.Entries {
			list.Entries[i].Dest = r.plainName(list.Entries[i].Dest)
		}
	}
	return list, nil
}

// isStoredList reports whether the node has to fetch the input file.
func (r *listReader) isStoredList() bool { return isSource(r.input) || r.places.Names(r.input) }

// plainName changes a file name from a document, if necessary, so that it is not interpreted as
// REMOTE:PATH.
func (r *listReader) plainName(name string) string {
	if r.places.Names(name) {
		return strings.Replace(name, ":", "_", 1)
	}
	return name
}

// listRequests makes the downloads of the input file.
func (r *listReader) listRequests(list manifest.List) ([]*file, error) {
	if i := slices.IndexFunc(list.Entries, func(e manifest.Entry) bool { return e.Dest == "-" }); i >= 0 {
		return nil, cli.Usagef("line %d: a download of a list cannot go to standard output", list.Entries[i].Line)
	}
	if len(list.Entries) == 0 {
		r.warn("the list contains no URLs")
	}
	r.PipedList = isPipe(r.input)
	boundGarbage(len(list.Entries))
	all, err := r.entryRequests(list.Entries)
	if err != nil {
		return nil, err
	}
	for _, f := range all {
		f.fromMetalink = list.Metalink
	}
	return r.downloader.distinct(askOnCollision(all))
}

// isPipe reports whether an input file is standard input, or cannot be read twice for another reason.
func isPipe(name string) bool {
	if name == "-" || name == "/dev/stdin" {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular()
}

// boundGarbage limits the growth of the heap between two collections for a long list. That saves a
// fifth of the memory or more, and at least doubles the work of the collector. GOGC takes precedence.
func boundGarbage(entries int) {
	const (
		longList = 5000
		hugeList = 50_000
	)
	switch {
	case os.Getenv("GOGC") != "":
	case entries >= hugeList:
		debug.SetGCPercent(25)
	case entries >= longList:
		debug.SetGCPercent(40)
	}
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

// entryRequests makes a transfer of each entry.
func (r *listReader) entryRequests(entries []manifest.Entry) ([]*file, error) {
	folder, err := address.CurrentFolder()
	if err != nil {
		return nil, err
	}
	var all []*file
	for _, e := range entries {
		f, err := r.entryRequest(e, folder)
		if err != nil && r.input != "" {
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
func (r *listReader) entryRequest(e manifest.Entry, folder address.Folder) (f *file, err error) {
	f = &file{entry: e, absolute: r.folderGiven || destinationOf(e, r.folder) == destinationOf(e, "")}
	dest := e.Dest
	if dest != standardStream && !r.places.Names(dest) {
		dest = destinationOf(e, r.folder)
	}
	if f.from, err = r.locator.resolve(e.URL); err != nil {
		return nil, err
	}
	if f.to, err = r.locator.resolve(dest); err != nil {
		return nil, err
	}
	return f, r.downloader.prepare(f, folder)
}

// dropDocumentLogin removes the credentials meant for the server of a document, such as a list or a
// Metalink, from a download that the document names.
func (r *listReader) dropDocumentLogin(f *file, document string) {
	if place, err := r.places.Resolve(document); err == nil {
		document = place.GetUrl()
	}
	bare, _ := place.CutLogin(document)
	t := f.request.Message()
	r.connector.dropCredentials(t, bare)
	_, userinfo := place.CutLogin(f.entry.URL)
	t.Headers = login.Add(t.GetHeaders(), userinfo)
	f.request = r.downloader.requests.Pack(t)
}
