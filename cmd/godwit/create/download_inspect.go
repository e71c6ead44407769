package create

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"godwit/cmd/godwit/session"
	pb "godwit/protos/godwit/v1"
)

// maxInspections is how many sources are inspected at a time.
const maxInspections = 16

// inspectSources requests from servers the information that the command line lacks: file names, and
// the content of checksum files.
func (dl *downloader) inspectSources(ctx context.Context, s *session.Session, all []*file) ([]*file, error) {
	var work errgroup.Group
	work.SetLimit(maxInspections)
	if dl.InOrder {
		work.SetLimit(1)
	}
	for _, f := range all {
		if f.nameless {
			work.Go(func() error { return dl.rename(ctx, s, f) })
		}
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	if err := dl.separateNameless(all); err != nil {
		return nil, err
	}
	all, err := dl.distinct(all)
	if err != nil {
		return nil, err
	}
	if err := dl.requireChecksumFile(ctx, s, all); err != nil {
		return nil, err
	}
	for _, f := range all {
		if err := dl.declareChecksums(f); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// rename gives a download the file name that its server reports. If the request fails, the transfer
// reports the error.
func (dl *downloader) rename(ctx context.Context, s *session.Session, f *file) error {
	asked := f.request.Message()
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
	return dl.setName(f.request, found.GetFileName())
}
