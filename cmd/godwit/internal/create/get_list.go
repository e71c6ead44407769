package create

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"runtime"
	"strings"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/login"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	"godwit/transfer/place"
	"godwit/transfer/remote"
)

// listReader converts list and Metalink entries to downloads.
type listReader struct {
	*command
	// folderGiven is set if the destination folder came from a positional argument rather than from --directory-prefix.
	folderGiven bool
	// current is reused for each entry to avoid an allocation, because garbage collection is expensive while a long
	// list is in memory.
	current operands
}

// readList returns the downloads listed in a local input file. It returns nil if the list is remote.
func (r *listReader) readList(args []string) ([]*file, error) {
	switch {
	case len(args) > 1 || (len(args) == 1 && (place.SchemeOf(args[0]).HasHost() || args[0] == "-")):
		return nil, cli.Usagef("--input-file accepts only a destination folder as an argument: godwit get -i FILE [FOLDER]")
	case r.transfer.GetId() != "" || r.out.Path != "" || len(r.out.URLs) > 0:
		return nil, cli.Usagef("--id and --out cannot be used with --input-file")
	case len(r.downloader.checksum) > 0:
		return nil, cli.Usagef("--checksum cannot be used with --input-file; add checksums to the input file, or use --checksum-file")
	case len(r.mirrors) > 0:
		return nil, cli.Usagef("--mirror cannot be used with --input-file; add mirrors to the input file, separated by tabs")
	case isSameFile(r.ReportFile, r.input), isSameFile(r.ReportFile, r.FailedFile):
		return nil, cli.Usagef("--report would overwrite the input file %s", cli.Printable(r.ReportFile))
	case r.ReportFile == standardStream, r.FailedFile == standardStream:
		return nil, cli.Usagef("--report and --save-failed require a file name; for standard output, use /dev/stdout with --quiet")
	}
	if len(args) == 1 {
		r.folder = args[0]
		r.folderGiven = true
	}
	if r.isStoredList() {
		return nil, nil
	}
	saved, err := r.documents.readFile("--input-file", r.input)
	if err != nil {
		return nil, err
	}
	return r.listRequests([][]byte{saved}, func(e *manifest.Entry, inMetalink bool) error {
		if inMetalink { // Metalink destinations are never remotes
			return nil
		}
		return cmp.Or(r.places.Check(e.Dir), r.places.Check(e.Dest))
	})
}

// entryCheck validates an input file entry. It may modify the entry.
type entryCheck func(e *manifest.Entry, inMetalink bool) error

// validEntries returns the valid entries of list and records the others as rejected.
func (r *listReader) validEntries(list manifest.List, check entryCheck) []manifest.Entry {
	valid := list.Entries[:0]
	for i := range list.Entries {
		e := &list.Entries[i]
		err := check(e, list.Metalink)
		if err == nil && e.Dest == standardStream {
			err = cli.Usagef("cannot download a list entry to standard output")
		}
		if err != nil {
			r.downloader.reject(*e, atLine(err, e.Line))
		} else {
			valid = append(valid, *e)
		}
	}
	return valid
}

// fetchList returns the downloads in a remote list. A remote list is not allowed to write outside the command's folder,
// read local files, or send credentials to another server.
func (r *listReader) fetchList(ctx context.Context, s *session.Session) ([]*file, error) {
	input, err := r.locator.resolveChecked(r.input)
	if err != nil {
		return nil, err
	}
	template, err := r.downloader.request(&file{operands: &operands{from: input, to: operandAt(place.FileURL("/list"))}})
	if err != nil {
		return nil, err
	}
	pages, err := manifest.ReadPages(r.input, cli.MaxList, func(url string) (manifest.Page, error) {
		page, err := r.documents.read(ctx, s, "--input-file", url, template)
		if err != nil && url != r.input {
			err = cli.WithLocation(err, "next page")
		}
		return page, err
	})
	if err != nil {
		return nil, cli.WithLocation(err, "--input-file")
	}
	all, err := r.listRequests(pages, func(e *manifest.Entry, _ bool) error {
		// Entries must be server URLs, so that a downloaded list cannot read local files. As an exception, a list
		// fetched from a named remote may refer to files on that remote.
		name, _, short := remote.Cut(e.URL)
		onListRemote := short && name == input.remote
		if !place.SchemeOf(e.URL).OverNetwork() && !onListRemote {
			return cli.Usagef("list entry is not a server URL; use --base for relative URLs")
		}
		if e.Dest != "" || e.Dir != "" {
			e.Dest = r.plainName(place.SafePath(e.Dir+"/"+e.Dest, e.URL))
			e.Dir = ""
		}
		return nil
	})
	for _, f := range all {
		r.dropDocumentLogin(f, r.input)
	}
	return all, err
}

