package create

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"godwit/cmd/godwit/cli"
	"godwit/cmd/godwit/session"
	"godwit/cmd/godwit/submit"
	pb "godwit/protos/godwit/v1"
	"godwit/transfer/content"
	"godwit/transfer/errcode"
)

// maxInspections is how many sources are inspected at a time.
const maxInspections = 16

// inspectSources requests from servers the information that the command line lacks: file names, and
// the content of checksum files.
func (dl *downloader) inspectSources(ctx context.Context, s *session.Session, all []*file) ([]*file, error) {
	if err := dl.nameAll(ctx, s, all); err != nil {
		return nil, err
	}
	all, err := dl.distinct(all)
	switch {
	case ctx.Err() != nil && dl.input == "":
		return nil, context.Cause(ctx)
	case ctx.Err() != nil: // a list is still reported, and none of it is submitted
		return all, nil
	case err != nil:
		return nil, err
	case len(all) == 1 && dl.input == "" && all[0].failed():
		return nil, all[0].notes.Err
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

// nameAll names the downloads whose names are left to their servers. One that cannot be named is marked as failed.
func (dl *downloader) nameAll(ctx context.Context, s *session.Session, all []*file) error {
	nameless := slices.DeleteFunc(slices.Clone(all), func(f *file) bool { return !f.nameless })
	if len(nameless) == 0 {
		return nil
	}
	n := &namer{downloader: dl, asker: &submit.NameAsker{Session: s, Waiting: dl.retryPrinter(), ForList: dl.input != ""}}
	if dl.input != "" && dl.ifExists != "overwrite" {
		n.earlier = submit.EarlierNames(ctx, s, requestsOf(nameless))
	}
	var work errgroup.Group
	work.SetLimit(maxInspections)
	if dl.InOrder {
		work.SetLimit(1)
	}
	for _, f := range nameless {
		work.Go(func() error { return n.rename(ctx, f) })
	}
	if err := work.Wait(); err != nil {
		return err
	}
	n.failBlockPages(nameless)
	return dl.separateNameless(all)
}

// namer finds the names of downloads.
type namer struct {
	*downloader
	asker *submit.NameAsker
	// earlier is the result of [submit.EarlierNames].
	earlier map[string]string
	// pages is the set of the files of a list for which a web page without a name was sent.
	// naming is the set of the values of [scriptOf] for which a file was named.
	pages, naming sync.Map
}

// scriptOf returns the URL of a download up to the first value of its query.
func scriptOf(f *file) string {
	script, _, _ := strings.Cut(f.request.Source, "=")
	return script
}

// failBlockPages fails a download that gets a web page from a script that sends named files for other lines.
func (n *namer) failBlockPages(all []*file) {
	for _, f := range all {
		_, isPage := n.pages.Load(f)
		if _, sendsFiles := n.naming.Load(scriptOf(f)); isPage && sendsFiles {
			f.note().Err = errcode.Errorf(errcode.WebPage, "the server sent an HTML page, but files for similar URLs; "+
				"if you want the page, give it a name that ends in .html")
		}
	}
}

// rename gives a download the file name that its server reports, or has reported for an earlier download.
func (n *namer) rename(ctx context.Context, f *file) error {
	if n.input != "" {
		f.note().UnnamedID = f.request.ID
	}
	if name := n.earlier[f.request.ID]; name != "" {
		f.recalled = true
		return n.useName(f, name)
	}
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
	found, err := n.asker.Ask(ctx, asked)
	switch {
	case err != nil && (submit.IsBusy(err) || cli.StoppedWaiting(err) || !n.needsTransfer(asked)):
		f.note().Err = err
	case found.GetFileName() != "":
		return n.useName(f, found.GetFileName())
	case n.input != "" && isPage(found.GetResponse()):
		n.pages.Store(f, true)
	}
	return nil
}

func (n *namer) useName(f *file, name string) error {
	if extension := path.Ext(name); extension != path.Ext(f.name()) && !strings.Contains(extension, "htm") {
		n.naming.Store(scriptOf(f), true)
	}
	return n.setName(f.request, name)
}

// needsTransfer reports whether a download is created under the name in its URL although its server has failed,
// because the transfer may recover or someone waits for its end. Other lines of a list fail, since a server that
// blocks a client may do so with any error.
func (n *namer) needsTransfer(t *pb.Transfer) bool {
	mayRecover := len(t.GetMirrors())+len(t.GetRecoverableStatuses()) > 0 || t.GetStartTime() != nil || n.InOrder
	isAwaited := t.GetCompletionGroup() != "" || t.GetWebhook() != nil || len(t.GetNotifications()) > 0
	return n.input == "" || mayRecover || isAwaited
}

func isPage(r *pb.Response) bool {
	return slices.ContainsFunc(r.GetHeaders(), func(h *pb.Header) bool {
		return strings.EqualFold(h.GetName(), "Content-Type") && content.IsPage(h.GetValue())
	})
}
