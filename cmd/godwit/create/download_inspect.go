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
// the content of checksum files.
func (c *command) inspectSources(ctx context.Context, s *session.Session, all []*file) ([]*file, error) {
	var work errgroup.Group
	work.SetLimit(maxInspections)
	if c.InOrder {
		work.SetLimit(1)
	}
	for _, f := range all {
		if f.nameless {
			work.Go(func() error { return c.rename(ctx, s, f) })
		}
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	if err := c.separateNameless(all); err != nil {
		return nil, err
	}
	all, err := c.distinct(all)
	if err != nil {
		return nil, err
	}
	if err := c.requireChecksumFile(ctx, s, all); err != nil {
		return nil, err
	}
	for _, f := range all {
		if err := c.declareChecksums(f); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// rename gives a download the file name that its server reports. If the request fails, the transfer
// reports the error.
func (c *command) rename(ctx context.Context, s *session.Session, f *file) error {
	t := f.transfer
	asked := proto.CloneOf(f.transfer)
	// Send the checksums too, because a redirect from https to http is allowed only with a
	// checksum.
	for _, sum := range slices.Concat(f.required, f.listed) {
		asked.Checksums = nil
		asked.Digest = ""
		if err := declareChecksum(asked, sum.String()); err != nil {
			return err
		}
	}
	found, err := s.InspectSource(ctx, asked, &pb.InspectSourceRequest{})
	if err != nil || found.GetFileName() == "" {
		return ctx.Err()
	}
	return c.setName(t, found.GetFileName())
}

// document reads the small file that a flag names, or fetches it with the options of the template.
func (c *command) document(ctx context.Context, s *session.Session, flag, at string, template *pb.Transfer) ([]byte, error) {
	from, err := c.places.Locate(at)
	if err == nil {
		err = c.places.ApplyFlags(from, nil)
	}
	if err != nil {
		return nil, err
	}
	if !isSource(from.GetUrl()) {
		return cli.File{Flag: flag, Name: at, Stdin: c.App.Stdin, MaxSize: cli.MaxList}.Bytes()
	}
	original := template.GetSource().GetUrl()
	template = proto.CloneOf(template)
	bare, userinfo := place.CutLogin(from.GetUrl())
	template.Source = from
	from.Url = bare
	c.dropCredentials(template, original)
	template.Headers = login.Add(template.GetHeaders(), userinfo)
	template.Method = ""
	template.Body = nil
	template.BodySource = nil
	template.Mirrors = nil
	template.ExpectedSize = nil
	found, err := s.InspectSource(ctx, template, &pb.InspectSourceRequest{ReadBytes: maxDocument})
	if len(found.GetContent()) >= maxDocument {
		return nil, cli.Usagef("%s has %s or more; download it first, and name the file", cli.Printable(place.FileName(at)), cli.HumanBytes(maxDocument))
	}
	return found.GetContent(), err
}
