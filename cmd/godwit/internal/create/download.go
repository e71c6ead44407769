package create

import (
	"cmp"
	"slices"
	"strings"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// maxBody is the number of bytes read from a --body file. It is one more than the API accepts, so
// that the API rejects a larger file.
const maxBody = 1<<20 + 1

// downloader prepares the requests, file names and checksums for downloads.
type downloader struct {
	*invocation
	requests  *requestBuilder
	documents *documentReader
	stdout    *stdoutTarget

	// body is the content of --body or --data-raw. checksum is the digest given with --checksum.
	body     []byte
	checksum content.Checksums
	// rejected holds the invalid entries of the input list.
	rejected []*submit.Request
	series   series
	// allDiffer is set once all destinations are known to be distinct. It is cleared when a download is added or
	// renamed.
	allDiffer bool
}

// loadFlags validates interdependent flags and loads the data shared by all downloads.
func (dl *downloader) loadFlags() (err error) {
	if err := dl.resolveIfExists(); err != nil {
		return err
	}
	if dl.bodyFile != "" && !place.SchemeOf(dl.bodyFile).IsStore() {
		dl.body, err = cli.File{Flag: "--body", Name: dl.bodyFile, Stdin: dl.App.Stdin}.Head(maxBody)
		if err != nil {
			return err
		}
	}
	return dl.resolveChecksum()
}

// prepare builds the request for a download. If the destination is a folder or standard output, it also chooses the
// file name. Relative paths are resolved against folder.
func (dl *downloader) prepare(f *file, folder address.Folder) error {
	if f.to.isStream() {
		path, err := dl.stdout.file(f.from.typed)
		if err != nil {
			return err
		}
		f.to = operandAt(path)
	}
	dest := f.to.URL()
	url, err := folder.Resolve(dest, f.from.URL())
	if err != nil {
		return err
	}
	f.named = !strings.HasSuffix(dest, "/") && !folder.TakesName(dest)
	switch {
	case f.named:
	case f.keepsName:
		name, err := f.targetName()
		if err != nil {
			return err
		}
		if url, err = folder.ResolveAs(dest, name); err != nil {
			return err
		}
	default:
		f.nameless = dl.asksServerForName(f.from)
		f.askedName = f.nameless
	}
	f.to = f.to.at(url)
	dl.allDiffer = false
	if f.request, err = dl.packedRequest(f); err != nil {
		return dl.places.Advise(err, f.from.typed)
	}
	e := f.entry
	f.line = int32(e.Line)
	if e.Size > 0 {
		f.request.SetExpectedSize(e.Size)
	}
	savesDestination := dl.FailedFile != "" && e.Dest+e.Dir != ""
	if savesDestination || e.URL != f.request.Source || e.Size > 0 || len(e.Mirrors)+len(e.Headers)+len(e.Checksums)+len(dl.checksum) > 0 {
		f.extras = &extras{entry: e, required: slices.Clone(dl.checksum), listed: slices.Clip(e.Checksums)}
	}
	return nil
}

// request builds the request for a file whose destination is already chosen.
func (dl *downloader) request(f *file) (*pb.Transfer, error) {
	t, err := dl.requests.build(downloads, f)
	if err != nil {
		return nil, err
	}
	t.Body = dl.body
	if dl.bodyFile != "" {
		t.Method = cmp.Or(t.GetMethod(), "POST")
		if place.SchemeOf(dl.bodyFile).IsStore() {
			t.BodySource = &pb.Endpoint{Url: dl.bodyFile}
		}
	}
	return t, setDownloadID(t, dl.curl.data()...)
}

// setDownloadID derives the ID from the normalized source and destination, so that a repeated command finds the same
// transfer. An existing ID is kept.
//
// Form data is part of the ID because, like a query, it selects the file. Otherwise, exporting a different report from
// the same URL would count as already complete. See TestCopyAsCurl.
func setDownloadID(t *pb.Transfer, form ...string) error {
	source, e := place.ParseSource(t.GetSource().GetUrl(), "source")
	if e != nil {
		return e
	}
	destination, e := place.ParseStored(t.GetDestination().GetUrl(), "destination")
	if e != nil {
		return e
	}
	if t.GetId() == "" {
		t.Id = downloadID(t, source.URL(), destination.URL(), form)
	}
	return nil
}

// downloadID derives a download's ID from its canonical URLs and form data.
func downloadID(t *pb.Transfer, source, destination string, form []string) string {
	from := address.Identity(source, t.GetSource()) + strings.Join(form, "&")
	return request.DeriveID(from, address.Identity(destination, t.GetDestination()))
}

// distinct merges repeated entries, and rejects different entries with the same destination.
func (dl *downloader) distinct(all []*file) ([]*file, error) {
	writers := map[string]*file{}
	dropped := map[*file]bool{}
	for f := range dl.checks.each(dl.sharingDestinations(all)) {
		key := f.destinationKey()
		if f.nameless { // its destination is not final
			key += "\n" + f.request.ID()
		}
		switch first := writers[key]; {
		case first == nil:
			writers[key] = f
			continue
		case first.request.ID() != f.request.ID():
			dl.reject(f.read().entry, dl.errSameDestination(first, f))
		default:
			if err := dl.merge(first, f); err != nil {
				dl.reject(f.read().entry, err)
			}
		}
		dropped[f] = true
	}
	if len(dropped) > 0 {
		all = slices.DeleteFunc(slices.Clone(all), func(f *file) bool { return dropped[f] })
	}
	return all, cmp.Or(dl.checkRejected(), dl.checkLinkedFolders(all))
}

// sharingDestinations returns the downloads that have the same destination as another download. The result may include
// false positives. all must contain every download of the command, because a result without duplicates is cached.
func (dl *downloader) sharingDestinations(all []*file) (found []*file) {
	if !dl.allDiffer {
		found = dl.checks.sharing(all, (*file).destinationKey)
		dl.allDiffer = len(found) == 0
	}
	return found
}

func (dl *downloader) errSameDestination(first, second *file) error {
	what := "lines"
	how := "add a tab and a different name to one of the lines"
	if dl.input == "" {
		what = "URLs"
		how = "download them separately, each with its own DEST"
	}
	if !second.named && !dl.forceDirectories && dl.has("force-directories") {
		how += ", or use --force-directories to preserve the URL paths"
	}
	return cli.Usagef("%s %d and %d have the same destination %s; %s", what, first.line, second.line, cli.ShownPlace(second.request.Destination()), how)
}

// merge adds a duplicate entry's expected size and checksums to the first entry.
func (dl *downloader) merge(first, again *file) error {
	if size := again.request.ExpectedSize(); size > 0 {
		if own := first.request.ExpectedSize(); own > 0 && own != size {
			return cli.Usagef("lines %d and %d specify different sizes for %s", first.line, again.line, first.name())
		}
		first.request.SetExpectedSize(size)
	}
	merged := first.edit()
	merged.required = append(merged.required, again.read().required...)
	merged.listed = append(merged.listed, again.read().listed...)
	first.note().Repeats = append(first.note().Repeats, int(again.line))
	a := merged.entry
	b := again.read().entry
	mirrorsDiffer := len(b.Mirrors) > 0 && !slices.Equal(a.Mirrors, b.Mirrors)
	headersDiffer := len(b.Headers) > 0 && !slices.Equal(a.Headers, b.Headers)
	if mirrorsDiffer || headersDiffer {
		dl.warn("duplicate download in list; only the mirrors and headers from the first entry are used")
	}
	return nil
}
