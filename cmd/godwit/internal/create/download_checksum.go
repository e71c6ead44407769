package create

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"slices"

	"godwit/cmd/godwit/internal/cli"
	"godwit/cmd/godwit/internal/session"
	"godwit/internal/manifest"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/place"
)

// resolveChecksum parses --checksum, which is either a digest or the name of a checksum file.
func (dl *downloader) resolveChecksum() error {
	text := dl.checksumText
	if text == "" {
		return nil
	}
	sum, invalid := content.ReadChecksum(text)
	if invalid == nil {
		dl.checksum = content.Checksums{sum}
		return nil
	}
	if _, err := os.Stat(text); err != nil && !isSource(text) {
		return invalid
	}
	if dl.sums != "" {
		return cli.Usagef("--checksum cannot be used with --checksum-file")
	}
	dl.sums = text
	return nil
}

// requireChecksumFile adds the checksums from --checksum-file to each download's required checksums.
func (dl *downloader) requireChecksumFile(ctx context.Context, s *session.Session, all []*file) error {
	if dl.sums == "" || len(all) == 0 {
		return nil
	}
	saved, err := dl.documents.read(ctx, s, "--checksum-file", dl.sums, all[0].request.Message())
	if err != nil {
		return err
	}
	parse := func(saved []byte) (manifest.ChecksumFile, error) { return manifest.ParseChecksumFile(saved, nil) }
	file, err := unlessStopped(ctx, parse, saved.Text)
	if err != nil {
		return cmp.Or(context.Cause(ctx), cli.Unreadable("--checksum-file", err))
	}
	for f := range dl.checks.each(all) {
		own := f.read()
		sums, e := file.Find(f.request.Source, place.Literal(f.request.Destination()))
		switch {
		case f.failed():
		case e != nil:
			return e
		case len(sums) > 0:
			f.edit().required = append(slices.Clone(own.required), sums.Strongest())
			f.edit().listed = slices.Concat(own.listed, sums)
		case len(own.required) > 0 || (len(own.entry.Checksums) > 0 && !own.fromMetalink):
			dl.warn("some downloads are not listed in the checksum file; they will be verified only against checksums specified elsewhere")
		default:
			return &cli.Error{
				Code:    string(errcode.Checksum),
				Message: redactedDocument(dl.sums) + " has no entry for " + f.name(),
			}
		}
	}
	return nil
}

// name returns the destination's base name for use in messages.
func (f *file) name() string { return resultName(f.request.Destination()) }

func resultName(url string) string { return cli.Printable(path.Base(place.NameInStore(url))) }

// declareChecksums sets a download's expected checksums to those given by the user, plus the strongest one found in an
// input list or Metalink.
func (dl *downloader) declareChecksums(f *file) error {
	own := f.read()
	if len(own.required)+len(own.listed) == 0 {
		return nil
	}
	all, conflict := content.Checksums{}.Add(slices.Concat(own.required, own.listed)...)
	if conflict != nil {
		return &cli.Error{
			Code:    string(conflict.Code),
			Message: fmt.Sprintf("%s: %s; nothing was downloaded", f.name(), conflict.Message),
			Advice:  "Check that the checksum and the list or Metalink refer to the same version of the file.",
		}
	}
	t := f.request.Message()
	for _, sum := range append(slices.Clip(own.required), own.entry.Checksums.Strongest(), all.Strongest()) {
		if err := declareChecksum(t, sum.String()); err != nil {
			return cli.WithLocation(err, f.name())
		}
	}
	f.request = dl.requests.Pack(t)
	return nil
}
