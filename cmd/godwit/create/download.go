package create

import (
	"cmp"
	"slices"
	"strings"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/place"
	"godwit/transfer/request"
)

// maxBody is the number of bytes read from a --body file. It is one more than the API accepts, so
// that the API rejects a larger file.
const maxBody = 1<<20 + 1

// downloader prepares downloads: their requests, file names and checksums.
type downloader struct {
	*invocation
	requests  *requestBuilder
	documents *documentReader
	stdout    *stdoutTarget

	// body is the content of --body or --data-raw, and checksum the digest of --checksum.
	body     []byte
	checksum content.Checksums
	// rejected has the invalid entries.
	rejected []*submit.Request
}

// loadFlags checks the flags that depend on each other, and reads what all downloads share.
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

// prepare makes the request of a download. If the destination is a folder or standard output,
// it chooses the file. Relative paths start at the given folder.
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
	f.named = !folder.TakesName(dest)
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
	f.required = slices.Clone(dl.checksum)
	f.listed = f.entry.Checksums
	t, err := dl.request(f)
	if err != nil {
		return dl.places.Advise(err, f.from.typed)
	}
	f.request = dl.requests.Pack(t)
	return nil
}

// request makes the request for a file whose destination is chosen.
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
	if f.entry.Size > 0 {
		t.ExpectedSize = new(f.entry.Size)
	}
	return t, setDownloadID(t, dl.curl.data()...)
}

// setDownloadID derives the id from the normalized source and destination, so that a repeated command finds
// the same transfer. An id that is already set is kept.
//
// A form selects the file as a query does. Without it in the id, the export of another report from the same
// URL would count as already complete. See TestCopyAsCurl.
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
		from := address.Identity(source.URL(), t.GetSource()) + strings.Join(form, "&")
		t.Id = request.DeriveID(from, address.Identity(destination.URL(), t.GetDestination()))
	}
	return nil
}

// distinct merges repeated entries, and rejects different entries with the same destination.
func (dl *downloader) distinct(all []*file) ([]*file, error) {
	writers := make(map[string]*file, len(all))
	kept := make([]*file, 0, len(all))
	for f := range dl.checks.each(all) {
		key := f.destinationKey()
		if f.nameless { // its destination is not final
			key += "\n" + f.request.ID
		}
		switch first := writers[key]; {
		case first == nil:
			writers[key] = f
			kept = append(kept, f)
		case first.request.ID != f.request.ID:
			dl.reject(f.entry, dl.errSameDestination(first, f))
		default:
			if err := dl.merge(first, f); err != nil {
				dl.reject(f.entry, err)
			}
		}
	}
	return kept, cmp.Or(dl.checkRejected(), dl.checkLinkedFolders(kept))
}

func (dl *downloader) errSameDestination(first, second *file) error {
	what := "lines"
	how := "add a tab and another name to one of the lines"
	if dl.input == "" {
		what = "URLs"
		how = "get them one by one, with a DEST"
	}
	if !second.named && !dl.forceDirectories && dl.has("force-directories") {
		how += ", or keep the folders of the URLs with --force-directories"
	}
	return cli.Usagef("%s %d and %d have the same destination %s; %s", what, first.entry.Line, second.entry.Line, cli.ShownPlace(second.request.Destination), how)
}

// merge adds the checks of a repeated entry to the first one.
func (dl *downloader) merge(first, again *file) error {
	if size := again.request.ExpectedSize; size != nil {
		if own := first.request.ExpectedSize; own != nil && *own != *size {
			return cli.Usagef("lines %d and %d have different sizes for %s", first.entry.Line, again.entry.Line, first.name())
		}
		first.request.ExpectedSize = size
	}
	first.required = slices.Concat(first.required, again.required)
	first.listed = slices.Concat(first.listed, again.listed)
	first.note().Repeats = append(first.note().Repeats, again.entry.Line)
	a := first.entry
	b := again.entry
	if (len(b.Mirrors) > 0 && !slices.Equal(a.Mirrors, b.Mirrors)) || (len(b.Headers) > 0 && !slices.Equal(a.Headers, b.Headers)) {
		dl.warn("a download is listed more than once; only the mirrors and headers of its first line are used")
	}
	return nil
}
