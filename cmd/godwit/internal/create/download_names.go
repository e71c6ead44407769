package create

import (
	"fmt"
	"hash/maphash"
	"path"
	"slices"

	"godwit/cmd/godwit/internal/address"
	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/submit"
	"godwit/node/api/translate"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// asksServerForName reports whether a download without an explicit name gets its file name from the
// server.
func (dl *downloader) asksServerForName(from operand) bool {
	isNameless := from.Scheme().HasHost() && place.Nameless(from.URL())
	prefersHeader := dl.contentDisposition && from.Scheme().OverHTTP()
	return isNameless || prefersHeader
}

// setName changes the last segment of a destination.
func (dl *downloader) setName(r *submit.Request, name string) error {
	dl.allDiffer = false
	folder, _ := path.Split(r.Destination())
	t := r.Message()
	t.Destination.Url = place.BelowURL(folder, name)
	if !dl.CustomID {
		t.Id = ""
	}
	err := setDownloadID(t, dl.curl.data()...)
	r.Rename(t.GetDestination().GetUrl(), t.GetId())
	return err
}

// destinationKey returns a key that identifies the file's destination. The same URL in different accounts yields
// different keys.
func (f *file) destinationKey() string {
	return address.Identity(f.request.Destination(), f.request.Options.GetDestination())
}

// colliding returns the downloads whose destination is also used by a download of a different URL. It filters all in
// place.
func (dl *downloader) colliding(all []*file) []*file {
	firstID := map[string]string{}
	contested := map[string]bool{}
	for f := range dl.checks.each(all) {
		if key := f.destinationKey(); firstID[key] == "" {
			firstID[key] = f.request.ID()
		} else if firstID[key] != f.request.ID() {
			contested[key] = true
		}
	}
	return slices.DeleteFunc(all, func(f *file) bool { return !contested[f.destinationKey()] })
}

// askOnCollision handles URLs that would be saved under the same name, such as /1/archive and /2/archive. If the name
// has no extension, it marks those downloads to get their file names from the server instead. It returns all.
func (dl *downloader) askOnCollision(all []*file) []*file {
	for _, f := range dl.colliding(dl.sharingDestinations(all)) {
		if !f.named && path.Ext(f.name()) == "" && place.SchemeOf(f.request.Source).TakesHTTPOptions() {
			f.nameless = true
			f.askedName = true
		}
	}
	return all
}

// separateNameless resolves any name collisions that remain after the servers have provided file names, by adding a
// hash of the URL to each such name. The hash is the same in every run.
func (dl *downloader) separateNameless(all []*file) error {
	for _, f := range dl.colliding(slices.DeleteFunc(dl.sharingDestinations(all), func(f *file) bool { return f.nameless })) {
		if !f.askedName || !dl.asksServerForName(operandAt(f.request.Source)) {
			continue
		}
		if err := dl.addHash(f); err != nil {
			return err
		}
	}
	return nil
}

func (dl *downloader) addHash(f *file) error {
	dl.warn("multiple URLs would be saved as %s: adding a URL hash to each file name", f.name())
	return dl.setName(f.request, f.hashedName())
}

// hashedName returns the file name with a hash of its URL added.
func (f *file) hashedName() string { return place.HashedName(f.name(), f.request.Source) }

// nameHint returns a function that produces a hint for a completed download that was named after its URL. The hint
// mentions the file name suggested by the server. It is empty if the names match.
func nameHint(all []*file) func(*pb.Transfer) string {
	// Store hashes of the destinations to save memory on long lists. A collision only causes an unnecessary hint.
	seed := maphash.MakeSeed()
	namedAfterURL := make([]uint64, 0, len(all))
	for _, f := range all {
		if !f.named && !f.askedName {
			namedAfterURL = append(namedAfterURL, maphash.String(seed, f.request.Destination()))
		}
	}
	slices.Sort(namedAfterURL)
	return func(t *pb.Transfer) string {
		to := t.GetDestination().GetUrl()
		_, found := slices.BinarySearch(namedAfterURL, maphash.String(seed, to))
		if t.GetResponse() == nil || !found {
			return ""
		}
		offered := content.AnswerName(content.Response{Headers: translate.ToHeaders(t.GetResponse().GetHeaders())}, "")
		if offered == "" || offered == resultName(to) {
			return ""
		}
		return cli.Printable(fmt.Sprintf("server suggests a different file name for %s: %s; use --content-disposition to accept it", resultName(to), offered))
	}
}