// parseList parses a list and prints its warnings. take may be nil; see [manifest.Options.Take].
func (r *listReader) parseList(pages [][]byte, base string, take func(manifest.List)) (manifest.List, error) {
	options := manifest.Options{
		Base:        base,
		MaxBytes:    cli.MaxList,
		URLColumn:   r.urlColumn,
		SkipInvalid: true,
		IsRemote:    r.places.Names,
		IsFolder:    isLocalFolder,
		Take:        take,
	}
	list, err := manifest.ParsePages(pages, options)
	if err != nil {
		return list, listError(err)
	}
	for _, invalid := range list.Invalid {
		r.downloader.rejectText(invalid.Line, invalid.Text, listError(invalid.Err))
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

// isStoredList reports whether the input file is a URL or on a remote, so that the node must fetch it.
func (r *listReader) isStoredList() bool { return isSource(r.input) || r.places.Names(r.input) }

// plainName modifies a file name taken from a document, if necessary, so that it is not interpreted as REMOTE:PATH.
func (r *listReader) plainName(name string) string {
	if r.places.Names(name) {
		return strings.Replace(name, ":", "_", 1)
	}
	return name
}

// listRequests builds the downloads for the input file.
func (r *listReader) listRequests(pages [][]byte, check entryCheck) ([]*file, error) {
	var all []*file
	var failed error
	take := func(part manifest.List) {
		if failed != nil {
			return
		}
		if len(all) == 0 && len(part.Entries) >= longList {
			runtime.GC() // the last GC saw two copies of the text and set its heap target too high
		}
		var files []*file
		if files, failed = r.entryRequests(r.validEntries(part, check)); failed != nil {
			all = nil // free memory for parsing the rest of the text
		}
		for _, f := range files {
			if part.Metalink {
				f.edit().fromMetalink = true
			}
		}
		all = append(all, files...)
		tuneCollector(len(all))
	}
	tuneCollector(bytes.Count(pages[0], []byte("\n"))) // an underestimate for pages and single-line JSON; take corrects it
	rest, err := r.parseList(pages, r.base, take)
	if err != nil {
		return nil, err
	}
	take(rest)
	if failed != nil {
		return nil, failed
	}
	if len(all)+len(r.downloader.rejected) == 0 {
		r.warn("list contains no URLs")
	}
	r.PipedList = isPipe(r.input)
	return r.downloader.distinct(r.downloader.askOnCollision(all))
}

// isSameFile reports whether two paths refer to the same file. Either may be empty.
func isSameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return a != "" && (a == b || os.SameFile(first, second))
}

func isLocalFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// isPipe reports whether an input file is standard input or otherwise cannot be read twice.
func isPipe(name string) bool {
	if name == "-" || name == "/dev/stdin" {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular()
}

// destinationOf joins an entry's folder and name. The entry's own folder takes precedence over folder.
func destinationOf(e manifest.Entry, folder string) string {
	folder = cmp.Or(e.Dir, folder)
	isAbsolute := strings.Contains(e.Dest, "://") || strings.HasPrefix(e.Dest, "/")
	if folder == "" || isAbsolute {
		return e.Dest
	}
	if folder = strings.TrimSuffix(folder, "/") + "/"; place.SchemeOf(folder).Known() {
		return place.BelowURL(folder, strings.TrimPrefix(e.Dest, "./"))
	}
	return folder + strings.TrimPrefix(e.Dest, "./")
}

// lacksName reports whether an entry's destination is empty or only a folder.
func lacksName(e manifest.Entry) bool { return e.Dest == "" || strings.HasSuffix(e.Dest, "/") }

// pathOfURL returns the relative destination of a URL for --force-directories. This is normally just the folder, so
// that the file is named in the usual way. For a URL that ends in a slash, it is the path of index.html in that folder.
func pathOfURL(from place.Place, base string) string {
	bare, _ := place.CutLogin(from.URL())
	from = place.Of(bare)
	folder, name := path.Split(from.Path())
	bareBase, _ := place.CutLogin(base)
	root := place.Of(bareBase)
	rootFolder, _ := path.Split(root.Path())
	if root.Scheme().HasBuckets() && !root.IsFolder() { // a bucket base URL is always a prefix
		rootFolder = root.Path() + "/"
	}
	folder = strings.TrimPrefix(from.Host()+"/"+folder, root.Host()+"/"+rootFolder)
	// The "./" keeps HOST:PORT from being mistaken for a remote.
	index := "./" + place.SafePath(folder+indexPage, "")
	if name == "" && !strings.Contains(bare, "?") {
		return index
	}
	return strings.TrimSuffix(index, indexPage)
}

// indexPage is the file name for a URL that ends in a slash, as in wget.
const indexPage = "index.html"

// entryRequests builds a download for each entry.
func (r *listReader) entryRequests(entries []manifest.Entry) ([]*file, error) {
	folder, err := address.CurrentFolder()
	if err != nil {
		return nil, err
	}
	var all []*file
	for _, e := range entries {
		if err := r.checks.count(); err != nil {
			return nil, err
		}
		f, err := r.entryRequest(e, folder)
		switch {
		case err == nil:
			all = append(all, f)
		case r.input == "":
			return nil, err
		default:
			r.downloader.reject(e, atLine(err, e.Line))
		}
	}
	return all, nil
}

// listID returns an ID for an input list. It depends only on the first URL, so that it stays the same when lines are
// appended and the command is run again.
func listID(firstURL string) *string {
	return new(fmt.Sprintf("%.16x", sha256.Sum256([]byte(firstURL))))
}

// entryRequest builds the download for an entry.
func (r *listReader) entryRequest(e manifest.Entry, folder address.Folder) (f *file, err error) {
	e.URL = strings.Clone(e.URL) // let the rest of the line be freed
	if r.input != "" && r.transfer.ListId == nil {
		r.transfer.ListId = listID(e.URL)
	}
	r.current = operands{entry: e}
	f = &file{operands: &r.current, absolute: r.folderGiven || destinationOf(e, r.folder) == destinationOf(e, "")}
	if f.from, err = r.locator.resolve(e.URL); err != nil {
		return nil, err
	}
	// Ignore --force-directories if the list entry specifies a folder. A list written by --save-failed already includes
	// the folder derived from the URL, which must not be added twice.
	listsFolder := e.Dest != "" && r.input != ""
	if r.forceDirectories && lacksName(e) && !listsFolder {
		f.entry.Dest = destinationOf(manifest.Entry{Dest: pathOfURL(f.from.Place, r.base)}, e.Dest)
	}
	dest := f.entry.Dest
	if dest != standardStream && !r.places.Names(dest) {
		dest = destinationOf(f.entry, r.folder)
	}
	if f.to, err = r.locator.resolve(dest); err != nil {
		return nil, err
	}
	err = r.downloader.prepare(f, folder)
	f.operands = nil
	return f, err
}

// dropDocumentLogin keeps the credentials for an input list or Metalink from leaking to other servers. It removes them
// from the download f unless f is on the same server as the document.
func (r *listReader) dropDocumentLogin(f *file, document string) {
	if place, err := r.places.Resolve(document); err == nil {
		document = place.GetUrl()
	}
	bare, _ := place.CutLogin(document)
	t := f.request.Message()
	r.connector.dropCredentials(t, bare)
	_, userinfo := place.CutLogin(f.read().entry.URL)
	t.Headers = login.Add(t.GetHeaders(), userinfo)
	f.request = r.downloader.requests.Pack(t)
}
