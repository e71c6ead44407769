package check

import (
	"cmp"
	"context"
	"io"
	"strings"

	"godwit/storage/backend"
	"godwit/storage/filecompare"
	"godwit/syncs/filetree"
	"godwit/syncs/internal/filework"
	"godwit/syncs/plan"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
	"godwit/transfer/evidence"
)

// judge compares the two files of an entry.
func (c *checker) judge(ctx context.Context, it *filework.Item, e *plan.Entry) (plan.ComparisonResult, error) {
	folder, isFolder := strings.CutSuffix(e.Path, "/")
	switch listed := cmp.Or(e.Source, e.Destination); {
	case !isFolder || listed == nil || listed.Kind != content.Special:
	case e.Source == nil:
		return plan.OnlyAtDestination, nil
	case c.rules.MayHide(e.Path) && c.destination.HasFolder(ctx, folder):
		return plan.NotSelected, nil
	default:
		return plan.OnlyAtSource, nil
	}
	if e.Path != "" {
		if err := plan.CheckListed(c.source.Scheme, e.Path); err != nil {
			return plan.Undecided, err
		}
	}
	if err := it.Connect(ctx); err != nil {
		return plan.Undecided, err
	}
	source, err := refine(ctx, c.source, e.Path, e.Source)
	if err != nil {
		return plan.Undecided, atEnd(false, err)
	}
	destination, err := refine(ctx, c.destination, e.Path, e.Destination)
	if err != nil {
		return plan.Undecided, atEnd(true, err)
	}
	switch result, err := c.rules.Judge(source, destination); {
	case err != nil:
		return result, err
	case result != plan.Undecided:
		return result, nil
	}
	return c.compareContent(ctx, it, &filetree.Expected{
		From:     c.source,
		To:       c.destination,
		Path:     e.Path,
		Spec:     &c.spec.Spec,
		Listed:   cmp.Or(e.Source, source),
		Version:  source,
		Replaced: destination,
	})
}

// compareContent compares two files whose metadata is not enough to decide whether they are equal.
func (c *checker) compareContent(ctx context.Context, it *filework.Item, file *filetree.Expected) (plan.ComparisonResult, error) {
	openSource := func(ctx context.Context) (*filetree.File, error) { return open(ctx, it, file) }
	openCopy := func(ctx context.Context) (*filetree.File, error) {
		req := c.destination.Request(file.Path, false)
		req.KnownSize = file.Replaced.Size
		req.Unversioned = true // only its content matters
		return c.destination.OpenRequest(ctx, req)
	}
	comparison := filecompare.Comparison{
		Need:   evidence.Likely,
		Source: c.source.Comparable(file.Path, new(*file.Version), openSource),
		Copy:   c.destination.Comparable(file.Path, new(*file.Replaced), openCopy),
	}
	if c.rules.Compare == plan.CompareVersion && !c.rules.MayHide(file.Path) {
		comparison.Now = c.rules.Started // allows a match by modification time
	}
	sizeUnknown := file.Version.Size < 0 || file.Replaced.Size < 0
	if c.rules.Compare == plan.CompareChecksum || sizeUnknown {
		comparison.Need = evidence.Digest
	}
	switch equality, err := comparison.Run(ctx); {
	case err != nil:
		return plan.Undecided, atEnd(comparison.Copy.Failed, err)
	case equality == evidence.Equal:
		return plan.Equal, nil
	case equality != evidence.EqualByTime:
		return plan.Different, nil
	}
	// Matching modification times are not enough to report a match if either file is unreadable.
	for _, tree := range []*filetree.Tree{c.source, c.destination} {
		if err := checkReadable(ctx, tree, file.Path, file.Version.Size); err != nil {
			return plan.Undecided, atEnd(tree == c.destination, err)
		}
	}
	return plan.EqualByTime, nil
}

// open opens a source file. It buffers the content if the server may delete the file on read.
func open(ctx context.Context, it *filework.Item, file *filetree.Expected) (*filetree.File, error) {
	if held := it.Held(); held != nil {
		return held, nil
	}
	mayBeMailbox := false
	var refusal error
	req := file.From.Request(file.Path, false)
	req.KnownSize = file.KnownSize()
	req.BeforeOpen = func(info backend.Info) *errcode.Error {
		mayBeMailbox = true
		if refusal = it.CheckStranded(); refusal != nil {
			return backend.Decline(info)
		}
		return nil
	}
	f, err := file.From.OpenRequest(ctx, req)
	if err != nil {
		return nil, cmp.Or(refusal, err)
	}
	if err := file.Check(ctx, f); err != nil {
		f.Close()
		return nil, err
	}
	if !mayBeMailbox {
		return f, nil
	}
	it.Took(file.From)
	return it.Hold(f)
}

// refine returns precise metadata for a listed file. If listed is nil, it checks for a file that the listing may have
// omitted.
func refine(ctx context.Context, tree *filetree.Tree, path string, listed *content.Version) (*content.Version, error) {
	rules := plan.Rules{DestinationScheme: tree.Scheme}
	switch {
	case listed == nil && rules.MayHide(path) && tree.HiddenPart(path) == "":
		return tree.Stat(ctx, path)
	case listed == nil, filetree.Exact(listed), listed.Kind != content.Regular:
		return listed, nil
	}
	info, err := tree.Describe(ctx, path)
	if err != nil {
		return nil, err
	}
	return new(tree.Refined(listed, info)), nil
}

// checkReadable reads one byte of a file, or all of a small one on an FTP server.
func checkReadable(ctx context.Context, tree *filetree.Tree, path string, size int64) error {
	req := tree.At(path).Request()
	req.KeptEncoding = content.AnyEncoding // a range cannot be decoded
	limit := int64(2)
	switch {
	case size == 0:
	case tree.Scheme.OverHTTP(): // a web server may not support ranges
		req.Length = 1
	default: // the FTP connection is lost unless the file is read to the end
		req.Offset = size - 1
		req.KnownSize = size
		req.Unversioned = true
		limit = backend.SmallFile + 1 // a small file may be sent from its start
	}
	resp, err := tree.Backend.Open(ctx, req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.Copy(io.Discard, io.LimitReader(resp.Body, limit))
	return err
}
