package create

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/login"
	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/place"
)

const (
	// maxInspections is how many sources are inspected at a time.
	maxInspections = 16
	// maxDocument bounds a list, a Metalink or a file of checksums on a server, in bytes.
	maxDocument = 4 << 20
)

// inspectSources requests from servers the information that the command line lacks: file names, and
// the content of lists, Metalinks and checksum files.
func (g *getCommand) inspectSources(ctx context.Context, s *session.Session, all []*downloadRequest) ([]*downloadRequest, error) {
	var err error
	if g.isStoredList() {
		if all, err = g.fetchList(ctx, s); err != nil {
			return nil, err
		}
	}
	if all, err = g.followMetalinks(ctx, s, all); err != nil {
		return nil, err
	}
	var work errgroup.Group
	work.SetLimit(maxInspections)
	if g.InOrder {
		work.SetLimit(1)
	}
	for _, o := range all {
		if o.nameless {
			work.Go(func() error { return g.rename(ctx, s, o) })
		}
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	if err := g.separateNameless(all); err != nil {
		return nil, err
	}
	if all, err = g.distinct(all); err != nil {
		return nil, err
	}
	if err := g.requireChecksumFile(ctx, s, all); err != nil {
		return nil, err
	}
	for _, o := range all {
		if err := g.declareChecksums(o); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// rename gives a download the file name that its server reports. If the request fails, the transfer
// reports the error.
func (g *getCommand) rename(ctx context.Context, s *session.Session, o *downloadRequest) error {
	t, asked := o.transfer, proto.CloneOf(o.transfer)
	// Send the checksums too, because a redirect from https to http is allowed only with a
	// checksum.
	for _, sum := range slices.Concat(o.required, o.listed) {
		asked.Checksums, asked.Digest = nil, ""
		if err := declareChecksum(asked, sum.String()); err != nil {
			return err
		}
	}
	found, err := s.InspectSource(ctx, asked, &pb.InspectSourceRequest{})
	if err != nil || found.GetFileName() == "" {
		return ctx.Err()
	}
	return g.setName(t, found.GetFileName())
}

// document reads a small file, or fetches it with the options of the template.
func (g *getCommand) document(ctx context.Context, s *session.Session, at string, template *pb.Transfer) ([]byte, error) {
	from, err := g.spec.places.Locate(at)
	if err == nil {
		err = g.spec.places.ApplyFlags(from, nil)
	}
	if err != nil {
		return nil, err
	}
	if !isSource(from.GetUrl()) {
		return cli.File{Flag: at, Name: at}.Bytes()
	}
	template, original := proto.CloneOf(template), template.GetSource().GetUrl()
	bare, userinfo := place.CutLogin(from.GetUrl())
	from.Url, template.Source = bare, from
	g.spec.network.dropCredentials(template, original)
	template.Headers = login.Add(template.GetHeaders(), userinfo)
	template.Method, template.Body, template.BodySource, template.Mirrors, template.ExpectedSize = "", nil, nil, nil, nil
	found, err := s.InspectSource(ctx, template, &pb.InspectSourceRequest{ReadBytes: maxDocument})
	if len(found.GetContent()) >= maxDocument {
		return nil, cli.Usagef("%s has %s or more; download it first, and name the file", cli.Printable(place.FileName(at)), cli.HumanBytes(maxDocument))
	}
	return found.GetContent(), err
}

// dropCredentials removes the credentials meant for the server of a document, such as a list or a
// Metalink, from a download that the document names.
func (g *getCommand) dropCredentials(o *downloadRequest, document string) {
	if place, err := g.spec.places.Resolve(document); err == nil {
		document = place.GetUrl()
	}
	bare, _ := place.CutLogin(document)
	g.spec.network.dropCredentials(o.transfer, bare)
	_, userinfo := place.CutLogin(o.entry.URL)
	o.transfer.Headers = login.Add(o.transfer.GetHeaders(), userinfo)
}
