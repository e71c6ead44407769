package create

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"godwit/cmd/godwit/address"
	"godwit/cmd/godwit/cli"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/chars"
	"godwit/transfer/content"
	"godwit/transfer/place"
)

// maxNumberedStem limits the stem of a file name, in bytes, so that a suffix and an extension still
// fit.
const maxNumberedStem = 200

// asksServerForName reports whether a download without an explicit name gets its file name from the
// server.
func (g *getCommand) asksServerForName(source string) bool {
	scheme := place.SchemeOf(source)
	return scheme.HasHost() && place.Nameless(source) || g.contentDisposition && scheme.OverHTTP()
}

// setName changes the last segment of a destination.
func (g *getCommand) setName(t *pb.Transfer, name string) error {
	folder, _ := path.Split(t.GetDestination().GetUrl())
	t.Destination.Url = place.BelowURL(folder, name)
	if !g.CustomID {
		t.Id = ""
	}
	return setID(t)
}

// colliding returns the downloads that share their destination with a different URL.
func colliding(all []*downloadRequest) []*downloadRequest {
	destination := func(o *downloadRequest) string {
		return address.Identity(o.transfer.GetDestination().GetUrl(), o.transfer.GetDestination())
	}
	firstID, contested := map[string]string{}, map[string]bool{}
	for _, o := range all {
		if key := destination(o); firstID[key] == "" {
			firstID[key] = o.transfer.GetId()
		} else if firstID[key] != o.transfer.GetId() {
			contested[key] = true
		}
	}
	if len(contested) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(all), func(o *downloadRequest) bool { return !contested[destination(o)] })
}

// askOnCollision lets the servers name the files if several URLs end in the same word without an
// extension, such as /1/archive and /2/archive. It returns its argument.
func askOnCollision(all []*downloadRequest) []*downloadRequest {
	for _, o := range colliding(all) {
		if !o.named && path.Ext(o.name()) == "" && place.SchemeOf(o.transfer.GetSource().GetUrl()).TakesHTTPOptions() {
			o.nameless, o.askedName = true, true
		}
	}
	return all
}

// separateNameless runs after the servers have named the files. If several URLs still have the same
// destination, it adds a hash of the URL to each name that was left to the server. The hash is the
// same in the next run.
func (g *getCommand) separateNameless(all []*downloadRequest) error {
	for _, o := range all {
		o.nameless = false
	}
	for _, o := range colliding(all) {
		if !o.askedName || !g.asksServerForName(o.transfer.GetSource().GetUrl()) {
			continue
		}
		name := o.name()
		g.warn("several URLs would be saved as %s, so a hash of the URL is added to each name", name)
		stem, extension := name, ""
		if dot := strings.LastIndexByte(name, '.'); dot > 0 && len(name)-dot <= len(".parquet") {
			stem = strings.TrimSuffix(name[:dot], ".tar")
			extension = name[len(stem):]
		}
		sum := sha256.Sum256([]byte(o.transfer.GetSource().GetUrl()))
		if err := g.setName(o.transfer, fmt.Sprintf("%s-%x%s", chars.Cut(stem, maxNumberedStem), sum[:6], extension)); err != nil {
			return err
		}
	}
	return nil
}

// nameHint returns a function that produces a hint for a completed download that was named after
// its URL. The hint gives the file name that the server offered, and is "" if that name is the
// same.
func nameHint(all []*downloadRequest) func(*pb.Transfer) string {
	byDestination := map[string]*downloadRequest{}
	for _, o := range all {
		if !o.named && !o.askedName {
			byDestination[o.transfer.GetDestination().GetUrl()] = o
		}
	}
	return func(t *pb.Transfer) string {
		var response content.Response
		for _, h := range t.GetResponse().GetHeaders() {
			response.Headers = append(response.Headers, place.Header{Name: h.GetName(), Value: h.GetValue()})
		}
		o, offered := byDestination[t.GetDestination().GetUrl()], content.AnswerName(response, "")
		if o == nil || offered == "" || offered == o.name() {
			return ""
		}
		return cli.Printable(fmt.Sprintf("the server's name for %s is %s; --content-disposition uses that name", o.name(), offered))
	}
}
